export { defaultStateDir } from '@coterie/contract/internal';
export { hostSdk, publishVersion, readPlugins } from './adapters/installation.js';
export { packageFiles, projectAround } from './adapters/project.js';
export { HANDOVER_WAIT_CODE } from './engines/engine-custody.js';
export { SLOW_HANDLER_CODE } from './engines/handler-watch.js';
export { SESSIONS_ENDED } from './engines/engine-sessions.js';
export { SESSIONS_ENDED_CODE } from './routing/client-router.js';
export { Executive } from './executive.js';
export type { Ending, ExecutivePorts, Logs, RingObserver } from './executive-ports.js';
export type { ByteStream, ByteStreamEvents, StreamListener } from '@coterie/contract/internal';
export type { HostSdk } from './plugins/compatibility.js';
export type { PluginChoices } from './plugins/choices.js';
export { codeOf, isSupervised } from './plugins/code.js';
export { PluginContainers, PluginContainer, type Ports } from './plugins/container.js';
export { findPackage, findProject, type ListedPackage } from './plugins/installed.js';
export {
  loadPlugins,
  START_TIMEOUT,
  STOP_TIMEOUT,
  within,
  type LoadPorts,
  type LoadResult,
} from './plugins/load.js';
export { planPlugins, type PluginPlan } from './plugins/plan.js';
export * from './plugins/plugin-package.js';
export { declaredSettingKeys } from './plugins/declared-settings.js';
export * from './plugins/report.js';
