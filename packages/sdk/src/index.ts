// What a plugin is
export * from './plugin/engine.js';
export * from './plugin/inject.js';
export * from './plugin/plugin.js';

// What the executive gives to plugins
export * from './ports/agreed-time.js';
export * from './ports/client-files.js';
export * from './ports/clients.js';
export * from './ports/cluster.js';
export * from './ports/config.js';
export * from './ports/database.js';
export * from './ports/durable-stores.js';
export * from './ports/front-end.js';
export * from './ports/http-listener.js';
export * from './ports/kept-lines.js';
export * from './ports/observations.js';
export * from './ports/outbox.js';
export * from './ports/processes.js';
export * from './ports/runtime.js';
export * from './ports/sessions.js';
export * from './ports/slab.js';
export * from './ports/safe-delivery.js';
export * from './ports/stability.js';
export * from './ports/storage.js';
export * from './ports/token.js';
export * from './ports/transport.js';
export * from './ports/votes.js';

// Messages
export * from './codec/bytes.js';
export * from './codec/codec.js';
export { type Counted, type Field } from './codec/field.js';
export * from './codec/list.js';
export * from './codec/scalars.js';
export * from './codec/struct.js';

// State that all members share
export { BySession } from './by-session.js';
export { type DiskHealth } from './replication/durable-state.js';
export { type ReplicationOptions, type StateSynchroniser } from './replication/durably.js';
export { HybridClock, type HybridClockOptions } from './replication/hybrid-clock.js';
export { LastWriter } from './replication/last-writer.js';
export { replicate, type ReplicatedState } from './replication/replicate.js';
export { replicateEntries, type ReplicatedEntries } from './replication/replicate-entries.js';
export { type StateCodec } from './replication/state-codec.js';

// Words that all of these use
export * from './coterie-error.js';
export * from './cs-error.js';
export * from './declared-errors.js';
export * from './errors.js';
export * from './ring.js';
