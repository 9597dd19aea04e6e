import { deserialize, serialize } from 'node:v8';

const HEADER_BYTES = 4;
/** Far above any call, and small enough that a child cannot fill its node's memory. */
export const MAX_FRAME_BYTES = 64 * 1024 * 1024;

/**
 * Serialises a value with V8, prefixed with its length.
 * @throws for a value that cannot be copied, or is too large
 */
export function frameOf(value: unknown): Buffer {
  const body = serialize(value);
  if (body.length > MAX_FRAME_BYTES) throw new RangeError(`a value of more than ${MAX_FRAME_BYTES} bytes`);
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(body.length);
  return Buffer.concat([header, body]);
}

/** Cuts a stream into the values of its frames. */
export class FrameParser<T> {
  private chunks: Buffer[] = [];
  private bytes = 0;
  private needed = HEADER_BYTES;

  /** @throws for bytes that are no frames */
  *take(chunk: Buffer): Generator<T, void> {
    this.chunks.push(chunk);
    if ((this.bytes += chunk.length) < this.needed) return;
    let rest = Buffer.concat(this.chunks);
    for (;;) {
      this.chunks = [rest];
      this.bytes = rest.length;
      this.needed = HEADER_BYTES + (rest.length < HEADER_BYTES ? 0 : rest.readUInt32LE());
      if (this.needed > HEADER_BYTES + MAX_FRAME_BYTES) throw new RangeError('a frame is too large');
      if (rest.length < this.needed) return;
      yield deserialize(rest.subarray(HEADER_BYTES, this.needed)) as T;
      rest = rest.subarray(this.needed);
    }
  }
}
