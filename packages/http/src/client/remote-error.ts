import { fromTypedJson, toTypedJson } from './portable.js';
import { PROBLEM_JSON, REFUSED, UNAVAILABLE, type Problem } from './protocol.js';

/** By this the SDK knows its errors, so `instanceof CoterieError` holds. */
const BRAND = Symbol.for('@coterie/sdk/CoterieError@1');

/**
 * The error of a failed remote call. It uses the same codes as the errors of a local client. If a handler threw the
 * error, the data fields of the handler's error are copied to it.
 */
export class RemoteError extends Error {
  override readonly name = 'RemoteError';

  constructor(
    readonly code: string,
    message: string,
    readonly mayHaveTakenEffect: boolean,
    cause?: unknown,
  ) {
    super(message, cause === undefined ? undefined : { cause });
    Object.defineProperty(this, BRAND, { value: true });
  }
}

const suspects = new WeakSet<RemoteError>();

/** Returns whether the call may be what has ended the node. */
export function isSuspect(error: RemoteError): boolean {
  return error.mayHaveTakenEffect || suspects.has(error);
}

export function errorOf({ code, detail, mayHaveTakenEffect, suspect, status, data }: Problem): RemoteError {
  const error = new RemoteError(
    code,
    detail,
    mayHaveTakenEffect,
    data && Object.assign(new Error(detail), data),
  );
  if (suspect === true) suspects.add(error);
  const fields = Object.entries(data ?? { statusCode: status });
  return Object.assign(error, Object.fromEntries(fields.filter(([key]) => !(key in error))));
}

/** The answer may be a proxy's. */
export async function failureOf(response: Response): Promise<RemoteError> {
  const { status, url, headers } = response;
  const text = await response.text();
  if (headers.get('content-type') === PROBLEM_JSON) return errorOf(fromTypedJson(text) as Problem);
  const passes = status >= 500 || status === 408 || status === 429;
  const detail = `${url} has answered ${status} ${text.slice(0, 200)}`.trim();
  return errorOf({
    status,
    code: passes ? UNAVAILABLE : REFUSED,
    detail,
    mayHaveTakenEffect: status >= 500,
  });
}

/** Returns whether the node does not accept the credential, or no longer does. */
export function isUnauthorised(error: RemoteError): boolean {
  return error.code === REFUSED && Reflect.get(error, 'statusCode') === 401;
}

const tokenFailures = new WeakSet<RemoteError>();

/** Marks the error of a token function that has thrown, as one does while the network is down. */
export function tokenFailure(error: RemoteError): RemoteError {
  tokenFailures.add(error);
  return error;
}

/** Whether a subscription is tried again after this error. */
export function isTransient(error: RemoteError): boolean {
  return error.code === UNAVAILABLE || tokenFailures.has(error);
}

export function invalid(message: string, cause?: unknown): RemoteError {
  return new RemoteError('COTERIE_E_CALL_INVALID', message, false, cause);
}

export function closed(mayHaveTakenEffect = false): RemoteError {
  return new RemoteError('COTERIE_E_CLIENT_CLOSED', 'the client was closed', mayHaveTakenEffect);
}

export function aborted(name: string, { reason }: AbortSignal, mayHaveTakenEffect = false): RemoteError {
  return new RemoteError(
    'COTERIE_E_CALL_ABORTED',
    `${name}: the call was aborted`,
    mayHaveTakenEffect,
    reason,
  );
}

/** @throws RemoteError COTERIE_E_CALL_INVALID */
export function serialised(name: string, value: unknown): string {
  try {
    return toTypedJson(value);
  } catch (cause) {
    throw invalid(`${name}: ${(cause as Error).message}`, cause);
  }
}

/** What `fetch` has thrown. */
export function unreachable(url: string, error: unknown): RemoteError {
  if (error instanceof RemoteError) return error;
  const { message, cause } = error as Error & { cause?: { message?: string; code?: string } };
  return new RemoteError(
    UNAVAILABLE,
    `${url}: ${cause?.message || message}`,
    cause?.code !== 'ECONNREFUSED',
    error,
  );
}
