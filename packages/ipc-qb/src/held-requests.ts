/** The size in bytes of a chunk, unless one request needs more. */
const CHUNK = 256 * 1024;
/** The size in bytes of the length in front of each request. */
const HEAD = 8;
/**
 * The maximum number of chunks that stay allocated when nothing waits in them: enough for what a client sends before
 * flow control stops it.
 */
const SPARE = 16;

/** Memory for requests, `filled` from its start. Those before `read` have been taken. */
interface Chunk {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  filled: number;
  read: number;
}

/** Chunks without requests, for all connections. New memory for each request would keep the garbage collector busy. */
const spare: Chunk[] = [];

/** The requests of one connection that wait, the oldest first. */
export class HeldRequests {
  /** The number of bytes of all requests. */
  bytes = 0;
  private readonly chunks: Chunk[] = [];

  get empty(): boolean {
    return this.chunks.length === 0;
  }

  /** The place of the oldest request. */
  get first(): { readonly view: DataView; readonly offset: number; readonly length: number } {
    const { view, read } = this.chunks[0]!;
    return { view, offset: read + HEAD, length: view.getUint32(read) };
  }

  /** Adds a copy of a request. */
  add(view: DataView, offset: number, length: number): void {
    let chunk = this.chunks.at(-1);
    if (chunk === undefined || chunk.filled + HEAD + length > chunk.bytes.length) {
      chunk = take(HEAD + length);
      this.chunks.push(chunk);
    }
    chunk.view.setUint32(chunk.filled, length);
    chunk.bytes.set(new Uint8Array(view.buffer, view.byteOffset + offset, length), chunk.filled + HEAD);
    chunk.filled += roundUp(HEAD + length);
    this.bytes += length;
  }

  /** Removes the oldest request. */
  remove(): void {
    const chunk = this.chunks[0]!;
    const length = chunk.view.getUint32(chunk.read);
    chunk.read += roundUp(HEAD + length);
    this.bytes -= length;
    if (chunk.read === chunk.filled) give(this.chunks.shift()!);
  }

  clear(): void {
    for (const chunk of this.chunks.splice(0)) give(chunk);
    this.bytes = 0;
  }
}

/** Requests begin at multiples of 8, as in the addon. */
function roundUp(length: number): number {
  return (length + 7) & ~7;
}

function take(length: number): Chunk {
  const place = spare.findIndex(({ bytes }) => bytes.length >= length);
  if (place !== -1) return spare.splice(place, 1)[0]!;
  const bytes = new Uint8Array(Math.max(length, CHUNK));
  return { bytes, view: new DataView(bytes.buffer), filled: 0, read: 0 };
}

function give(chunk: Chunk): void {
  chunk.filled = chunk.read = 0;
  if (spare.length < SPARE) spare.push(chunk);
}
