import { systemMemory, type MemoryLimits } from '@coterie/sdk/host';
import { argumentOutOfRange } from '@coterie/sdk/portable';

/* What one node takes. docs/reference/http-api.md states these. */

const MIB = 1024 * 1024;
const MIN_BUDGET_MIB = 32;
/** What the node needs for itself. */
const NODE_BYTES = 160 * MIB;

/**
 * The bytes that calls and streams may hold together. Only about half of them are on the heap of this thread.
 * @param mebibytes the operator's choice
 * @throws RangeError
 */
export function budgetOf(
  mebibytes: number | undefined,
  { heapBytes, processBytes }: MemoryLimits = systemMemory(),
): number {
  if (mebibytes === undefined)
    return Math.max(MIN_BUDGET_MIB * MIB, Math.min(heapBytes, (2 / 3) * (processBytes - NODE_BYTES)));
  if (Number.isFinite(mebibytes) && mebibytes >= MIN_BUDGET_MIB) return mebibytes * MIB;
  throw argumentOutOfRange(`"memory" is a number of MiB, at least ${MIN_BUDGET_MIB}`);
}

export type Resource =
  | 'calls'
  | 'bodyBytes'
  | 'streams'
  | 'subscriptions'
  | 'callMemory'
  | 'streamMemory'
  | 'watchChars';

/** What may be in use at once, by all callers together and by one end user. */
export interface SharedLimit {
  readonly node: number;
  readonly user: number;
  readonly what: string;
}

export interface Limits {
  readonly shared: Readonly<Record<Resource, SharedLimit>>;
  /** What the readers of all streams and answers may leave unread. */
  readonly unreadChars: number;
  /** Of a daemon's server. */
  readonly connections: number;
}

export function limitsOf(budget: number): Limits {
  // Streams leave room for calls, and one user for others.
  const calls = Math.max(16 * MIB, budget / 4);
  return {
    shared: {
      calls: { node: 4096, user: 256, what: 'calls underway' },
      bodyBytes: { node: 64 * MIB, user: 8 * MIB, what: 'bytes of calls underway' },
      streams: { node: 16_384, user: 64, what: 'streams' },
      subscriptions: { node: 65_536, user: 2048, what: 'live queries and listeners' },
      callMemory: { node: calls, user: Math.max(8 * MIB, calls / 4), what: 'bytes of memory for calls' },
      streamMemory: { node: budget - calls, user: calls / 4, what: 'bytes of memory for streams' },
      // The engine has the node's limit.
      watchChars: { node: Infinity, user: 4 * MIB, what: 'characters in the arguments of live queries' },
    },
    // A character may take two bytes on the heap, and three more in the socket's queue.
    unreadChars: Math.min(256 * MIB, 0.4 * calls),
    connections: Math.min(20_000, Math.max(2048, Math.floor(budget / (24 * 1024)))),
  };
}

export const MAX_BODY_BYTES = 1_000_000;
/** The subscriptions that one request adds. */
export const MAX_ADDED = 1000;
/** A stream asks `authenticate` again after so long. */
export const REAUTHENTICATE_MS = 10_000;
export const CALL_TIMEOUT_MS = 10_000;
/** The events that the reader of one stream may leave unread. */
export const MAX_UNREAD_EVENT_BYTES = 4 * 1024 * 1024;
/** The calls of one end user that the engine has at a time. */
export const USER_WINDOWS = { commands: 16, queries: 8 };
/** The requests that a plugin's `Authenticator` has at a time. */
export const PLUGIN_WINDOW = 16;
/** How long a request may take to arrive, and a reader to take what was sent. */
export const PEER_TIMEOUT_MS = 30_000;
