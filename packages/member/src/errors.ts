import { declareErrors } from '@coterie/sdk';

/** The errors of `join`; docs/reference/errors.md is generated from this table too. */
export const errors = declareErrors({
  COTERIE_E_MEMBER_ENDED: {
    meaning: 'The member of this program has ended, or could not start. The message has the reason.',
    remedy: 'Look at the reason. To take part again, call join again.',
  },
  COTERIE_E_MEMBER_OPTIONS: {
    meaning: 'The options of join are wrong. The message has all problems.',
    remedy: 'Correct the options. docs/reference/configuration.md explains the settings.',
  },
  COTERIE_E_MEMBER_BUNDLED: {
    meaning:
      'A bundler has copied the member into the program. The member needs its installed files: its thread, its engines and their native parts.',
    remedy: 'Mark the packages of Coterie as external, and ship node_modules with the bundle.',
  },
  COTERIE_E_MEMBER_PLATFORM: {
    meaning: 'join was called on Windows, which Coterie does not support.',
    remedy: 'Run the program in WSL 2, or in a Linux container.',
  },
  COTERIE_W_MEMBER_CODE: {
    meaning:
      'The code of an engine has changed since the member started, for example by a hot reload, and the member still runs the earlier code. A second join in the same process shares that member.',
    remedy: 'Restart the process, or close the member and join again.',
  },
  COTERIE_W_MEMBER_KEY: {
    meaning:
      'The member has no key, or one that is easy to guess. Whoever reaches its port can join the cluster.',
    remedy:
      'Give all replicas the same random key, such as the output of "openssl rand -hex 32". On a trusted network, "key: false" turns the warning off.',
  },
  COTERIE_W_MEMBER_LEAVING: {
    meaning:
      'The member is stopping, but has data that no other running replica has yet, or its turn among the voters that leave has not come in time.',
    remedy:
      'Start another replica to keep data that is not durable, or raise quorum.handover_timeout. A second Ctrl-C ends the program at once, unless it handles that signal.',
  },
  COTERIE_W_MEMBER_NAME: {
    meaning:
      'The name of one member has several addresses. If these are replicas, each acts as that member, and each becomes leader (split brain).',
    remedy: 'List each replica by a name of its own, or use the option "discover".',
  },
  COTERIE_W_MEMBER_OPTION: {
    meaning: 'join does not know an option, or the transport or an engine cannot work with it.',
    remedy:
      'Correct its name. Settings of corosync.conf belong into "settings". For "secondaryKey", use a transport with that capability.',
  },
  COTERIE_W_MEMBER_SLOW: {
    meaning:
      "Handlers have blocked the member's thread. After longer delays, the other replicas continue without it.",
    remedy:
      'If one of your engines keeps coming first, shorten its commands: the level info names the handler.',
  },
  COTERIE_W_MEMBER_STALL: {
    meaning:
      'The event loop of the program was blocked for longer than stallTimeout, so its locks were released.',
    remedy: 'Move long computations to a worker thread, or raise stallTimeout.',
  },
  COTERIE_W_MEMBER_THREAD: {
    meaning:
      "Under Vitest or Jest, the member's thread could not load an engine. So the node, its queries and its actions run in the test's thread, and stallTimeout has no effect.",
    remedy:
      "Set thread: 'program' in tests to turn the warning off. To test with threads, import the compiled engine.",
  },
  COTERIE_W_MEMBER_TOKEN: {
    meaning:
      'The ring has formed again without a change, beside a node that does not advertise its token timeout, as corosync does not. The timeouts may differ.',
    remedy: 'Give the members the token timeout of that node: settings: { totem: { token } }.',
  },
  COTERIE_W_MEMBER_WAITING: {
    meaning:
      'The member has waited for some seconds: for quorum, for DNS or for a node id. The message has the cause.',
    remedy:
      'Start the replicas that are missing. If they run, compare their keys and lists, and let the firewall pass their ports. discover also needs the next UDP port, whatever the transport is.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
