import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_CALL_ABORTED: {
    meaning:
      'The signal of a call was aborted. "cause" is its reason, and "mayHaveTakenEffect" says whether the call may have changed the state, or still may.',
    remedy: 'To repeat a command safely, give it an idempotency key.',
  },
  COTERIE_E_CALL_BLOCKED: {
    meaning:
      'A call of a client with "failWhenBlocked" would have had to wait, for example for an index. It has not run.',
    remedy: 'Repeat it on a client without that option.',
  },
  COTERIE_E_CALL_FAILED: {
    meaning:
      'A command or query of an engine has thrown, or has returned what cannot be sent. The message and the data fields are those of its error. With tables nothing has changed; with "state", what the command had changed before stays.',
    remedy:
      'See the message. The log of the node has the stack of a TypeError, ReferenceError or RangeError.',
  },
  COTERIE_E_CALL_FATAL: {
    meaning:
      'The call may have ended a node, so it was tried in a child process, and has ended that too. Or a query has ended its thread, as by running out of memory. Nothing has changed.',
    remedy:
      'Do not repeat it. Find what the handler allocates or calls with these arguments, and bound them with a schema.',
  },
  COTERIE_E_CALL_FORBIDDEN: {
    meaning:
      'An end user has asked for a command, query or event that the engine does not expose, a program that may only read has named a user, or a call hook of the node has refused the call. Nothing has changed.',
    remedy:
      'List the name in "expose" of the definition, if every user may have it. A hook gives its reason in the message.',
  },
  COTERIE_E_CALL_FULL: {
    meaning: 'The rows, indexes and timers of an engine would exceed its "maxBytes". Nothing has changed.',
    remedy: 'Delete rows, which still works, or deploy a larger "maxBytes".',
  },
  COTERIE_E_CALL_INVALID: {
    meaning: 'The engine has no such command or query, or it refuses the arguments. Nothing has changed.',
    remedy:
      'Correct the call. During a rollout, new commands and fields work on the nodes that have the new code; with "state", once every node has it.',
  },
  COTERIE_E_CALL_KEYS_FULL: {
    meaning:
      'The idempotency keys of an engine, or of one user, have used up their room, and none is forgotten before its time. This attempt has changed nothing. Calls without a key still work, and calls that delete have a reserve.',
    remedy:
      'Repeat the call when keys have expired. Give keys an earlier expiry, return smaller answers, or give the nodes more memory.',
  },
  COTERIE_E_CALL_MEMORY: {
    meaning:
      'The data of the engines, or the answers that are kept for their callers, would exceed what the smallest node has memory for. Nothing has changed.',
    remedy:
      'Delete rows, which still works, or give that node a larger heap (--max-old-space-size) and container.',
  },
  COTERIE_E_CALL_TIME_LIMIT: {
    meaning: 'A command or query was stopped at its "handlerTimeout". With tables nothing has changed.',
    remedy: 'Do less in one call: use an index, or continue in a timer. Move slow work into an action.',
  },
  COTERIE_E_CALL_TIMEOUT: {
    meaning:
      'A call got no answer in time. The message says what it has waited for, and "mayHaveTakenEffect" whether it may have changed the state.',
    remedy: 'Check the cluster with "coterie status", or give "use" a longer timeout.',
  },
  COTERIE_E_CALL_TOO_LARGE: {
    meaning:
      'A row, an event or an answer, or all that one command writes, has more than 1,000,000 bytes. With tables nothing has changed.',
    remedy: 'Split the work into several calls, and read long lists in pages.',
  },
  COTERIE_E_CALL_UNANSWERED: {
    meaning:
      'A command has taken effect once or not at all, and its answer is lost: the cluster has forgotten the caller, or had no room for the answer, or the nodes have different answers.',
    remedy: 'Read the state before you repeat the command.',
  },
  COTERIE_E_CALL_UNAVAILABLE: {
    meaning:
      'A call hook that guards this node never returned, and was stopped. The node admits no calls without it.',
    remedy: 'Call another node. "coterie status" names the plugin: fix or remove it, and restart this node.',
  },
  COTERIE_E_CLOCK_SKEW: {
    meaning:
      'The wall clock of a node differs from the time of the cluster, and is ignored. Or the time of an engine differs from the clocks of most nodes, because they were wrong once.',
    remedy:
      'Set the clock of that node, and run NTP on all. "coterie clock ENGINE" shows the clocks, and with --reset sets the time of the engine to them.',
  },
  COTERIE_E_SERVICE_START: {
    meaning:
      'A service with "perProcess" could not be made or started in a process of actions. The attempt fails, and the next one makes a new instance.',
    remedy: 'See the message. The server to which the service connects may be down.',
  },
  COTERIE_E_SERVICE_VALUE: {
    meaning:
      'An action uses a service that stays in its node, with a value that cannot pass between their processes, such as a cursor or the method of an instance.',
    remedy: 'Provide the service with "perProcess: true", or pass plain data.',
  },
  COTERIE_E_STATE_UNUSABLE: {
    meaning:
      'An engine cannot serialise, read or migrate its state: it is of a version that this code lacks, or contains something other than plain data.',
    remedy:
      'Install a version of the engine that knows the state, and keep functions and instances of classes out of it.',
  },
  COTERIE_W_RESULT_FIELD: {
    meaning:
      'An end user has got a field that the schema in "returns" would strip. That schema only checks a result, and never changes it.',
    remedy:
      'Return only the fields that users may see. With a strict schema, such as z.strictObject, any other field fails the call.',
  },
  COTERIE_W_SERVICE_VALUE: {
    meaning:
      'An action has passed a value that a service in its node gets only in part, such as an instance without its class. In a test it means that the call would differ or fail in production.',
    remedy:
      'Provide the service with "perProcess: true", or pass plain data and callbacks whose results the service awaits.',
  },
  COTERIE_W_SIDE_EFFECT: {
    meaning:
      'A command or a query has changed the cluster map, joined a process group or requested a lock. That is not rolled back if the command fails, and it happens again whenever the command runs again.',
    remedy: 'Move the call to an action, and start the action from the command with "after".',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
