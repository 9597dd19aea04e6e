import type { ConfigurationFault } from './config.js';
import { token } from './token.js';

/** The process at the other end of a connection. A field is -1 if the operating system does not report it. */
export interface Peer {
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
}

/**
 * Identifies the process at the other end of a Unix socket. Node.js has no API for this, so a plugin with a native
 * addon provides the service with `scope: daemon`.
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
/** The number of unread bytes at which a peer counts as `behind`. Backpressure then throttles the peer's requests. */
export const BEHIND = 4 * 1024 * 1024;

/**
 * A client connection, which a front-end implements and to which the router writes frames. A frame consists of the
 * little-endian header `{i32 id, pad, i32 size, pad}`, followed by the body.
 */
export interface Connection {
  readonly peer: Peer;
  /** Whether the peer is a plugin of this node. Call hooks do not see its calls. */
  readonly internal?: boolean;
  /**
   * Whether the peer is a diagnostic tool. An administrator's diagnostic tools may use reserved connections when the
   * connection limits have been reached.
   */
  readonly diagnostic?: boolean;
  /**
   * Whether the peer has {@link BEHIND} or more unread bytes. If so, its requests that need no response are throttled.
   */
  readonly behind: boolean;
  /**
   * The number of bytes that the peer has not read yet. If the front-end reports this number, a peer that reads as much
   * traffic as it generates is never throttled.
   */
  readonly unread?: number;
  /**
   * Whether the peer stops reading events while it waits for a response. If so, a throttled request that expects a
   * response receives TRY_AGAIN instead of waiting for its turn.
   */
  readonly blocking?: boolean;
  /**
   * Reserves space for a response or event frame of exactly `size` bytes. The router fills in the frame and immediately
   * calls {@link commit}. The connection buffers frames until the peer reads them.
   *
   * Returns undefined if the connection is closed, or if more than `limit` bytes would be unread. The router then
   * closes the connection.
   * @param limit defaults to {@link EVENT_QUEUE_LIMIT}. If {@link unread} is known, the router passes a higher limit
   * for a peer that is still reading or is in the middle of a call.
   */
  reserve(
    kind: 'response' | 'event',
    size: number,
    limit?: number,
  ): { view: DataView; offset: number } | undefined;
  commit(): void;
  /**
   * Pauses or resumes the peer's requests. The router passes true after it has answered a request with `busy`, and the
   * front-end must then hold that request and all later requests. When the router passes false, the front-end offers
   * the held requests again, and may do so before this call returns.
   */
  pause(paused: boolean): void;
  /**
   * Closes the connection. The router logs the reason, so a front-end needs to log only the connections that it closes
   * on its own initiative.
   */
  close(reason: string): void;
}

/** The part of the executive to which front-ends pass connections and request frames. */
export interface ClientRouter {
  /** Returns whether this node has an engine with this service number. */
  serves(service: number): boolean;
  /**
   * Connects a program to a service. If the router accepts the connection, it returns a handle, which is an unsigned
   * 32-bit integer. Otherwise, it returns a reason and one of these CS_ERR numbers:
   * - NOT_EXIST: there is no such engine.
   * - TRY_AGAIN: the node has not synchronised yet.
   * - ACCESS: the peer is not allowed to connect.
   * - NO_RESOURCES: there are too many connections.
   */
  accept(service: number, connection: Connection): { handle: number } | { error: number; reason: string };
  /**
   * Reports that the peer has been told that its connection was accepted. From then on, the engine may send events to
   * the peer.
   */
  opened(handle: number): void;
  /**
   * Passes one complete request frame to the router. The frame occupies `length` bytes at `offset` in `bytes`, which
   * need to stay valid only during the call. Returns `busy` under backpressure. The front-end must then keep the frame,
   * and offer it again after `pause(false)`.
   */
  request(handle: number, bytes: DataView, offset: number, length: number): 'taken' | 'busy';
  /**
   * Reports a request that is queued behind a request that was answered with `busy`. The peer may read nothing until it
   * receives the response to this request, so the router must not make the earlier requests wait for the peer to read.
   */
  queued(handle: number, bytes: DataView, offset: number): void;
  /** Reports that the peer is no longer `behind`. */
  caughtUp(handle: number): void;
  /** Reports that the connection has ended. */
  closed(handle: number): void;
}
export const ClientRouter = token<ClientRouter>('ClientRouter');

/** The daemon's Unix socket. A plugin's threads and child processes can use it to connect to the daemon as clients. */
export interface LocalSocket {
  readonly path: string;
}
export const LocalSocket = token<LocalSocket>('LocalSocket');

/**
 * A front-end, through which local programs or monitoring systems connect to the daemon (`kind: ipc` in the manifest).
 */
export interface FrontEnd {
  /**
   * Returns the problems that `coteried -t` reports for this front-end, for example in the files that its settings name.
   * A starting daemon does not call this method, so these problems do not keep the node out of its ring.
   */
  check?(): readonly ConfigurationFault[];
  start(): Promise<void>;
  stop(): Promise<void>;
}
