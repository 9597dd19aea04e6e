/**
 * For the executive, the tools and the build of this project. These exports are not public, so no plugin imports them.
 */
export { attempt } from './diagnostics/attempt.js';
export { decoderFor } from './system/decode-text.js';
export { isChoice, isObject } from './system/is-object.js';
export { jsonFault, parseJson } from './system/parse-json.js';
export { Fifo } from './portable/fifo.js';
export { oneLine } from './portable/escape.js';
export { makeFolder, makeFolderSync } from './system/make-folder.js';
export { createAjv, notPrecompiled, precompiled } from './plugin/schema-validators.js';
export { checkValue, integerRange, isDatabaseKey, sameValue, stepped } from './ports/database-values.js';
export { SPECIAL_FILE } from './system/stat-options.js';
export { defaultStateDir } from './system/state-dir.js';
export type { ByteStream, ByteStreamEvents, StreamListener } from './ports/stream.js';
export {
  INVARIANT,
  LOOP,
  type Enclose,
  type Handler,
  type PluginCode,
  type Supervised,
  type Supervisor,
} from './ports/supervisor.js';
export { removalIn } from './configuration/removal-mark.js';
export { listedNodes } from './configuration/setting-differences.js';
export { isOutdatedReport } from './replication/report.js';
export { DIAGNOSTIC_HELLO, REFUSED_ID } from './client/frames.js';
export { BlockPool } from './client/block-pool.js';
export { shown } from './configuration/shown.js';
export { type Inflow, SocketInflow, streamInflow } from './client/inflow.js';
export { WriteBuffer } from './client/write-buffer.js';
export { waitAtMost } from './time/wait-at-most.js';
export { describeFullDisk, guardOutput } from './system/standard-output.js';
