export { systemClock } from './adapters/clock.js';
export { defaultStateDir } from './adapters/command-line.js';
export { FileStorage } from './adapters/file-storage.js';
export { HISTORY_FOLDER, HistoryFiles, historyFiles } from './adapters/history-files.js';
export { readHost } from './adapters/host.js';
export { SystemHttpListener } from './adapters/http-listener.js';
export {
  hostSdk,
  projectAround,
  readConfiguration,
  readPlugins,
  type Place,
} from './adapters/installation.js';
export { Logging } from './adapters/logging.js';
export { packageFiles } from './adapters/package-files.js';
export { systemProcesses } from './adapters/processes.js';
export { systemRandom } from './adapters/random.js';
export { ReservedRingIds } from './adapters/reserved-ring-ids.js';
export { StoredRingId } from './adapters/ring-id-store.js';
export { SystemTimers } from './adapters/timers.js';
export { UnixListener, serve } from './adapters/unix-listener.js';
export * from './config/configuration.js';
export { loadConfiguration } from './config/load.js';
export { namesToResolve } from './config/names-to-resolve.js';
export { keyFileOf } from './config/key.js';
export { isNetmtuAutomatic } from './config/netmtu.js';
export { planReload, type Reload } from './config/reload.js';
export { parseCorosyncConf, type Section } from './config/corosync-conf.js';
export { formatProblem } from './config/problems.js';
export { MemoryDatabase } from './database/database.js';
export { Executive } from './executive.js';
export type { Ending, ExecutivePorts, RingObserver } from './executive-ports.js';
export { HistoryPages } from './history/pages.js';
export { readHistory, type NodeHistory } from './history/read.js';
export type { HistoryRecord, RecordKind } from './history/record.js';
export type { HistoryStore } from './history/recorder.js';
export type { ByteStream, ByteStreamEvents, StreamListener } from './ipc/stream.js';
export type { Logs } from './observe/logs.js';
export { RecentLines } from './observe/recent-lines.js';
export type { HostSdk } from './plugins/compatibility.js';
export { PluginContainers, PluginContainer, type Ports } from './plugins/container.js';
export { findPackage, findProject } from './plugins/discover.js';
export { LISTED_PROJECT, listedProject } from './plugins/listed-project.js';
export { loadPlugins, START_TIMEOUT, within, type LoadPorts, type LoadResult } from './plugins/load.js';
export { planPlugins, type PluginPlan } from './plugins/plan.js';
export * from './plugins/plugin-package.js';
export * from './plugins/report.js';
export { hashPacket } from './trace/packet-hash.js';
export type { Origin, RingEvent, RingHappening } from './trace/ring-event.js';
export { parseRingLine, ringDetails, traceLine } from './trace/ring-line.js';
