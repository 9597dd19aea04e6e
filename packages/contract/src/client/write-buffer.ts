import { type Block, type BlockPool, blockOf } from './block-pool.js';
import { Fifo } from '../portable/fifo.js';

/** A full block costs a system call and wakes the peer. So it has room for this many frames, within this many bytes. */
const BATCH_FRAMES = 8;
const BATCH_BYTES = 512 * 1024;

const NO_BLOCK = blockOf(0);

type Written = (error?: Error | null) => void;

/** Collects frames in the blocks from which a stream sends them. */
export class WriteBuffer {
  /** The next frame belongs at {@link filled} of this block. */
  block: Block = NO_BLOCK;
  filled = 0;
  /** Bytes that the stream has not sent yet. */
  waiting = 0;

  private flushed = 0;
  /** The writes in progress, oldest first. The last one from a full block frees that block. */
  private readonly writes = new Fifo<{ readonly bytes: number; frees: Block | undefined }>();
  private lastWrite: { frees: Block | undefined } | undefined;
  private readonly done: Written = (error) => {
    const write = this.writes.shift()!;
    if (write === this.lastWrite) this.lastWrite = undefined;
    if (write.frees !== undefined && !error) this.pool.give(write.frees);
    this.waiting -= write.bytes;
    this.written(error);
  };

  /**
   * @param stream must not read the bytes of a write after its callback
   * @param written called after each write
   */
  constructor(
    private readonly stream: { write(bytes: Uint8Array, written: Written): unknown },
    private readonly pool: Pick<BlockPool, 'take' | 'give'>,
    private readonly written: Written,
  ) {}

  /** Bytes that the stream has not got yet. */
  get unflushed(): number {
    return this.filled - this.flushed;
  }

  /** Makes room for a frame. */
  makeRoom(size: number): void {
    if (this.block.bytes.length - this.filled >= size) return;
    this.flush();
    if (this.lastWrite !== undefined) this.lastWrite.frees = this.block;
    else if (this.block !== NO_BLOCK) this.pool.give(this.block);
    this.lastWrite = undefined;
    this.block = this.pool.take(Math.max(size, Math.min(BATCH_FRAMES * size, BATCH_BYTES)));
    this.flushed = this.filled = 0;
  }

  /** The frame at {@link filled} is complete. */
  commit(size: number): void {
    this.filled += size;
    this.waiting += size;
  }

  flush(): void {
    if (this.unflushed === 0) return;
    const bytes = this.block.bytes.subarray(this.flushed, this.filled);
    this.flushed = this.filled;
    const write = { bytes: bytes.length, frees: undefined };
    this.writes.push((this.lastWrite = write));
    this.stream.write(bytes, this.done);
  }
}
