import { Socket } from 'node:net';
import type { Codec } from '../codec/codec.js';
import { CoterieError } from '../diagnostics/coterie-error.js';
import { BlockPool } from './block-pool.js';
import { ID_AT, KIND_AT, REQUEST_HEADER, SIZE_AT } from './frames.js';
import { type RequestNames, requestName } from './request-name.js';
import type { StreamSocket } from './stream-socket.js';
import { WriteBuffer } from './write-buffer.js';

/** If the daemon has yet to read more bytes than these, senders are asked to wait. */
const HIGH_WATER_BYTES = 1024 * 1024;
/** If it has yet to read more than these, further requests are refused. */
const MAX_QUEUED_BYTES = 64 * 1024 * 1024;
/** After this many milliseconds with unread requests, the daemon is probably holding them back. */
const STUCK_TIMEOUT_MS = 100;

const pool = new BlockPool();
/** A stream that is no socket may pass a chunk on as it is, so its blocks are never used again. */
const noReuse = { take: (size: number) => pool.take(size), give: () => undefined };

/** The frame of request `id`: header, `value`, then `tail`. It has its ArrayBuffer to itself. */
export function encodeFrame<T>(
  id: number,
  codec: Codec<T>,
  value: T,
  tail: Uint8Array | undefined,
): Uint8Array {
  const frame = Buffer.allocUnsafeSlow(frameSize(codec, value, tail));
  writeFrame(frame, new DataView(frame.buffer), 0, frame.length, id, codec, value, tail);
  return frame;
}

function frameSize<T>(codec: Codec<T>, value: T, tail: Uint8Array | undefined): number {
  return REQUEST_HEADER + codec.size(value) + (tail === undefined ? 0 : tail.length);
}

function writeFrame<T>(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  size: number,
  id: number,
  codec: Codec<T>,
  value: T,
  tail: Uint8Array | undefined,
): void {
  view.setInt32(at + ID_AT, id, true);
  view.setInt32(at + KIND_AT, 0, true);
  view.setInt32(at + SIZE_AT, size, true);
  view.setInt32(at + SIZE_AT + 4, 0, true);
  const end = codec.encode(value, view, at + REQUEST_HEADER);
  if (tail !== undefined) bytes.set(tail, end);
}

/**
 * The buffer of outgoing requests. They are encoded back to back into blocks of memory, and those sent in the same turn
 * of the event loop go out in one write.
 */
export class Outbox {
  private readonly buffer: WriteBuffer;
  private flushing = false;
  /** Whether senders have been blocked for a long time. */
  stuck = false;
  private drain: Promise<void> | undefined;
  private settleDrain: ((reason?: Error) => void) | undefined;
  private stuckTimer: NodeJS.Timeout | undefined;
  /** The socket has no drain event for small writes that it takes at once, so each write has its own callback. */
  private readonly written = (error?: Error | null) => {
    if (error || this.socket.writableLength > 0) return;
    this.settle();
  };

  /**
   * @param largest the maximum frame size in bytes, including the header
   * @param names the names of the requests, for error messages
   * @param stuckChanged called when {@link stuck} has changed
   */
  constructor(
    private readonly socket: StreamSocket,
    private readonly largest: number,
    private readonly names: RequestNames | undefined,
    private readonly stuckChanged: () => void,
  ) {
    this.buffer = new WriteBuffer(socket, socket instanceof Socket ? pool : noReuse, this.written);
  }

  get backedUp(): boolean {
    return this.waiting > HIGH_WATER_BYTES;
  }

  /** @throws CoterieError COTERIE_E_CLIENT_TOO_BIG, COTERIE_E_CLIENT_OVERFLOW */
  append<T>(id: number, codec: Codec<T>, value: T, tail: Uint8Array | undefined): void {
    const size = frameSize(codec, value, tail);
    this.check(id, size);
    const { buffer } = this;
    buffer.makeRoom(size);
    writeFrame(buffer.block.bytes, buffer.block.view, buffer.filled, size, id, codec, value, tail);
    buffer.commit(size);
    this.flushSoon();
  }

  /** Appends a frame of {@link encodeFrame} that has passed {@link check}. */
  appendFrame(frame: Uint8Array): void {
    const { buffer } = this;
    buffer.makeRoom(frame.length);
    buffer.block.bytes.set(frame, buffer.filled);
    buffer.commit(frame.length);
    this.flushSoon();
  }

  check(id: number, size: number): void {
    if (size > this.largest) {
      throw new CoterieError(
        'COTERIE_E_CLIENT_TOO_BIG',
        `${requestName(id, this.names)} takes ${size} bytes; the daemon accepts ${this.largest}`,
      );
    }
    if (this.waiting > MAX_QUEUED_BYTES) {
      throw new CoterieError(
        'COTERIE_E_CLIENT_OVERFLOW',
        `${requestName(id, this.names)}: ${this.waiting} bytes sent before wait for the daemon to read them`,
      );
    }
  }

  /**
   * Resolves when the daemon's socket has taken everything that was sent so far. Rejects if the connection ends
   * before.
   */
  drained(): Promise<void> {
    this.flush();
    if (this.socket.writableLength === 0) return Promise.resolve();
    if (this.drain === undefined) {
      this.drain = new Promise((resolve, reject) => {
        this.settleDrain = (reason) => (reason === undefined ? resolve() : reject(reason));
      });
      // The rejection is marked as handled, because it may be that no sender waits for the promise.
      this.drain.catch(() => {});
      this.stuckTimer = setTimeout(() => this.setStuck(true), STUCK_TIMEOUT_MS);
    }
    return this.drain;
  }

  flush(): void {
    this.buffer.flush();
  }

  end(reason: CoterieError): void {
    this.settle(reason);
  }

  private settle(reason?: Error): void {
    this.settleDrain?.(reason);
    this.drain = this.settleDrain = undefined;
    clearTimeout(this.stuckTimer);
    if (this.stuck) this.setStuck(false);
  }

  private setStuck(stuck: boolean): void {
    this.stuck = stuck;
    this.stuckChanged();
  }

  private get waiting(): number {
    return this.socket.writableLength + this.buffer.unflushed;
  }

  private flushSoon(): void {
    if (this.flushing) return;
    this.flushing = true;
    process.nextTick(() => {
      this.flushing = false;
      this.flush();
    });
  }
}
