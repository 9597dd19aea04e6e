import { BEHIND, EVENT_QUEUE_LIMIT } from '@coterie/sdk';
import type { ByteStream } from '@coterie/sdk/internal';

const BLOCK = 64 * 1024;

/**
 * The frames that wait for one peer. They are written into the block from which they are sent, once in each turn of
 * the event loop.
 */
export class Output {
  private block = new Uint8Array(0);
  private view = new DataView(this.block.buffer);
  /** Bytes of {@link block} that were passed to the stream, and bytes that are filled. */
  private sent = 0;
  private filled = 0;
  private reserved = 0;
  /** Bytes of each piece that the stream is sending, oldest first. */
  private readonly inFlight: number[] = [];
  private readonly written = () => {
    const wasBehind = this.behind;
    this.waitingBytes -= this.inFlight.shift() ?? 0;
    if (wasBehind && !this.behind) this.caughtUp();
  };
  private readonly place = { view: this.view, offset: 0 };
  private waitingBytes = 0;

  constructor(
    private readonly stream: ByteStream,
    private readonly caughtUp: () => void,
  ) {}

  /** Bytes that the peer's socket has not taken yet. */
  get unread(): number {
    return this.waitingBytes;
  }

  get behind(): boolean {
    return this.waitingBytes >= BEHIND;
  }

  /** Returns room for a frame. Undefined: the peer has left too much unread. */
  reserve(size: number, limit = EVENT_QUEUE_LIMIT): { view: DataView; offset: number } | undefined {
    if (this.waitingBytes + size > limit) return undefined;
    if (this.filled + size > this.block.length) this.renew(size);
    this.reserved = size;
    this.place.view = this.view;
    this.place.offset = this.filled;
    return this.place;
  }

  /** The frame in the reserved room is complete. */
  commit(): void {
    this.filled += this.reserved;
    this.waitingBytes += this.reserved;
    this.reserved = 0;
  }

  flush(): void {
    const bytes = this.filled - this.sent;
    if (bytes === 0) return;
    this.inFlight.push(bytes);
    this.stream.write(this.block.subarray(this.sent, this.filled), this.written);
    this.sent = this.filled;
  }

  /** Takes a new block when this one is full: the stream may still be reading the old one. */
  private renew(size: number): void {
    this.flush();
    this.block = new Uint8Array(Math.max(BLOCK, size));
    this.view = new DataView(this.block.buffer);
    this.sent = 0;
    this.filled = 0;
  }
}
