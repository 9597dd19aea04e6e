import type { Codec } from '@coterie/contract';
import { writeLine, type Pair } from '../storage/keyspace.js';
import { Signal, inSlots, slots } from './layout.js';

/* From a client to its node, and the responses. */

/** Tools send `describe` to any engine, so it has a number that no other kind of engine uses. */
export const RequestId = {
  attach: 0,
  calls: 1,
  query: 2,
  listen: 3,
  leave: 4,
  watch: 5,
  scan: 6,
  clock: 7,
  resetClock: 8,
  sizes: 9,
  inspect: 10,
  share: 11,
  fence: 12,
  hasHooks: 13,
  contexts: 14,
  describe: 0x64657363,
} as const;

const LINEARIZABLE = '^';
const MAX_EVENT_NAMES = 1000;

/** Binds this connection to a caller. */
export interface Attach {
  readonly callerId: string;
  /** Whether the request must be refused if the members have forgotten the caller. */
  readonly mustBeKnown: boolean;
}
export const Attach = inSlots<Attach>(
  ({ callerId, mustBeKnown }) => slots(Number(mustBeKnown), 0, callerId),
  ({ first, text }) => ({ callerId: text, mustBeKnown: first === 1 }),
);

/** Commands with consecutive numbers. */
export interface CallBatch {
  readonly firstCall: number;
  /** The caller waits for no call below this one. */
  readonly oldestPending: number;
  /** One line for each call. */
  readonly lines: string;
}
export const CallBatch = inSlots<CallBatch>(
  ({ firstCall, oldestPending, lines }) => slots(firstCall, oldestPending, lines),
  ({ first, second, text }) => ({ firstCall: first, oldestPending: second, lines: text }),
);

export const Leave = Signal;

const ON_UNSAFE = [undefined, 'defer', 'ignore'] as const;

export interface QueryRequest {
  readonly query: number;
  readonly call: string;
  readonly linearizable: boolean;
  /**
   * What the node does instead of waiting for a barrier or an unsafe write: it answers with `Deferred`, or reads the last
   * safe version.
   */
  readonly onUnsafe?: (typeof ON_UNSAFE)[number];
}
export const QueryRequest = inSlots<QueryRequest>(
  ({ query, call, linearizable, onUnsafe }) =>
    slots(query, ON_UNSAFE.indexOf(onUnsafe), linearizable ? LINEARIZABLE + call : call),
  ({ first, second, text }) => {
    const onUnsafe = ON_UNSAFE[second];
    const linearizable = text[0] === LINEARIZABLE;
    return {
      query: first,
      call: linearizable ? text.slice(1) : text,
      linearizable,
      ...(onUnsafe && { onUnsafe }),
    };
  },
);

/** Waits in place of deferred queries, until the writes that the node has now, or after a barrier, are safe. */
export interface Fence {
  readonly fence: number;
  readonly linearizable: boolean;
}
export const Fence = inSlots<Fence>(
  ({ fence, linearizable }) => slots(fence, Number(linearizable)),
  ({ first, second }) => ({ fence: first, linearizable: second === 1 }),
);

/**
 * Begins or ends the live query with this number. `readsRepeats` says that the client understands `REPEATED_ANSWER`. A
 * client of 0.1.11 does not, and a node of 0.1.11 ignores the field.
 */
export type WatchRequest =
  | { readonly kind: 'begin'; readonly watch: number; readonly call: string; readonly readsRepeats?: true }
  | { readonly kind: 'end'; readonly watch: number };
export const WatchRequest = inSlots<WatchRequest>(
  (request) =>
    request.kind === 'begin'
      ? slots(request.watch, request.readsRepeats ? 1 : 0, request.call)
      : slots(request.watch),
  ({ first: watch, second, text }) =>
    text === ''
      ? { kind: 'end', watch }
      : { kind: 'begin', watch, call: text, ...(second === 1 && { readsRepeats: true }) },
);

/** The names of all events that the client wants. */
export interface Listen {
  readonly events: readonly string[];
}
export const Listen = inSlots<Listen>(
  ({ events }) => slots(0, 0, events.join('\n')),
  ({ text }) => ({ events: text === '' ? [] : text.split('\n', MAX_EVENT_NAMES) }),
);

/** A program in the node's process asks for the memory of the tables. */
export interface Share {
  /** The name of a `BroadcastChannel`. */
  readonly channel: string;
}
export const Share = inSlots<Share>(
  ({ channel }) => slots(0, 0, channel),
  ({ text }) => ({ channel: text }),
);

export interface ScanRequest {
  readonly prefix: string;
  /** Only keys above this one count. */
  readonly after: string;
  readonly limit: number;
}
export const ScanRequest = inSlots<ScanRequest>(
  ({ prefix, after, limit }) => slots(limit, 0, `${prefix}\t${after}`),
  ({ first, text }) => {
    const [prefix = '', after = ''] = text.split('\t', 2);
    return { prefix, after, limit: first };
  },
);

export interface ScanPage {
  readonly pairs: readonly Pair[];
  readonly hasMore: boolean;
}
export const ScanPage = inSlots<ScanPage>(
  ({ pairs, hasMore }) =>
    slots(pairs.length, Number(hasMore), pairs.map((pair) => writeLine(...pair)).join('\n')),
  ({ first, second, text }) => ({
    pairs: text
      .split('\n', first)
      .map((line) => [line.slice(0, line.indexOf('\t')), line.slice(line.indexOf('\t') + 1)]),
    hasMore: second === 1,
  }),
);

/** The response to `describe`, `clock` or `sizes`. */
export const JsonResponse: Codec<unknown> = inSlots(
  (value) => slots(0, 0, JSON.stringify(value)),
  ({ text }): unknown => JSON.parse(text),
);
