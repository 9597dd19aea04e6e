/** For the hosts of this project: a member and the testkit. These exports are not public. */
export { ActionFakes, type ActionFunction } from './definition/action.js';
export { shareInspectorPort } from './handlers/time-limit/debugger.js';
export { TimeLimits, type TimeLimit } from './handlers/time-limit/port.js';
export { runTerminable, timeLimitExceeded } from './handlers/time-limit/terminable.js';
export { threadCpuMs } from './handlers/time-limit/thread-cpu.js';
export { restartReaders } from './wire/reader-choice.js';
