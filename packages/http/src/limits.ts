import { systemMemory } from '@coterie/sdk/host';
import { CONNECTION_BYTES } from './footprint.js';

/* What one node takes. docs/building/http.md states these. */

const MIB = 1024 * 1024;
const { heapBytes, processBytes } = systemMemory();
/** What requests may hold together. The rest is for the node itself, its tables, and garbage. */
export const MEMORY_BYTES = Math.floor(
  Math.max(32 * MIB, Math.min(heapBytes / 3, (processBytes - 160 * MIB) / 3)),
);

export const MAX_BODY_BYTES = 1_000_000;
/** What may be in use at once, by all callers together and by one end user. */
export const SHARED_LIMITS = {
  calls: { node: 4096, user: 256, what: 'calls underway' },
  bodyBytes: { node: 64 * 1024 * 1024, user: 8 * 1024 * 1024, what: 'bytes of calls underway' },
  streams: { node: 16_384, user: 64, what: 'streams' },
  subscriptions: { node: 65_536, user: 2048, what: 'live queries and listeners' },
  /** Streams leave room for calls, and one user for others. */
  callMemory: {
    node: MEMORY_BYTES / 2,
    user: Math.max(8 * MIB, MEMORY_BYTES / 8),
    what: 'bytes of memory for calls',
  },
  streamMemory: { node: MEMORY_BYTES / 2, user: MEMORY_BYTES / 8, what: 'bytes of memory for streams' },
  /** The engine has the node's limit. */
  watchChars: { node: Infinity, user: 4 * 1024 * 1024, what: 'characters in the arguments of live queries' },
} as const;
/** The subscriptions that one request adds. */
export const MAX_ADDED = 1000;
/** A stream asks `authenticate` again after so long. */
export const REAUTHENTICATE_MS = 10_000;
export const CALL_TIMEOUT_MS = 10_000;
/** What readers of streams and answers have left unread: a stream's events, and all together. */
export const MAX_UNREAD_EVENT_BYTES = 4 * 1024 * 1024;
// A character may take two bytes on the heap, and three more in the socket's queue.
export const MAX_UNREAD_BYTES = Math.min(256 * MIB, MEMORY_BYTES / 5);
/** The calls of one end user that the engine has at a time. */
export const USER_WINDOWS = { commands: 16, queries: 8 };
/** How long a request may take to arrive, and a reader to take what was sent. */
export const PEER_TIMEOUT_MS = 30_000;
/** The maximum number of connections of a daemon's server. */
export const MAX_CONNECTIONS = Math.min(20_000, Math.floor(MEMORY_BYTES / CONNECTION_BYTES));
