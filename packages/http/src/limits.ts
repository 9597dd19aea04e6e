import { getHeapStatistics } from 'node:v8';

/* What one node takes. docs/http.md states these. */

export const MAX_BODY_BYTES = 1_000_000;
/** Of all calls that are underway. */
export const MAX_CALLS = 4096;
export const MAX_BODIES_BYTES = 64 * 1024 * 1024;
export const CALL_TIMEOUT_MS = 10_000;
export const MAX_STREAMS = 16_384;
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
