/* What the server and the client share. This folder imports nothing from outside at run time, so a browser can load it as it is. */

export const TYPED_JSON = 'application/vnd.coterie+json';
export const PROBLEM_JSON = 'application/problem+json';
export const EVENT_STREAM = 'text/event-stream';
export const KEY_HEADER = 'idempotency-key';
export const EXPIRES_HEADER = 'idempotency-expires';
/** Says that a node has stopped answering while it had this request. The request may be the cause. */
export const SUSPECT_HEADER = 'coterie-suspect';

/** The body of a failure, as in RFC 9457. */
export interface Problem {
  readonly status: number;
  readonly code: string;
  readonly detail: string;
  readonly mayHaveTakenEffect: boolean;
  /** The engine has had the call, and has not answered. Whoever repeats it sends {@link SUSPECT_HEADER}. */
  readonly suspect?: boolean;
  /** The name, code and data fields of the error that a handler has thrown. */
  readonly data?: Readonly<Record<string, unknown>>;
}
