/**
 * For the executive, test harnesses, frameworks such as `defineEngine`, and the tools that administer a node. An
 * ordinary engine needs none of this.
 */

// What the decorators have recorded
export {
  type DeliveryHandler,
  deliveryHandlers,
  engineIdentity,
  type RequestHandler,
  requestHandlers,
} from './plugin/engine.js';
export { type InjectedParameter, injectedParameters } from './plugin/inject.js';
export { type Provision, type ProvisionSource } from './plugin/plugin.js';
export { describeToken, type TokenDescription } from './ports/token.js';

// The port of replication, and the parts of `Outbox` that ordinary engines do not need
export type { Agreement } from './ports/agreement.js';
export type { Audit } from './ports/audit.js';
export type { Custodian, Custody, CustodyVerdict, Peers, Recovery } from './ports/custody.js';
export type { Durability, Keeper } from './ports/durability.js';
export type { TokenOutbox } from './ports/token-hook.js';

// Ports that a host may offer
export { GuardedAuthenticator } from './ports/authenticator.js';
export { CallMonitor, type MonitoredCall } from './ports/call-hooks.js';
export { ImportableEngines, LoadedModules } from './ports/importable-engines.js';
export { type MemoryLimits, type MemoryUser, NodeMemory } from './ports/node-memory.js';
export { Terminator } from './ports/terminator.js';
export { procStat } from './system/proc-stat.js';
export { availableMemory, systemMemory } from './system/system-memory.js';

// For the files that users write
export { decodeText, isMisdecoded, NOT_TEXT } from './system/decode-text.js';
export { isOfProxmox } from './system/is-of-proxmox.js';
export { isInPrivateFolder } from './system/private-folder.js';

// For handlers that run in other threads and processes
export { claimingStrayErrors, type CodeOrigin, codeOrigin, refuseExit } from './diagnostics/stray-errors.js';
export { callingModules } from './plugin/calling-modules.js';
export {
  importProvision,
  type PerProcessService,
  PerProcessServices,
  TestHost,
} from './plugin/per-process.js';
export { EngineSettings } from './ports/config.js';
export { abridged } from './portable/escape.js';
export { loggerOf, logNotice } from './ports/runtime.js';

// The parts of `AgreedTime` and of synchronisers
export { syncDelivery } from './replication/sync-delivery.js';
export { AgreedClock } from './time/agreed-clock.js';
export { Alarm } from './time/alarm.js';
export { UserRates } from './time/user-rates.js';

// For the administration of a node: its corosync.conf, its problems and its error codes
export { CATCHING_UP } from './ports/config-editor.js';
export { ChangeRound, truncatedReport } from './configuration/change-round.js';
export {
  type ConfEntry,
  type ConfProblem,
  type ConfSection,
  confSections,
  type ConfSettings,
  type ConfSource,
  confValue,
  parseConf,
} from './configuration/parser.js';
export { withRemovalMark } from './configuration/removal-mark.js';
export { listedNodes, settingDifferences } from './configuration/setting-differences.js';
export { mayHoldSecrets } from './configuration/may-hold-secrets.js';
export { Redactor } from './diagnostics/redactor.js';
export { mayHaveWrites } from './replication/epoch-file.js';
export { isAdministrator } from './system/is-administrator.js';
export { SPECIAL_FILE } from './system/stat-options.js';
export { describeError } from './diagnostics/declared-errors.js';
export { PROBLEM_KEYS } from './diagnostics/problems.js';
export { slowNodes } from './diagnostics/slow-nodes.js';
