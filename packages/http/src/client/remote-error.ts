import { PROBLEM_JSON, type Problem } from './protocol.js';
import { fromTypedJson } from './typed-json.js';

/** A failure of a remote call. It has the codes of a local client's errors, and the data fields of the one that a handler has thrown. */
export class RemoteError extends Error {
  override readonly name = 'RemoteError';

  constructor(
    readonly code: string,
    message: string,
    readonly mayHaveTakenEffect: boolean,
    cause?: unknown,
  ) {
    super(message, cause === undefined ? undefined : { cause });
  }
}

export const UNAVAILABLE = 'COTERIE_E_HTTP_UNAVAILABLE';

const suspects = new WeakSet<RemoteError>();

/** True: the call may be what has ended the node. */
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
    code: passes ? UNAVAILABLE : 'COTERIE_E_HTTP_REFUSED',
    detail,
    mayHaveTakenEffect: status >= 500,
  });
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
