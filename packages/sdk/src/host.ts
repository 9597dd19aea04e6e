/** For code that runs plugins, as the executive and test harnesses do: reads what the decorators have recorded. */
export {
  type DeliveryHandler,
  deliveryHandlers,
  engineIdentity,
  type RequestHandler,
  requestHandlers,
} from './plugin/engine.js';
export { type InjectedParameter, injectedParameters } from './plugin/inject.js';
