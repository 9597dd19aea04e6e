import { isAscii } from 'node:buffer';
import type { Chunk } from './arena.js';

/** Up to this length, a loop is faster than a call into Node.js. */
const SHORT_RUN_BYTES = 160;
/** Most pages fit into this with their deltas. A larger buffer is dropped after its use. */
const KEPT_BYTES = 64 * 1024;

type Bytes = Pick<Chunk, 'bytes' | 'view'>;

/** Receives runs of whole lines. */
export interface LineSink {
  /** @param slot for a run of a page's text, the word of the chunk that has the offset of its first line */
  add(chunk: Chunk, from: number, to: number, slot?: number): void;
}

/** Collects the sorted lines of which new pages are made, without decoding them. It is reused. */
export class Lines implements LineSink, Bytes {
  bytes!: Buffer;
  view!: DataView;
  /** The offset of each line, and of the end. */
  offsets = [0];

  constructor() {
    this.allocate(KEPT_BYTES);
  }

  clear(): this {
    if (this.bytes.length > KEPT_BYTES) this.allocate(KEPT_BYTES);
    this.offsets = [0];
    return this;
  }

  add({ bytes, view, words }: Chunk, from: number, to: number, slot?: number): void {
    const { offsets } = this;
    const shift = offsets[offsets.length - 1]! - from;
    // The loop copies whole words. A chunk ends with a spare granule, so the last word is within it.
    if (to + shift + 4 > this.bytes.length) this.bytes.copy(this.allocate(2 * (to + shift)));
    if (to - from > SHORT_RUN_BYTES) bytes.copy(this.bytes, from + shift, from, to);
    else for (let at = from; at < to; at += 4) this.view.setInt32(at + shift, view.getInt32(at, true), true);
    if (slot !== undefined) while (words[++slot]! < to) offsets.push(words[slot]! + shift);
    offsets.push(to + shift);
  }

  /** Like {@link offsets}, in UTF-16 units. */
  charOffsets(): readonly number[] {
    const { offsets } = this;
    if (isAscii(this.bytes.subarray(0, offsets.at(-1)))) return offsets;
    let chars = 0;
    return offsets.map((end, line) => (chars += charsIn(this, line === 0 ? 0 : offsets[line - 1]!, end)));
  }

  private allocate(size: number): Buffer {
    const memory = new ArrayBuffer(size);
    this.view = new DataView(memory);
    return (this.bytes = Buffer.from(memory));
  }
}

/** The length of valid UTF-8 in UTF-16 units. */
export function charsIn({ bytes, view }: Bytes, from: number, to: number): number {
  let chars = to - from;
  for (let at = from; at < to; at++) {
    while (at + 4 < to && (view.getInt32(at, true) & 0x80808080) === 0) at += 4;
    const byte = bytes[at]!;
    // Continuation bytes do not count, and a sequence of four bytes is a surrogate pair.
    if (byte >= 0xf0) chars++;
    else if (byte >= 0x80 && byte < 0xc0) chars--;
  }
  return chars;
}
