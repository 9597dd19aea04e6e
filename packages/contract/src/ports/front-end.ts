import { token } from './token.js';

/** The process at the other end of a connection. A field is -1 if the operating system does not report it. */
export interface Peer {
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
}

/**
 * Finds out which process is at the other end of a Unix socket. Node cannot, so a plugin with a native part provides
 * this (`scope: daemon`).
 */
export interface PeerCredentials {
  /** Whether the lookup works on this machine. */
  readonly available: boolean;
  /**
   * Returns the peer of a socket, or undefined if the operating system does not report it.
   * @param descriptor the file descriptor of a connected socket of this process
   */
  of(descriptor: number): Peer | undefined;
}
export const PeerCredentials = token<PeerCredentials>('PeerCredentials');

/** The maximum number of bytes that a connection queues for a peer that does not read them. */
export const EVENT_QUEUE_LIMIT = 64 * 1024 * 1024;
/** The number of unread bytes at which a peer is `behind`, and backpressure throttles its requests. */
export const BEHIND = 4 * 1024 * 1024;

/**
 * A connection as the router sees it, which writes frames to it: {i32 id, pad, i32 size, pad} + body, little-endian.
 */
export interface Connection {
  readonly peer: Peer;
  /** Whether the peer is a plugin of this node. Call hooks do not see its calls. */
  readonly internal?: boolean;
  /** Whether the peer is a diagnostic tool, for which an administrator has connections beyond the limits. */
  readonly diagnostic?: boolean;
  /** Whether the peer has {@link BEHIND} or more unread bytes. Requests that need no answer are then throttled. */
  readonly behind: boolean;
  /**
   * Bytes that the peer has not read yet. If this is known, a peer that reads as much as it adds to the traffic never
   * waits.
   */
  readonly unread?: number;
  /**
   * Whether the peer reads no events while it waits for a response. A paced request that has a response then gets
   * TRY_AGAIN instead of waiting for its turn.
   */
  readonly blocking?: boolean;
  /**
   * Returns room for a response or event frame of exactly `size` bytes. The router fills it in and calls {@link commit}
   * at once. The frames wait in the connection until the peer reads them. Returns undefined if the connection is
   * closed, or would have more than `limit` bytes unread; the router then closes it.
   * @param limit default: {@link EVENT_QUEUE_LIMIT}. The router allows more to a peer that still reads or is in a call,
   * if {@link unread} is known.
   */
  reserve(
    kind: 'response' | 'event',
    size: number,
    limit?: number,
  ): { view: DataView; offset: number } | undefined;
  commit(): void;
  /**
   * Called with true after the router has answered `busy`: the front-end keeps that request and those that follow.
   * Called with false to resume: the front-end offers them again, perhaps before this call returns.
   */
  pause(paused: boolean): void;
  /**
   * Closes the connection. The router logs the reason: a front-end logs only the connections that it closes by itself.
   */
  close(reason: string): void;
}

/** Front-ends pass connections and request frames to this part of the executive. */
export interface ClientRouter {
  /** Whether an engine has this service number. */
  serves(service: number): boolean;
  /**
   * Connects a program to a service. If the router accepts the connection, it returns a handle (u32). If not, it
   * returns the CS_ERR number and the reason: NOT_EXIST (there is no such engine), TRY_AGAIN (the node has not
   * synchronised yet), ACCESS, NO_RESOURCES (too many connections).
   */
  accept(service: number, connection: Connection): { handle: number } | { error: number; reason: string };
  /** Reports that the peer knows that it was accepted. From now on the engine may send it events. */
  opened(handle: number): void;
  /**
   * Passes on one whole request frame: `length` bytes at `offset` of `bytes`, which are valid during the call only.
   * Returns `busy` under backpressure: the front-end keeps the frame and offers it again after `pause(false)`.
   */
  request(handle: number, bytes: DataView, offset: number, length: number): 'taken' | 'busy';
  /**
   * Reports a request that waits behind one that was `busy`. Its peer may read nothing until it has the answer: so
   * the requests ahead of it must not wait for the peer to read.
   */
  queued(handle: number, bytes: DataView, offset: number): void;
  /** Reports that the peer is no longer `behind`. */
  caughtUp(handle: number): void;
  /** Reports that the connection has ended. */
  closed(handle: number): void;
}
export const ClientRouter = token<ClientRouter>('ClientRouter');

/** The Unix socket of a daemon, for a thread or a process of a plugin that is its client. */
export interface LocalSocket {
  readonly path: string;
}
export const LocalSocket = token<LocalSocket>('LocalSocket');

/** A way into the daemon for local programs or for monitoring (`kind: ipc`). */
export interface FrontEnd {
  start(): Promise<void>;
  stop(): Promise<void>;
}
