/** The ring's campaign: random and systematic schedules of faults on a simulated cluster. `npm run sim` runs it. */
export * from './campaign.js';
export * from './results.js';
export { decodeScript } from './schemas.js';
export { shrink, type ShrinkOptions, type Shrunk } from './shrink.js';
export { describeRun } from './describe.js';
export { Pool, type Answer, type PoolOptions, type WorkerMessage } from './pool.js';
export * from './exhaustive.js';
export { runSchedule, runScript, type Outcome, type RunOptions } from './schedule.js';
export type { Run } from './run.js';
export { describeScript, type Script, type Setting, type Step, type Traffic } from './script.js';
export { parseScheduleName, scheduleName } from './schedule-name.js';
export { describeFault, type Fault } from './fault.js';
export type { Plan } from './plan.js';
