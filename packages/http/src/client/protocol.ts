/*
 * What the server and the client share. This folder imports nothing from outside at run time, so a browser can load it
 * as it is.
 */

export const TYPED_JSON = 'application/vnd.coterie+json';
export const PROBLEM_JSON = 'application/problem+json';
export const EVENT_STREAM = 'text/event-stream';
export const KEY_HEADER = 'idempotency-key';
export const EXPIRES_HEADER = 'idempotency-expires';
/** Says that a node has stopped answering while it had this request. The request may be the cause. */
export const SUSPECT_HEADER = 'coterie-suspect';
/** With the value `false`, a query relies on its node's lease instead of sending a message through the ring. */
export const LINEARIZABLE_HEADER = 'coterie-linearizable';
/**
 * In a response, a digest of the sender's user. In a request, the user whose work it continues: any other is refused.
 */
export const USER_HEADER = 'coterie-user';
export const USER_CHANGED = 'COTERIE_E_HTTP_USER_CHANGED';
export const UNAVAILABLE = 'COTERIE_E_HTTP_UNAVAILABLE';
export const REFUSED = 'COTERIE_E_HTTP_REFUSED';
/** A POST to `ENGINE/streams/new` opens a shared stream, and one to `ENGINE/streams/ID` changes it. */
export const STREAMS = 'streams';
export const NEW_STREAM = 'new';

/** A call sends this in typed JSON, in place of the array of arguments. */
export interface CallEnvelope {
  readonly args: unknown[];
  /** The user for whom a full token calls. */
  readonly auth?: { readonly id: string };
  /** A key that is not printable ASCII. */
  readonly idempotencyKey?: string;
}

export type Topic =
  | { readonly query: string; readonly args: readonly unknown[] }
  | { readonly event: string };

/** `topic` is a {@link Topic} in typed JSON, which may have `auth` as an envelope does. */
export type Addition = readonly [number: number, topic: unknown, isSuspect: boolean];

/** Adds and removes subscriptions of one client on a shared stream. */
export interface StreamChange {
  readonly client: string;
  readonly add: readonly Addition[];
  readonly remove: readonly number[] | 'all';
}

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
