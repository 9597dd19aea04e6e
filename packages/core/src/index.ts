export { systemClock } from './adapters/clock.js';
export { defaultStateDir } from '@coterie/sdk/internal';
export { FileStorage } from './adapters/file-storage.js';
export { SystemHttpListener } from './adapters/http-listener.js';
export { hostSdk, projectAround, readPlugins, type Place } from './adapters/installation.js';
export { Logging } from './adapters/logging.js';
export { packageFiles } from './adapters/package-files.js';
export { systemProcesses } from './adapters/processes.js';
export { systemRandom } from './adapters/random.js';
export { ReservedRingIds } from './adapters/reserved-ring-ids.js';
export { StoredRingId } from './adapters/ring-id-store.js';
export { SystemTimers } from './adapters/timers.js';
export { UnixListener, serve } from './adapters/unix-listener.js';
export { MemoryDatabase } from './database/database.js';
export { Executive } from './executive.js';
export type { Ending, ExecutivePorts, RingObserver } from './executive-ports.js';
export type { ByteStream, ByteStreamEvents, StreamListener } from './ipc/stream.js';
export type { Logs } from './observe/logs.js';
export { RecentLines } from './observe/recent-lines.js';
export type { HostSdk } from './plugins/compatibility.js';
export { PluginContainers, PluginContainer, type Ports } from './plugins/container.js';
export { findPackage, findProject } from './plugins/installed.js';
export type { ListedPackage } from './plugins/installed.js';
export { LISTED_PROJECT, listedProject } from './plugins/listed-project.js';
export { loadPlugins, START_TIMEOUT, within, type LoadPorts, type LoadResult } from './plugins/load.js';
export { planPlugins, type PluginPlan } from './plugins/plan.js';
export * from './plugins/plugin-package.js';
export * from './plugins/report.js';

/** @deprecated Import these from `@coterie/config`. */
export {
  formatProblem,
  isNetmtuAutomatic,
  keyFileOf,
  loadConfiguration,
  namesToResolve,
  parseCorosyncConf,
  planReload,
  readConfiguration,
  readHost,
  type Configuration,
  type Host,
  type KeyFile,
  type LoadInput,
  type Loaded,
  type LogLevel,
  type LoggingSettings,
  type NamesToResolve,
  type NodeSettings,
  type Problem,
  type Reload,
  type Section,
  type SectionSchema,
  type SourceFile,
  type SubsystemLogging,
  type SystemSettings,
} from '@coterie/config';

/** @deprecated Import these from `@coterie/observe`. */
export {
  hashPacket,
  parseRingLine,
  ringDetails,
  traceLine,
  type Origin,
  type RingEvent,
  type RingHappening,
} from '@coterie/observe';
