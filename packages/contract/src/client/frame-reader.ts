import { type Block, type BlockPool, blockOf } from './block-pool.js';
import { REQUEST_HEADER, SIZE_AT } from './frames.js';

/** Bytes of the largest copy that several frames share: a frame that is kept keeps all of it in memory. */
const MAX_SHARED_BYTES = 64 * 1024;

/**
 * Splits a byte stream into frames. A frame that lies within one chunk is read in place, and a frame that spans several
 * chunks is copied once. Unless you pass a pool, the reader never overwrites memory that it has returned.
 *
 * @example
 * reader.push(chunk);
 * while (reader.next()) use(reader.view, reader.offset, reader.length);
 * if (reader.fault !== undefined) ...
 */
export class FrameReader {
  /**
   * The memory that contains the frame that {@link next} has found. The frame starts at `offset` and is `length` bytes
   * long.
   */
  view: DataView = new DataView(new ArrayBuffer(0));
  offset = 0;
  length = 0;
  /** Why no further frame can be read. Undefined if the stream is intact. */
  fault: string | undefined;

  private chunk: Uint8Array = new Uint8Array(0);
  private chunkView: DataView = this.view;
  private at = 0;
  /** The beginning of a header that is not complete yet. */
  private readonly header = new Uint8Array(REQUEST_HEADER);
  private headerBytes = 0;
  /** A frame that spans several chunks. */
  private spanning: Block | undefined;
  private spanningSize = 0;
  private spanned = 0;
  /** The block of the pool that has the current frame. */
  private taken: Block | undefined;
  /** A copy of some frames of a lent chunk, and their positions in the chunk. */
  private copy: DataView = this.view;
  private copiedFrom = 0;
  private copiedTo = 0;
  private lent = false;

  /**
   * @param smallest the minimum frame size in bytes, including the header
   * @param largest the maximum frame size
   * @param pool supplies the memory for frames that span chunks; such a frame is valid only until the next call of
   * {@link next}
   */
  constructor(
    public smallest: number,
    public largest: number,
    private readonly pool?: BlockPool,
  ) {}

  /**
   * Adds the next chunk of the stream. Call this method only after {@link next} has returned false.
   * @param lent true if the caller will overwrite the chunk later. The reader then returns copies of the chunk's
   * frames.
   */
  push(chunk: Uint8Array, lent = false): void {
    this.lent = lent;
    this.copiedTo = 0;
    this.chunk = chunk;
    this.chunkView = new DataView(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    this.at = 0;
  }

  /**
   * Advances to the next complete frame. Returns false if no complete frame is available yet, or if {@link fault} is
   * set.
   */
  next(): boolean {
    if (this.fault !== undefined) return false;
    if (this.taken !== undefined) this.pool?.give(this.taken);
    this.taken = undefined;
    if (this.spanning === undefined && this.headerBytes > 0 && !this.completeHeader()) return false;
    if (this.spanning !== undefined) return this.completeSpanning(this.spanning);

    const left = this.chunk.length - this.at;
    if (left === 0) return false;
    if (left < REQUEST_HEADER) {
      this.header.set(this.chunk.subarray(this.at));
      this.headerBytes = left;
      this.at = this.chunk.length;
      return false;
    }
    const size = this.chunkView.getInt32(this.at + SIZE_AT, true);
    if (!this.sizeFits(size)) return false;
    if (left < size) return this.completeSpanning(this.beginSpanning(size));
    if (this.lent && this.at >= this.copiedTo) this.copyFrames(size);
    this.view = this.lent ? this.copy : this.chunkView;
    this.offset = this.lent ? this.at - this.copiedFrom : this.at;
    this.length = size;
    this.at += size;
    return true;
  }

  /** Completes the header from the chunk. When it is complete, makes room for its frame. */
  private completeHeader(): boolean {
    this.headerBytes += this.take(this.header, this.headerBytes, REQUEST_HEADER);
    if (this.headerBytes < REQUEST_HEADER) return false;
    const size = new DataView(this.header.buffer).getInt32(SIZE_AT, true);
    if (!this.sizeFits(size)) return false;
    this.beginSpanning(size).bytes.set(this.header);
    this.spanned = REQUEST_HEADER;
    this.headerBytes = 0;
    return true;
  }

  private beginSpanning(size: number): Block {
    this.spanningSize = size;
    this.spanned = 0;
    return (this.spanning = this.pool?.take(size) ?? blockOf(size));
  }

  private completeSpanning(block: Block): boolean {
    this.spanned += this.take(block.bytes, this.spanned, this.spanningSize);
    if (this.spanned < this.spanningSize) return false;
    this.view = block.view;
    this.offset = 0;
    this.length = this.spanningSize;
    this.taken = block;
    this.spanning = undefined;
    return true;
  }

  /** Copies the next frame, which has `first` bytes, and whole ones that follow it. */
  private copyFrames(first: number): void {
    const limit = Math.min(this.chunk.length, this.at + MAX_SHARED_BYTES);
    let end = this.at + first;
    while (limit - end >= REQUEST_HEADER) {
      const size = this.chunkView.getInt32(end + SIZE_AT, true);
      if (size <= 0 || size > limit - end) break;
      end += size;
    }
    const { bytes, view } = blockOf(end - this.at);
    bytes.set(this.chunk.subarray(this.at, end));
    this.copy = view;
    this.copiedFrom = this.at;
    this.copiedTo = end;
  }

  /** Copies bytes from the chunk into `into`, between the positions `from` and `to`. Returns their number. */
  private take(into: Uint8Array, from: number, to: number): number {
    const n = Math.min(to - from, this.chunk.length - this.at);
    into.set(this.chunk.subarray(this.at, this.at + n), from);
    this.at += n;
    return n;
  }

  private sizeFits(size: number): boolean {
    if (size >= this.smallest && size <= this.largest) return true;
    this.fault = `a frame of ${size} bytes: ${this.smallest} to ${this.largest} are allowed`;
    return false;
  }
}
