import type { Codec } from '../codec/codec.js';
import type { CsError } from '../diagnostics/cs-error.js';
import { token } from './token.js';

/**
 * One connection of a local program to one engine.
 * @typeParam State the type of `state`. Include `undefined` unless `onConnect` sets it.
 */
export interface Client<State = unknown> {
  /** A u32 that is unique among this daemon's connections, and never reused. */
  readonly id: number;
  /** The id of the client's process, or -1 if the operating system does not report it. */
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  /** Whether the client's user may send only `readOnly` requests. Absent in earlier releases. */
  readonly readOnly?: boolean;
  /** Whether the client has 4 MiB or more of unread data. An engine may refuse requests that would add to it. */
  readonly behind: boolean;
  /** The engine keeps its state for this connection here. */
  state: State;
  /**
   * Answers the request that is being handled, or an earlier one: header {id, size, error}, then value, then tail.
   */
  respond(id: number, error: CsError): void;
  respond<T>(id: number, error: CsError, codec: Codec<T>, value: T, tail?: Uint8Array): void;
  /**
   * Sends an event. Up to 64 MiB of events are queued for a slow client, and less if many are slow. Beyond that the
   * executive disconnects the client, logs why, and returns false.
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
