import type { OutgoingHttpHeaders } from 'node:http';
import type { Limit } from '@coterie/sdk';
import { mayHaveTakenEffect } from '@coterie/sdk/client';
import { UNAVAILABLE, type Problem } from './client/protocol.js';

/** An answer that the engine had no part in. */
export class Refusal extends Error {
  /** The limit that the gateway reports when it answers with this. */
  limit: Limit | undefined;

  constructor(
    readonly status: number,
    message: string,
    readonly headers: OutgoingHttpHeaders = {},
    readonly code: string = status === 503 ? UNAVAILABLE : 'COTERIE_E_HTTP_REFUSED',
  ) {
    super(message);
  }

  for(limit: Limit): this {
    this.limit = limit;
    return this;
  }
}

/** A refusal with the code that a local client gives for the same mistake. */
export function invalidCall(status: number, message: string): Refusal {
  return new Refusal(status, message, {}, 'COTERIE_E_CALL_INVALID');
}

/** Refuses an end user who is over a limit. With the default code, the typed client repeats the request. */
export function overUserLimit(message: string, code: string = UNAVAILABLE): Refusal {
  return new Refusal(429, message, { 'retry-after': '1' }, code);
}

export function stopping(): Refusal {
  return new Refusal(503, 'the node is stopping', { connection: 'close' });
}

/** What JavaScript throws for a bug in a handler. */
const BUGS: readonly unknown[] = ['TypeError', 'ReferenceError', 'RangeError'];

/** The statuses of limits and rights. None is 503: another node would answer the same. */
const LIMIT_STATUSES: ReadonlyMap<unknown, number> = new Map([
  ['COTERIE_E_CALL_FATAL', 500],
  ['COTERIE_E_CALL_FORBIDDEN', 403],
  ['COTERIE_E_CALL_FULL', 507],
  ['COTERIE_E_CALL_KEYS_FULL', 429],
  ['COTERIE_E_CALL_MEMORY', 507],
  ['COTERIE_E_CALL_TIME_LIMIT', 500],
  ['COTERIE_E_CALL_TOO_LARGE', 413],
]);

/** @param isOperator false: it does not learn why a node is unavailable, which may name sockets and hosts */
export function problemOf(error: unknown, isOperator: boolean): Problem {
  const problem = fullProblemOf(error);
  const isConcealed = !isOperator && problem.code === UNAVAILABLE && problem.status >= 500;
  return isConcealed ? { ...problem, detail: 'the node cannot serve the request now' } : problem;
}

function fullProblemOf(error: unknown): Problem {
  if (error instanceof Refusal)
    return { status: error.status, code: error.code, detail: error.message, mayHaveTakenEffect: false };
  const { code, message: detail, cause } = error as Error & { code?: string };
  const effect = mayHaveTakenEffect(error);
  const problem = { detail, mayHaveTakenEffect: effect };
  // Only the refusal of a guard has a cause.
  if (code === 'COTERIE_E_CALL_FORBIDDEN' && cause !== undefined) {
    const data: Record<string, unknown> = { ...(cause as object) };
    return { status: statusOf(data, 403), code, ...problem, data };
  }
  if (LIMIT_STATUSES.has(code)) return { status: LIMIT_STATUSES.get(code)!, code: code!, ...problem };
  if (code === 'COTERIE_E_CALL_FAILED' || code === 'COTERIE_E_CALL_INVALID') {
    const data: Record<string, unknown> = { ...(cause as object | undefined) };
    return { status: code === 'COTERIE_E_CALL_INVALID' ? 400 : statusOf(data), code, ...problem, data };
  }
  if (code === 'COTERIE_E_CALL_UNAVAILABLE') return { status: 503, code: UNAVAILABLE, ...problem };
  // Only a server that stops closes its clients, so the call is not to blame.
  if (code === 'COTERIE_E_CLIENT_CLOSED')
    return { status: effect ? 504 : 503, code: UNAVAILABLE, ...problem, detail: stopping().message };
  return { status: effect ? 504 : 503, code: UNAVAILABLE, ...problem, suspect: true };
}

function statusOf({ statusCode, name }: Record<string, unknown>, otherwise = 422): number {
  if (Number.isInteger(statusCode) && (statusCode as number) >= 400 && (statusCode as number) < 600)
    return statusCode as number;
  return BUGS.includes(name) ? 500 : otherwise;
}
