/** What `import ... from 'coterie'` gives: the member and all clients. The SDK is `coterie/sdk`. */
export * from '@coterie/engine-cfg/client';
export * from '@coterie/engine-checkpoints/client';
export * from '@coterie/engine-confdb/client';
export * from '@coterie/engine-cpg/client';
export * from '@coterie/engine-history/client';
export * from '@coterie/engine-locks/client';
export * from '@coterie/engine-quorum/client';
export * from '@coterie/engine-sam/client';
export {
  jwt,
  type Authenticate,
  type Authenticated,
  type HttpHandler,
  type HttpOptions,
  type JwtOptions,
} from '@coterie/http';
export { RemoteError, remote } from '@coterie/http/client';
export * from '@coterie/member';
export { backup } from '@coterie/store-leveldb/client';
export { CoterieError, CsError } from '@coterie/sdk';
export { ServiceError } from '@coterie/sdk/client';
export { TerminalError, defineEngine, event, identity, table, use } from '@coterie/sdk/define';
// A declaration file has to name the inferred type of whatever a program exports.
export type {
  ActionContext,
  AuthContext,
  CallOptions,
  CallsOf,
  ClientBase,
  CommandContext,
  EngineClient,
  EngineDefinition,
  EngineTable,
  EventType,
  Identity,
  IdentityType,
  Injected,
  KeyBounds,
  KeyRange,
  MapsOf,
  Migratable,
  PageRange,
  QueryContext,
  ReadContext,
  ReadonlyEngineTable,
  ReadonlyTablesOf,
  RowKey,
  TableBuilder,
  TableIndex,
  TablePage,
  TablesOf,
  TableType,
  TransactionContext,
  Watchable,
  WatchesOf,
  Widened,
} from '@coterie/sdk/define';
export { json } from '@coterie/sdk/json';
// Types of these names are in two packages.
export type { Change } from '@coterie/engine-checkpoints/client';
export type { JoinOptions } from '@coterie/member';
