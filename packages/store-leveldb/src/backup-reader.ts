import { createHash } from 'node:crypto';
import type { Infer } from '@coterie/sdk';
import { FRAME_SIZE, Frame, HASH, Kind, MAGIC } from './backup-format.js';
import { decode } from './format.js';

const SKIP_BYTES = 1024 * 1024;

/** Reads a backup from a stream. Its methods throw a RangeError that says what is wrong with the backup. */
export class BackupReader {
  private readonly hash = createHash(HASH);
  private readonly chunks: AsyncIterator<Buffer>;
  private unread: Buffer = Buffer.alloc(0);

  /** @param stream must not reuse the memory of its chunks */
  constructor(stream: AsyncIterable<Buffer>) {
    this.chunks = stream[Symbol.asyncIterator]();
  }

  /**
   * Yields the header of each frame, whose key and value the caller then has to take or skip. After the last frame, it
   * verifies the checksum.
   */
  async *frames(): AsyncGenerator<Infer<typeof Frame>, void> {
    try {
      const start = await this.takeUpTo(MAGIC.length);
      if (!start.equals(MAGIC.subarray(0, start.length)))
        throw new RangeError('it does not begin as a backup');
      for (;;) {
        const frame = decode(Frame, await this.take(FRAME_SIZE))!;
        if (frame.kind === Kind.end) break;
        if (frame.kind > Kind.record || frame.keySize % 2 !== 0) throw new RangeError('it is damaged');
        yield frame;
      }
      const digest = this.hash.copy().digest();
      // Asking for one more byte detects anything that follows the checksum.
      if (!digest.equals(await this.takeUpTo(digest.length + 1)))
        throw new RangeError('its checksum is wrong');
    } finally {
      await this.chunks.return?.();
    }
  }

  async take(size: number): Promise<Buffer> {
    const bytes = await this.takeUpTo(size);
    if (bytes.length < size) throw new RangeError('it is cut short or damaged');
    return bytes;
  }

  async skip(size: number): Promise<void> {
    for (; size > 0; size -= SKIP_BYTES) await this.take(Math.min(size, SKIP_BYTES));
  }

  private async takeUpTo(size: number): Promise<Buffer> {
    const parts = [this.unread];
    for (let length = this.unread.length; length < size;) {
      const { done, value } = await this.chunks.next();
      if (done) break;
      parts.push(value);
      length += value.length;
    }
    const available = parts.length > 1 ? Buffer.concat(parts) : this.unread;
    const bytes = available.subarray(0, size);
    this.unread = available.subarray(size);
    this.hash.update(bytes);
    return bytes;
  }
}
