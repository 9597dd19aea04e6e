import { Signal, inSlots, slots } from './layout.js';

/* From a node to its client. */

export const EventId = {
  answers: 0,
  again: 1,
  result: 2,
  emitted: 3,
  missed: 4,
  watched: 5,
  deferred: 6,
  fenced: 7,
  guarded: 8,
} as const;

/** The answers to commands with consecutive numbers. */
export interface AnswerBatch {
  readonly firstCall: number;
  /** One line for each answer. */
  readonly lines: string;
}
export const AnswerBatch = inSlots<AnswerBatch>(
  ({ firstCall, lines }) => slots(firstCall, 0, lines),
  ({ first, text }) => ({ firstCall: first, lines: text }),
);

/** Tells the client to attach again, and to resend all unanswered commands. */
export interface Again {
  /** The `refusedCalls` calls from this number on have certainly changed nothing. */
  readonly firstCall: number;
  readonly refusedCalls: number;
  /** What the refused calls wait for. Undefined if they wait for a ring with quorum. */
  readonly waitReason: string | undefined;
}
export const Again = inSlots<Again>(
  ({ firstCall, refusedCalls, waitReason }) => slots(firstCall, firstCall + refusedCalls, waitReason),
  ({ first, second, text }) => ({
    firstCall: first,
    refusedCalls: Math.max(0, second - first),
    waitReason: text === '' ? undefined : text,
  }),
);

/** The outcome of a query. Unless `kind` is `answered`, the query must be retried. */
export type QueryOutcome =
  | { readonly kind: 'answered'; readonly answer: string }
  | { readonly kind: (typeof RETRY_KINDS)[number] };

/** The position is the number on the wire. A client takes a number that it does not know for `unavailable`. */
const RETRY_KINDS = ['unavailable', 'waitsForIndex', 'waitsForDisks'] as const;

export interface QueryResult {
  readonly query: number;
  readonly outcome: QueryOutcome;
}
export const QueryResult = inSlots<QueryResult>(
  ({ query, outcome }) =>
    outcome.kind === 'answered'
      ? slots(query, 0, outcome.answer)
      : slots(query, RETRY_KINDS.indexOf(outcome.kind), ''),
  ({ first, second, text }) => ({
    query: first,
    outcome:
      text === '' ? { kind: RETRY_KINDS[second] ?? 'unavailable' } : { kind: 'answered', answer: text },
  }),
);

/** The query would have to wait. The client sends it again after a `Fence`. */
export interface Deferred {
  readonly query: number;
}
export const Deferred = inSlots<Deferred>(
  ({ query }) => slots(query),
  ({ first }) => ({ query: first }),
);

export interface FenceResult {
  readonly fence: number;
  /** False if the node has no quorum, or its ring changes. */
  readonly hasPassed: boolean;
}
export const FenceResult = inSlots<FenceResult>(
  ({ fence, hasPassed }) => slots(fence, Number(hasPassed)),
  ({ first, second }) => ({ fence: first, hasPassed: second === 1 }),
);

export interface EventBatch {
  /** A line for each event. */
  readonly lines: string;
}
export const EventBatch = inSlots<EventBatch>(
  ({ lines }) => slots(0, 0, lines),
  ({ text }) => ({ lines: text }),
);

/** The client may have missed events. */
export const Missed = Signal;

/** The node's code has a guard. This notice precedes the first event, and a client of 0.1.11 ignores it. */
export const Guarded = Signal;

/**
 * Stands for the last successful result on this connection, even if the live query that it was sent to has ended. Only a
 * live query with `readsRepeats` receives it.
 */
export const REPEATED_ANSWER = '';

/** The next result of a live query. */
export interface WatchResult {
  readonly watch: number;
  readonly answer: string;
}
export const WatchResult = inSlots<WatchResult>(
  ({ watch, answer }) => slots(watch, 0, answer),
  ({ first, text }) => ({ watch: first, answer: text }),
);
