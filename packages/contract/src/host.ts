/** For code that runs plugins or their handlers: the executive, test harnesses, and frameworks such as `defineEngine`. */

// What the decorators have recorded
export {
  type DeliveryHandler,
  deliveryHandlers,
  engineIdentity,
  type RequestHandler,
  requestHandlers,
} from './plugin/engine.js';
export { type InjectedParameter, injectedParameters } from './plugin/inject.js';
export { describeToken, type TokenDescription } from './ports/token.js';

// The parts of `Agreement` and `Outbox` that ordinary engines do not need
export type { Audit } from './ports/audit.js';
export type { Custodian, Custody, CustodyVerdict, Peers, Recovery } from './ports/custody.js';
export type { Durability, Keeper } from './ports/durability.js';
export type { TokenOutbox } from './ports/token-hook.js';

// Ports that a host may offer
export { CallMonitor, type MonitoredCall } from './ports/call-hooks.js';
export { ImportableEngines } from './ports/importable-engines.js';
export { type MemoryLimits, type MemoryUser, NodeMemory } from './ports/node-memory.js';
export { systemMemory } from './system/system-memory.js';

// For handlers that run in other threads and processes
export { claimingStrayErrors, type CodeOrigin, codeOrigin, refuseExit } from './diagnostics/stray-errors.js';
export { loggerOf } from './ports/runtime.js';

// The parts of `AgreedTime` and of synchronisers
export { syncDelivery } from './replication/sync-delivery.js';
export { AgreedClock } from './time/agreed-clock.js';
export { Alarm } from './time/alarm.js';
