/*
 * An answer is one line: a character for its kind, and a value or a failure. It is also stored, and digested, in that
 * form.
 */

const VALUE = '=';
const FAILURE = '!';
const MAX_MESSAGE_CHARS = 10_000;

/**
 * It is part of the format that these travel as the kind FAILED with a field `limit`. A client takes an unknown kind
 * for a node that is unavailable.
 */
const LIMITS = ['FULL', 'KEYS_FULL', 'MEMORY', 'TIME_LIMIT', 'TOO_LARGE'] as const;
type Limit = (typeof LIMITS)[number];

function isLimit(kind: unknown): kind is Limit {
  return LIMITS.includes(kind as Limit);
}

export interface Failure {
  readonly kind: 'FAILED' | 'INVALID' | 'FORBIDDEN' | 'UNANSWERED' | 'UNAVAILABLE' | 'FATAL' | Limit;
  readonly message: string;
  /** The name of the error that was thrown. */
  readonly name?: string;
  readonly code?: string;
  /** The error's data fields, serialised. */
  readonly data?: string;
  /** Whether the call is known to have changed nothing. */
  readonly rolledBack?: boolean;
}

export type Answer =
  | { readonly kind: 'value'; readonly value: string }
  | { readonly kind: 'failure'; readonly failure: Failure };

/**
 * Stands for any failure where members compare answers: the text of an error may differ between versions of Node.js.
 */
export const ANY_FAILURE = FAILURE;

/** @param value serialised. Default: undefined. */
export function success(value = ''): string {
  return VALUE + value;
}

export function failure(what: Failure): string {
  const limit = isLimit(what.kind) && { kind: 'FAILED', limit: what.kind };
  return FAILURE + JSON.stringify({ ...what, ...limit, message: what.message.slice(0, MAX_MESSAGE_CHARS) });
}

/**
 * Replaces an answer that fits into a record only once, under its idempotency key. Clients resend the call to
 * fetch it.
 */
export const ANSWER_UNDER_KEY = failure({
  kind: 'UNANSWERED',
  message: 'it has taken effect: repeat it with its idempotency key to get the answer',
});

export function isSuccess(answer: string): boolean {
  return answer[0] === VALUE;
}

export function isFailure(answer: string): boolean {
  return answer[0] === FAILURE;
}

/** @throws SyntaxError for a line that is no answer */
export function decodeAnswer(answer: string): Answer {
  if (isSuccess(answer)) return { kind: 'value', value: answer.slice(1) };
  const { limit, ...what } = JSON.parse(answer.slice(1)) as Failure & { limit?: unknown };
  return { kind: 'failure', failure: isLimit(limit) ? { ...what, kind: limit } : what };
}
