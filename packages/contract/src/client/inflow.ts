import type { OnReadOpts } from 'node:net';
import type { StreamSocket } from './stream-socket.js';

/**
 * Bytes of a read. Only a peer that fills the small buffer gets a large one, which takes all that its socket can hold.
 */
const SMALL_READ_BYTES = 16 * 1024;
const LARGE_READ_BYTES = 256 * 1024;

/** The reading side of a stream. */
export interface Inflow {
  readonly socket: StreamSocket;
  /** If true, a chunk's memory is overwritten after `data` has returned, as soon as the stream is flowing. */
  readonly lends: boolean;
  /** Called with each chunk. */
  data: (chunk: Uint8Array) => void;
  /**
   * Pass false to pause the calls of `data`, or true to resume them. The calls resume only after this method has
   * returned.
   */
  flow(on: boolean): void;
}

/** Reads any stream. */
export function streamInflow(socket: StreamSocket): Inflow {
  const inflow: Inflow = {
    socket,
    lends: false,
    data: () => undefined,
    flow: (on) => void (on ? socket.resume() : socket.pause()),
  };
  socket.on('data', (chunk: Buffer) => inflow.data(chunk));
  return inflow;
}

/** Reads a socket into the same memory each time. Otherwise Node.js allocates a buffer for each read. */
export class SocketInflow implements Inflow {
  readonly socket: StreamSocket;
  readonly lends = true;
  data: (chunk: Uint8Array) => void = () => undefined;

  private flowing = true;
  private room: Uint8Array = Buffer.allocUnsafeSlow(SMALL_READ_BYTES);
  /** Has the chunk that the reader may still need. */
  private spare: Uint8Array | undefined;
  /** Without flow, the socket still reads until a chunk arrives, and so notices if the peer closes it. */
  private held: Uint8Array | undefined;

  constructor(open: (onread: OnReadOpts) => StreamSocket) {
    this.socket = open({ buffer: () => this.room, callback: (length) => this.arrived(length) });
  }

  flow(on: boolean): void {
    if (on && !this.flowing && this.held !== undefined) process.nextTick(this.release);
    this.flowing = on;
  }

  /** Returns false if the socket must stop reading. */
  private arrived(length: number): boolean {
    const { room } = this;
    if (this.flowing) this.data(room.subarray(0, length));
    else this.held = room.subarray(0, length);
    if (length === SMALL_READ_BYTES && room.length === SMALL_READ_BYTES)
      this.room = Buffer.allocUnsafeSlow(LARGE_READ_BYTES);
    else if (!this.flowing) {
      this.room = this.spare ?? Buffer.allocUnsafeSlow(SMALL_READ_BYTES);
      this.spare = room;
    }
    return this.held === undefined;
  }

  private readonly release = (): void => {
    const { held } = this;
    if (held === undefined || !this.flowing || this.socket.destroyed) return;
    this.held = undefined;
    this.socket.resume();
    this.data(held);
  };
}
