/** For the hosts of this project: a member, the testkit and `coterie dev`. These exports are not public. */
export { ActionFakes, type ActionFunction } from './definition/action.js';
export { compileSchema } from './definition/json-schemas.js';
export type { WithContext } from './definition/spec.js';
export { shareInspectorPort } from './handlers/time-limit/debugger.js';
export { TimeLimits, type TimeLimit } from './handlers/time-limit/port.js';
export { runTerminable, timeLimitExceeded } from './handlers/time-limit/terminable.js';
export { threadCpuMs } from './handlers/time-limit/thread-cpu.js';
export { restartReaders } from './wire/reader-choice.js';
