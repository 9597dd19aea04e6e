import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_PLUGIN_CHOICE: {
    meaning:
      'An entry of "replace" or "providers" names a package that is no installed plugin, or that does not provide the token.',
    remedy:
      'Install the package, or correct the entry: a daemon has it below "coterie" in its package.json, and a member in the options of join.',
  },
  COTERIE_E_PLUGIN_START: {
    meaning: 'The start hook of a service has thrown, so the node does not start.',
    remedy: 'Remove the cause that the message names, or the plugin.',
  },
  COTERIE_W_PLUGIN_PROVIDERS: {
    meaning: 'Several plugins provide one token. All plugins get the service of the one that starts last.',
    remedy:
      'Choose one in "providers": a daemon has that below "coterie" in its package.json, and a member in the options of join.',
  },
  COTERIE_W_PLUGIN_SCHEMA: {
    meaning:
      'The schema in a package lacks settings that its engines define. The node takes them from the code, but commands that run no plugin code do not know them.',
    remedy: 'Build the package, run "coterie generate manifest" in its folder, and install it again.',
  },
  COTERIE_W_PLUGIN_VERSION: {
    meaning:
      'A plugin or a project depends on another version of a plugin than the one that runs. A node runs one version of each.',
    remedy:
      'Install a version that suits all in the project itself; a member also names it in "engines". If there is none, update a dependent.',
  },
  COTERIE_W_PLUGIN_REPLACE: {
    meaning: 'A key of "replace" is no installed plugin, so the entry replaces nothing.',
    remedy: 'Write the name of the package that must not run, or remove the entry.',
  },
  COTERIE_W_PACKAGE_JSON: {
    meaning: 'A key or a plugin in a package.json has no effect. The node starts without it.',
    remedy:
      'Correct what the message names. If a daemon has plugins outside of "dependencies" on purpose, set coterie.plugins to "dependencies".',
  },
  COTERIE_W_LIMIT: {
    meaning:
      'The node has refused a request or a connection for one of its limits. It logs each limit at most once a minute, with the total of its refusals.',
    remedy:
      'The message has the remedy. "coterie status" shows it until five minutes after the last refusal.',
  },
  COTERIE_W_SDK_MISSING: {
    meaning:
      'A plugin depends on @coterie/sdk, but cannot import it. In a project with the package coterie, the SDK is inside that package.',
    remedy:
      'Install the plugin with "npx coterie plugins add NAME", which makes the SDK of the host available under that name.',
  },
  COTERIE_E_STATE_DIVERGED: {
    meaning:
      'Nodes have different digests of the replicated state of an engine after the same messages: a handler is not deterministic.',
    remedy:
      'Remove Math.random, Date.now and local data from the handlers; the lint and the testkit name the line. A node that you restart takes the state of the others.',
  },
  COTERIE_E_STATE_CONFLICT: {
    meaning:
      'Nodes have acknowledged durable writes in different histories: a folder is foreign or was rolled back, or two partitions had quorum. This node keeps its files, and the engine is suspended here.',
    remedy:
      'Start any absent nodes. Then run `coterie force` on each node whose state you give up: it becomes a backup, and the node takes the state of the others.',
  },
  COTERIE_E_ENGINE_MISSING: {
    meaning:
      'This node lacks an engine whose data is in its state folder, or that the other nodes expect of it. It is not ready, and has no vote for that engine.',
    remedy: 'Install the engine. If you remove it on purpose, name it in `quorum.retired_engines`.',
  },
  COTERIE_W_STATE_WAITS: {
    meaning:
      'The ring has quorum, but cannot know that it has the latest state of an engine. The engine refuses writes until the named nodes are back with their engines and files.',
    remedy:
      'Start these nodes. If they are lost for good, run `coterie force`, and give up what only they had.',
  },
  COTERIE_W_STATE_LOST: {
    meaning:
      'An engine continues without its latest state: all nodes that had it in memory have restarted or were given up by discovery, or an operator has run `coterie force`.',
    remedy:
      'Restart one node at a time, and wait until it is ready. Make state durable that must survive a full stop.',
  },
  COTERIE_E_STATE_DISCARDED: {
    meaning:
      'An operator has given up the state of this node with `coterie force`, or two partitions have written to state in memory, and that of this node has lost.',
    remedy:
      'Write again what is missing: the message names the copy in the state folder. `coterie restore` takes one that ends in `.backup`. `quorum.founding_timeout: 0` prevents a second founding.',
  },
  COTERIE_W_STATE_HANDOVER: {
    meaning:
      'The node has stopped while another node was still getting the replicated state from it, or with what may have been the last copy.',
    remedy: 'Wait until a node is ready before you stop the next one, or raise `quorum.handover_timeout`.',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
