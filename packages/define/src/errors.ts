import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_CALL_ABORTED: {
    meaning:
      'The call\'s abort signal was triggered. The error\'s "cause" property contains the abort reason. Its "mayHaveTakenEffect" property says whether the call may have changed the state or may still change it.',
    remedy: 'To repeat a command safely, give it an idempotency key.',
  },
  COTERIE_E_CALL_BLOCKED: {
    meaning:
      'The call would have had to wait, for example until a new index has been built, but the client has the option "failWhenBlocked". The call did not run.',
    remedy: 'Repeat the call on a client that does not have this option.',
  },
  COTERIE_E_CALL_FAILED: {
    meaning:
      'A command or query threw an error, or returned a value that cannot be sent. The message and the data fields are copied from the original error. Nothing has changed.',
    remedy:
      "Read the message. For a TypeError, ReferenceError or RangeError, the node's log contains the stack trace.",
  },
  COTERIE_E_CALL_FATAL: {
    meaning:
      'The call crashed a child process in which the engine was trying it out. The engine tries a call in this way if the call may have crashed a node earlier. The error also occurs if a query crashes its thread, for example by running out of memory. Nothing has changed.',
    remedy:
      'Do not repeat the call. Find out what the handler allocates or calls when it receives these arguments, and use a schema to limit the arguments.',
  },
  COTERIE_E_CALL_FORBIDDEN: {
    meaning:
      'The node refused the call for one of four reasons: an end user requested a command, query or event that the engine does not expose; the guard of the engine refused the user; a program with read-only access tried to act as a user; or a call hook rejected the call. Nothing has changed, unless an earlier call with the same idempotency key has taken effect.',
    remedy:
      'If every end user may use the command, query or event, add its name to "expose" in the engine\'s definition. If the guard or a hook rejected the call, the message gives the reason.',
  },
  COTERIE_E_CALL_FULL: {
    meaning:
      'The call would make the engine\'s rows, indexes and timers exceed its "maxBytes" limit. Nothing has changed.',
    remedy:
      'Delete rows, which is still possible when the engine is full, or deploy the engine with a larger "maxBytes".',
  },
  COTERIE_E_CALL_INVALID: {
    meaning: 'The engine has no such command or query, or it refuses the arguments. Nothing has changed.',
    remedy:
      'Correct the call. During a rollout, new commands and fields work only on the nodes that run the new code.',
  },
  COTERIE_E_CALL_KEYS_FULL: {
    meaning:
      'The idempotency keys of an engine, or of one user, have filled the space that is available to them. Keys are never removed before they expire. This attempt has changed nothing. Calls without a key still work, and some space is reserved for calls that delete data.',
    remedy:
      'Repeat the call after some keys have expired. To avoid the error, give keys an earlier expiry, return smaller results, or give the nodes more memory.',
  },
  COTERIE_E_CALL_MEMORY: {
    meaning:
      "The engines' data, or the results that are kept for their callers, would no longer fit on the node with the least memory. Nothing has changed.",
    remedy:
      "Delete rows, which is still possible, or give that node a larger heap (--max-old-space-size). If it runs in a container, raise the container's memory limit too.",
  },
  COTERIE_E_CALL_TIME_LIMIT: {
    meaning:
      'A command or query was stopped because it exceeded its "handlerTimeout". If the engine uses tables, nothing has changed.',
    remedy:
      'Do less work in one call, for example by using an index or by continuing the work in a timer. Move slow work into an action.',
  },
  COTERIE_E_CALL_TIMEOUT: {
    meaning:
      'A call was not answered in time. The message says what the call was waiting for. The error\'s "mayHaveTakenEffect" property says whether the call may have changed the state.',
    remedy: 'Check the cluster with "coterie status", or pass a longer timeout to "use".',
  },
  COTERIE_E_CALL_TOO_LARGE: {
    meaning:
      "A row, an event, a result, or the total of one command's writes exceeds 1,000,000 bytes. If the engine uses tables, nothing has changed.",
    remedy: 'Split the work into several calls, and read long lists in pages.',
  },
  COTERIE_E_CALL_UNANSWERED: {
    meaning:
      "The result of a command is lost. The command has taken effect either once or not at all. There are three possible causes: the client was disconnected for so long that the engine discarded its record of the client's calls; the engine had no space to keep the result; or the nodes hold different results.",
    remedy: 'Before you repeat the command, read the state to find out whether it has taken effect.',
  },
  COTERIE_E_CALL_UNAVAILABLE: {
    meaning:
      'A call hook that guards this node did not return and was stopped. The node accepts no calls without that hook.',
    remedy:
      'Send the call to another node. "coterie status" names the plugin that provides the hook. Fix or remove that plugin, and restart this node.',
  },
  COTERIE_E_CLOCK_SKEW: {
    meaning:
      "Each engine keeps its own time, which follows the system clocks of most nodes. This code is reported in two cases. In the first, one node's clock differs from the other clocks, and the engines ignore it. In the second, most clocks were wrong in the past, and an engine's time still differs from the corrected clocks.",
    remedy:
      'Correct the node\'s clock, and run NTP on all nodes. "coterie clock ENGINE" shows the clocks. Add --reset to set the engine\'s time from these clocks.',
  },
  COTERIE_E_SERVICE_START: {
    meaning:
      'A service with the option "perProcess" could not be created or started in a process that runs actions. The current attempt of the action fails, and the next attempt creates a new instance of the service.',
    remedy: 'Read the message for the cause. If the service connects to a server, that server may be down.',
  },
  COTERIE_E_SERVICE_VALUE: {
    meaning:
      "An action uses a service that runs in the node's process, and a value cannot be passed between that process and the action's process. Such values are the instances of classes, such as a database cursor, and the result of a callback that the service does not await.",
    remedy:
      'Provide the service with "perProcess: true", or pass plain data. If a listener returns a value by accident, put its body in braces.',
  },
  COTERIE_E_SIDE_EFFECT: {
    meaning:
      'A command or a query tried to change the cluster map, to join a process group or to request a lock. Such a side effect could not be rolled back if the command failed, and would be repeated whenever the command ran again. The side effect has not happened.',
    remedy: 'Move the call to an action, and start the action from the command with "after".',
  },
  COTERIE_E_STATE_UNUSABLE: {
    meaning:
      'The code of an engine cannot read its data. Either the data has had a migration that the code lacks, or the engine still has a "state", which this release only converts to tables.',
    remedy:
      'Install a version of the engine that supports the data. For an engine with a "state", follow docs/reference/sdk-state.md. The stored data is unchanged.',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
