import './errors.js';

export { clientOn, type ClientBase, type EngineClient, type UseOptions } from './client.js';
export { defineEngine, isEngineDefinition, serviceOf } from './define-engine.js';
export {
  event,
  type ArgumentSchema,
  type CallsOf,
  type CommandContext,
  type EngineDefinition,
  type EngineDescription,
  type EngineSpec,
  type EventType,
  type Injected,
  type QueryContext,
  type Widened,
} from './definition.js';
export type { ClientHost, Link, LinkListener } from './host.js';
export { describeEngine, use } from './use.js';
