import { BEHIND, EVENT_QUEUE_LIMIT } from '@coterie/contract';
import { type BlockPool, type ByteStream, WriteBuffer } from '@coterie/contract/internal';

/** The output buffer of one peer. Frames are encoded in place, and flushed once per turn of the event loop. */
export class Output {
  private readonly buffer: WriteBuffer;
  private readonly place: { view: DataView; offset: number };
  private reserved = 0;
  private wasBehind = false;

  constructor(stream: ByteStream, pool: BlockPool, caughtUp: () => void) {
    this.buffer = new WriteBuffer(stream, pool, () => {
      if (!this.wasBehind || this.behind) return;
      this.wasBehind = false;
      caughtUp();
    });
    this.place = { view: this.buffer.block.view, offset: 0 };
  }

  /** Bytes that the peer's socket has not taken yet. */
  get unread(): number {
    return this.buffer.waiting;
  }

  get behind(): boolean {
    return this.unread >= BEHIND;
  }

  /** Reserves uninitialised room for a frame. Returns undefined if the peer has left too much unread. */
  reserve(size: number, limit = EVENT_QUEUE_LIMIT): { view: DataView; offset: number } | undefined {
    const { buffer, place } = this;
    if (this.unread + size > limit) return undefined;
    buffer.makeRoom(size);
    this.reserved = size;
    place.view = buffer.block.view;
    place.offset = buffer.filled;
    return place;
  }

  /** Commits the frame in the reserved room. */
  commit(): void {
    this.buffer.commit(this.reserved);
    this.reserved = 0;
    this.wasBehind = this.behind;
  }

  flush(): void {
    this.buffer.flush();
  }
}
