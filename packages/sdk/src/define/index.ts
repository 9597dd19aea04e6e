import './errors.js';

export type { ActionOptions } from './actions/action.js';
export { clientOn, type CallOptions, type ClientBase, type EngineClient, type UseOptions } from './client.js';
export type { ClockReport } from './clock/report.js';
export { defineEngine, isEngineDefinition, serviceOf } from './define-engine.js';
export {
  event,
  type ActionContext,
  type ArgumentSchema,
  type AuthContext,
  type CallsOf,
  type CommandContext,
  type EngineDefinition,
  type EngineDescription,
  type EngineSpec,
  type EventType,
  type ExposeSpec,
  type Injected,
  type Migratable,
  type QueryContext,
  type ReadContext,
  type TablesSpec,
  type TransactionContext,
  type Watchable,
  type WatchesOf,
  type Widened,
} from './definition.js';
export type { ClientHost, Link, LinkListener } from './host.js';
export {
  EngineInspector,
  type EngineOverview,
  type FailingAction,
  type InspectedPage,
  type InspectedTimer,
  type PageRequest,
} from './inspector.js';
export { parsePlainJson, toPlainJson } from './plain-json.js';
export { EngineAdmin } from './repair/admin.js';
export { snapshotOfEntries } from './repair/table-snapshot.js';
export type {
  EngineSchema,
  LoadCounts,
  LoadTrial,
  TableDescription,
  TableRow,
  TableSnapshot,
} from './repair/types.js';
export {
  table,
  type EngineTable,
  type EngineTableOptions,
  type KeyBounds,
  type KeyRange,
  type MapsOf,
  type PageRange,
  type ReadonlyEngineTable,
  type ReadonlyTablesOf,
  type RowKey,
  type RowMigration,
  type TableBuilder,
  type TableIndex,
  type TablePage,
  type TablesOf,
  type TableType,
} from './tables/table.js';
export { describeEngine, use } from './use.js';
export type { EventFilter, Exposure } from './users/exposure.js';
export { checkIdentity, identity, type Identity, type IdentityType } from './users/identity.js';
export { TerminalError } from './work/terminal-error.js';
