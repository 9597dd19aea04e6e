import { deserialize, serialize } from 'node:v8';

const HEADER_BYTES = 4;
/** Far above any call, and small enough that a child cannot fill its node's memory. */
export const MAX_FRAME_BYTES = 64 * 1024 * 1024;
/** This many jobs with the largest arguments still fit into a frame. */
const MAX_GATHERED = 32;

/**
 * Serialises values with V8, prefixed with their length.
 * @throws for a value that cannot be copied, or is too large
 */
export function frameOf(...values: unknown[]): Buffer {
  const body = serialize(values);
  if (body.length > MAX_FRAME_BYTES) throw new RangeError(`a value of more than ${MAX_FRAME_BYTES} bytes`);
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(body.length);
  return Buffer.concat([header, body]);
}

/** Writes values in order. */
export class FrameWriter<T> {
  private readonly gathered: T[] = [];

  constructor(private readonly send: (frame: Buffer) => void) {}

  /** @throws like {@link frameOf} */
  write(value: T): void {
    this.flush();
    this.send(frameOf(value));
  }

  /**
   * Writes a value at the end of this tick, in one frame with the others, because a frame costs more than an empty job.
   * The value must be plain data that nobody changes.
   */
  gather(value: T): void {
    if (this.gathered.push(value) === 1) process.nextTick(this.flush);
    else if (this.gathered.length === MAX_GATHERED) this.flush();
  }

  private readonly flush = (): void => {
    if (this.gathered.length > 0) this.send(frameOf(...this.gathered.splice(0)));
  };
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
      yield* deserialize(rest.subarray(HEADER_BYTES, this.needed)) as T[];
      rest = rest.subarray(this.needed);
    }
  }
}
