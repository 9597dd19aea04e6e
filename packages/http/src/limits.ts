/* What one node takes. docs/http.md states these. */

export const MAX_BODY_BYTES = 1_000_000;
/** Of all calls that are underway. */
export const MAX_CALLS = 4096;
export const MAX_BODIES_BYTES = 64 * 1024 * 1024;
export const CALL_TIMEOUT_MS = 10_000;
export const MAX_STREAMS = 16_384;
/** What readers of streams and answers have left unread: a stream's events, and all together. */
export const MAX_UNREAD_EVENT_BYTES = 4 * 1024 * 1024;
export const MAX_UNREAD_BYTES = 256 * 1024 * 1024;
/** For a request to arrive, and for a reader to take what was sent. */
export const PEER_TIMEOUT_MS = 30_000;
/** Of a daemon's server. */
export const MAX_CONNECTIONS = 20_000;
