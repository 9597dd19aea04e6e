import { declareErrors } from '@coterie/sdk';

/** The errors of `join`; docs/reference/errors.md is generated from this table too. */
export const errors = declareErrors({
  COTERIE_E_MEMBER_ENDED: {
    meaning: "This program's member has ended or could not start. The message gives the reason.",
    remedy: 'Check the reason in the message. To rejoin the cluster, call join again.',
  },
  COTERIE_E_MEMBER_OPTIONS: {
    meaning: 'The options that were passed to join are invalid. The message lists all problems.',
    remedy: 'Correct the options. docs/reference/configuration.md explains the settings.',
  },
  COTERIE_E_MEMBER_BUNDLED: {
    meaning:
      "A bundler has copied the member's code into the program's bundle. The member must run from its installed packages, because it loads its thread, its engines and their native parts from separate files.",
    remedy: 'Mark the packages of Coterie as external, and ship node_modules with the bundle.',
  },
  COTERIE_E_MEMBER_PLATFORM: {
    meaning: 'join was called on Windows, which Coterie does not support.',
    remedy: 'Run the program in WSL 2, or in a Linux container.',
  },
  COTERIE_W_MEMBER_CODE: {
    meaning:
      'The code of an engine has changed since the member started, for example through a hot reload, but the member still runs the earlier code. Calling join again in the same process reuses that member.',
    remedy: 'Restart the process, or close the member and join again.',
  },
  COTERIE_W_MEMBER_KEY: {
    meaning:
      "The member's key is easy to guess. Anyone who guesses it and can reach the member's port can join the cluster.",
    remedy: 'Give all replicas the same random key, such as the output of "openssl rand -hex 32".',
  },
  COTERIE_W_MEMBER_LEAVING: {
    meaning:
      'The member is stopping, but it holds data that no other running replica has received yet. The warning also appears if the member timed out while it waited for its turn to leave, because voters leave one after another.',
    remedy:
      'Start another replica so that data that is not durable survives. To give the member more time, raise quorum.handover_timeout. A second Ctrl-C ends the program immediately, unless the program handles that signal itself.',
  },
  COTERIE_W_MEMBER_OPTION: {
    meaning: 'The transport does not support the option "secondaryKey", and may ignore it.',
    remedy: 'Choose a transport that supports a secondary key.',
  },
  COTERIE_W_MEMBER_SLOW: {
    meaning:
      "A slow handler or a busy machine has delayed the member's thread. If the delays grow longer, the other replicas continue without this member.",
    remedy:
      "The message lists where the delays occurred, beginning with the longest. If one of your engines is repeatedly first in that list, make that engine's commands faster. At the log level info, the log names the slow handler.",
  },
  COTERIE_W_MEMBER_STALL: {
    meaning:
      "The program's event loop was blocked for longer than stallTimeout, so the program's locks were released.",
    remedy: 'Move long computations to a worker thread, or raise stallTimeout.',
  },
  COTERIE_W_MEMBER_THREAD: {
    meaning:
      "Under Vitest or Jest, the member's thread could not load an engine. The node, its queries and its actions therefore run in the test's thread, and stallTimeout has no effect.",
    remedy:
      "Set thread: 'program' in tests to turn the warning off. To test with threads, import the compiled engine.",
  },
  COTERIE_W_MEMBER_TOKEN: {
    meaning:
      'A new ring has formed although no node joined or left. This can happen if the nodes use different token timeouts. The member cannot compare the timeouts, because one node of the ring does not advertise its timeout. For example, corosync nodes do not.',
    remedy:
      "Configure every member with that node's token timeout, by passing settings: { totem: { token } } to join.",
  },
  COTERIE_W_MEMBER_WAITING: {
    meaning:
      'The member has been waiting for several seconds for quorum, for DNS or for a node id, or one name in "members" stands for two replicas, of which one waits. The message gives the cause.',
    remedy:
      'Start the missing replicas. If they are running, check that they use the same key and the same list of members, and that the firewall allows their ports. If you use the "discover" option, also allow the member\'s port number plus one. Discovery always uses UDP on that port.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
