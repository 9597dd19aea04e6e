import { getHeapStatistics } from 'node:v8';

/* What one node takes. docs/http.md states these. */

export const MAX_BODY_BYTES = 1_000_000;
/** What may be in use at once, by all callers together and by one end user. */
export const SHARED_LIMITS = {
  calls: { node: 4096, user: 256, what: 'calls underway' },
  bodyBytes: { node: 64 * 1024 * 1024, user: 8 * 1024 * 1024, what: 'bytes of calls underway' },
  streams: { node: 16_384, user: 64, what: 'streams' },
  subscriptions: { node: 65_536, user: 2048, what: 'live queries and listeners' },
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
export const MAX_UNREAD_BYTES = Math.min(
  256 * 1024 * 1024,
  // A character may take two bytes on the heap, and three more in the socket's queue.
  getHeapStatistics().heap_size_limit / 8,
  (process.constrainedMemory() || Infinity) / 16,
);
/** For a request to arrive, and for a reader to take what was sent. */
export const PEER_TIMEOUT_MS = 30_000;
/** Of a daemon's server. */
export const MAX_CONNECTIONS = 20_000;
