import type { Codec } from '../codec/codec.js';
import type { CsError } from '../diagnostics/cs-error.js';
import { token } from './token.js';

/**
 * One connection of a local program to one engine.
 * @typeParam State the type of `state`. Include `undefined` unless `onConnect` sets it.
 */
export interface Client<State = unknown> {
  /** An unsigned 32-bit integer that identifies the connection within this daemon. It is never reused. */
  readonly id: number;
  /** The id of the client's process, or -1 if the operating system does not report it. */
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  /** Whether the client's user may send only `readOnly` requests. Only a test's fake may omit it. */
  readonly readOnly?: boolean;
  /** Whether the client has 4 MiB or more of unread data. An engine may refuse requests that would add to it. */
  readonly behind: boolean;
  /** The engine's own state for this connection. */
  state: State;
  /**
   * Responds to the current request or to an earlier one. The response consists of the header `{id, size, error}`,
   * followed by `value` and `tail` if they are given.
   */
  respond(id: number, error: CsError): void;
  respond<T>(id: number, error: CsError, codec: Codec<T>, value: T, tail?: Uint8Array): void;
  /**
   * Sends an event to the client. Up to 64 MiB of events are queued for a slow client, or less if many clients are
   * slow. If that limit is exceeded, the executive disconnects the client and logs the reason, and this method returns
   * false.
   */
  dispatch<T>(id: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean;
  /** Disconnects the client and logs `reason`. The executive then calls the engine's `onDisconnect`. */
  close(reason: string): void;
}

/** The connected clients of this engine on this node. */
export interface Clients<State = unknown> extends Iterable<Client<State>> {
  readonly size: number;
  /** Sends an event to every client. */
  dispatch<T>(id: number, codec: Codec<T>, value: T, tail?: Uint8Array): void;
}
export const Clients = token<Clients>('Clients');
