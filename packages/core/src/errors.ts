import { declareErrors } from '@coterie/contract';
import { OLDEST_RELEASE } from './oldest-release.js';

export const errors = declareErrors({
  COTERIE_E_RELEASE_TOO_OLD: {
    meaning: `Another node, or the SDK that a plugin or an engine brings with it, has a release before ${OLDEST_RELEASE}. This release cannot work with it.`,
    remedy: `Upgrade the node or the SDK that the message names to ${OLDEST_RELEASE} first, one release at a time. Then continue with this release.`,
  },
  COTERIE_E_PLUGIN_CHOICE: {
    meaning:
      'The options "replace" and "providers" select which plugins a node uses. Either an entry in one of them names a package that is not an installed plugin, or an entry in "providers" selects a plugin for an injection token that the plugin does not provide.',
    remedy:
      'Install the package, or correct the entry. For a daemon, the entry is under the "coterie" key of the project\'s package.json. For a member, it is in the options of join.',
  },
  COTERIE_E_PLUGIN_START: {
    meaning: 'The start hook of a service threw an error, so the node does not start.',
    remedy: 'Fix the cause that the message names, or remove the plugin.',
  },
  COTERIE_E_PLUGIN_PROVIDERS: {
    meaning:
      'Several plugins provide a service for the same token, and the node does not know which of them to use.',
    remedy:
      'Choose one provider in "providers". For a daemon, set it under the "coterie" key of the project\'s package.json. For a member, pass it as an option of join.',
  },
  COTERIE_E_PLUGIN_UNUSED_PROVIDER: {
    meaning:
      'A plugin has a provider that would be ignored. Either the node supplies the object for that token itself, as it does for Logger, or the plugin provides the token twice.',
    remedy: 'Remove the provider, or give it a token of its own.',
  },
  COTERIE_W_PLUGIN_SCHEMA: {
    meaning:
      "The configuration schema in a package lacks settings that the package's engines define. The node reads these settings from the code, but commands that do not run plugin code do not recognise them.",
    remedy:
      'Update the SDK and the CLI in the project of the package. Then build the package, run "coterie generate manifest" in its folder, and reinstall it.',
  },
  COTERIE_W_PLUGIN_VERSION: {
    meaning:
      'A plugin or a project depends on a version of a plugin that differs from the running version. A node runs only one version of each plugin.',
    remedy:
      'Choose a version that satisfies all dependent packages, and install it as a direct dependency of the project. For a member, also list the plugin in "engines". If no such version exists, update one of the dependent packages.',
  },
  COTERIE_W_PLUGIN_REPLACE: {
    meaning: 'A key of "replace" does not name an installed plugin, so the entry replaces nothing.',
    remedy: 'Change the key to the name of the package that you want to replace, or remove the entry.',
  },
  COTERIE_W_PACKAGE_JSON: {
    meaning:
      'A key or a plugin that is listed in a package.json has no effect. The node ignores it and starts.',
    remedy:
      'Correct the entry that the message names. A daemon runs only the plugins in "dependencies". If you deliberately keep other plugins in a section such as "devDependencies", you can turn off the warning by setting coterie.plugins to "dependencies" in package.json.',
  },
  COTERIE_W_LIMIT: {
    meaning:
      'The node refused a request or a connection because it had reached one of its limits. The node logs each limit at most once a minute, together with the total number of refusals for that limit.',
    remedy:
      'Follow the advice in the message. "coterie status" shows the warning until five minutes after the last refusal.',
  },
  COTERIE_W_SDK_MISSING: {
    meaning:
      'A plugin depends on @coterie/sdk but cannot import it. In a project that uses the coterie package, the SDK is part of that package.',
    remedy:
      'Install the plugin with "npx coterie plugins add NAME". This command makes the project\'s SDK available under the name @coterie/sdk.',
  },
  COTERIE_E_STATE_DIVERGED: {
    meaning:
      "The nodes applied the same messages to an engine's replicated state, but the digests of their copies differ. This means that one of the engine's handlers is not deterministic.",
    remedy:
      'Remove Math.random, Date.now and node-local data from the handlers. The lint rules and the testkit report the line at fault. When you restart a node, it adopts the state of the other nodes.',
  },
  COTERIE_E_STATE_CONFLICT: {
    meaning:
      'The nodes have acknowledged durable writes in conflicting histories. Either a state folder comes from elsewhere or was rolled back, or two partitions both had quorum. This node keeps its files and suspends the engine.',
    remedy:
      'Start any absent nodes. Then run `coterie force` on each node whose state you want to discard. Such a node keeps its old state as a backup and adopts the state of the other nodes.',
  },
  COTERIE_E_ENGINE_MISSING: {
    meaning:
      'An engine is missing on this node, although the state folder contains its data or the other nodes expect this node to run it. The node is not ready, and it does not vote for that engine.',
    remedy: 'Install the engine. If you removed it deliberately, add its name to `quorum.retired_engines`.',
  },
  COTERIE_W_STATE_WAITS: {
    meaning:
      'The ring has quorum, but it cannot be sure that it holds the latest state of an engine, because some nodes are absent or lack the engine or its files. The engine refuses writes until the nodes that the message names return with their engines and files.',
    remedy:
      'Start these nodes. If they are permanently lost, run `coterie force`, which discards the writes that only these nodes held.',
  },
  COTERIE_W_STATE_LOST: {
    meaning:
      'An engine continues without its latest state. This happens when an operator runs `coterie force`. It also happens when every node that held the state in memory is gone. A node is gone if it has restarted, or if members that use the "discover" option have stopped waiting for it.',
    remedy:
      'Restart only one node at a time, and wait until it is ready before you restart the next. If the state must survive a stop of all nodes, make it durable.',
  },
  COTERIE_E_STATE_DISCARDED: {
    meaning:
      "This node has discarded its state of an engine. Either an operator ran `coterie force`, or two partitions both wrote to in-memory state and the other partition's state was kept.",
    remedy:
      'Write the missing data again. The message names a copy of the discarded state in the state folder. If the name of the copy ends in `.backup`, `coterie restore` can read it. Two states can arise if some nodes stop waiting for the absent nodes and create a new, empty state. To prevent this, set `quorum.founding_timeout: 0`.',
  },
  COTERIE_W_STATE_HANDOVER: {
    meaning:
      'The node stopped while it was still sending replicated state to another node, or while it may have held the last copy of that state.',
    remedy: 'Wait until a node is ready before you stop the next one, or raise `quorum.handover_timeout`.',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
