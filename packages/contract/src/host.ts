/** For code that runs plugins, as the executive and test harnesses do: what the decorators have recorded, and the parts of `Agreement`. */
export {
  type DeliveryHandler,
  deliveryHandlers,
  engineIdentity,
  type RequestHandler,
  requestHandlers,
} from './plugin/engine.js';
export { type InjectedParameter, injectedParameters } from './plugin/inject.js';
export type { Audit } from './ports/audit.js';
export type { Custodian, Custody, CustodyVerdict, Peers, Recovery } from './ports/custody.js';
export type { Durability, Keeper } from './ports/durability.js';
