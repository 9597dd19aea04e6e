/** For the executive, the tools and the build of this project. These exports are not public, so no plugin imports them. */
export { AgreedClock } from './time/agreed-clock.js';
export { Alarm } from './time/alarm.js';
export { attempt } from './diagnostics/attempt.js';
export { isAdministrator } from './system/is-administrator.js';
export { oneLine } from './diagnostics/one-line.js';
export { loggerOf } from './ports/runtime.js';
export { type CodeOrigin, codeOrigin, refuseExit } from './diagnostics/stray-errors.js';
export { makeFolder, makeFolderSync } from './system/make-folder.js';
export {
  createAjv,
  notPrecompiled,
  precompiled,
  schemaKey,
  validatorOf,
} from './plugin/schema-validators.js';
export { checkValue, integerRange, isDatabaseKey, sameValue, stepped } from './ports/database-values.js';
export { defaultStateDir } from './system/state-dir.js';
export type { ByteStream, ByteStreamEvents, StreamListener } from './ports/stream.js';
export {
  INVARIANT,
  LOOP,
  type Enclose,
  type Handler,
  type Supervised,
  type Supervisor,
} from './ports/supervisor.js';
export { removalIn, withRemovalMark } from './configuration/removal-mark.js';
export { listedNodes, settingDifferences } from './configuration/setting-differences.js';
export { mayHaveWrites } from './replication/epoch-file.js';
export { BlockPool } from './client/block-pool.js';
export { shown } from './configuration/shown.js';
export { type Inflow, SocketInflow, streamInflow } from './client/inflow.js';
export { WriteBuffer } from './client/write-buffer.js';
export { TimeLimits, type TimeLimit } from './ports/time-limits.js';
export { runTerminable, timeLimitExceeded } from './define/handlers/time-limit/terminable.js';
export { threadCpuMs } from './define/handlers/time-limit/thread-cpu.js';
export { shareInspectorPort } from './define/handlers/time-limit/debugger.js';
export { ImportableEngines } from './define/definition/source.js';
export { StaleReads } from './define/ring/ports.js';
export { NodeMemory, type MemoryLimits } from './ports/node-memory.js';
export { systemMemory } from './define/ring/limits/system-memory.js';
export { ActionFakes, type ActionFunction } from './define/definition/action.js';
