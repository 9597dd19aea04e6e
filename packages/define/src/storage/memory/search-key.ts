import type { Chunk } from './arena.js';

/* A line in an arena is a key in UTF-8, and then a tab with a value or nothing, up to a newline. */

export const TAB = 9;
export const NEWLINE = 10;
/** Up to this length, a loop is faster than a call into Node.js. */
const SHORT_LINE_BYTES = 32;

/**
 * A key that is compared with many lines. It is reused, so it is valid until the next {@link set} or {@link pointAt}.
 */
export class SearchKey {
  /** In bytes. */
  length = 0;
  private own = bufferOf(256);
  private bytes = this.own.bytes;
  private view = this.own.view;
  private at = 0;

  /** The offset after the key's last byte. */
  get end(): number {
    return this.at + this.length;
  }

  set(key: string): this {
    if (3 * key.length >= this.own.bytes.length) this.own = bufferOf(3 * key.length + 1);
    const { bytes, view } = this.own;
    let length = 0;
    for (
      let code;
      length < key.length && (code = key.charCodeAt(length)) <= 0x7f && code !== TAB && code !== NEWLINE;
    )
      bytes[length++] = code;
    // No stored key has a tab or a newline, and a bound with one must not end there.
    if (length < key.length) length = bytes.write(key.replace(/[\t\n]/g, '\b'));
    bytes[length] = TAB;
    return this.use(bytes, view, 0, length);
  }

  /** Takes the key of this line. */
  pointAt({ bytes, view }: Chunk, at: number): this {
    return this.use(bytes, view, at, keyEnd(bytes, at) - at);
  }

  /** Negative if the key of this line is below this key, as JavaScript would compare them as strings. */
  orderOf({ bytes, view }: Chunk, at: number): number {
    let own = this.at;
    // Keys have long common prefixes.
    for (
      const last = own + this.length - 4;
      own <= last && view.getInt32(at, true) === this.view.getInt32(own, true);
      own += 4
    )
      at += 4;
    for (;;) {
      const x = bytes[at++]!;
      const y = this.bytes[own++]!;
      if (x !== y) return rank(x) - rank(y);
      if (x === TAB || x === NEWLINE) return 0;
    }
  }

  private use(bytes: Buffer, view: DataView, at: number, length: number): this {
    this.bytes = bytes;
    this.view = view;
    this.at = at;
    this.length = length;
    return this;
  }
}

/** The end of a key comes first. In UTF-16, surrogates come before U+E000 to U+FFFF. */
function rank(byte: number): number {
  return byte === TAB || byte === NEWLINE ? -1 : byte === 0xee || byte === 0xef ? byte + 0x100 : byte;
}

function bufferOf(size: number): Pick<Chunk, 'bytes' | 'view'> {
  const memory = new ArrayBuffer(size);
  return { bytes: Buffer.from(memory), view: new DataView(memory) };
}

/** The offset of the tab or the newline behind the key of this line. */
function keyEnd(bytes: Buffer, at: number): number {
  for (let byte; (byte = bytes[at]!) > NEWLINE || byte < TAB;) at++;
  return at;
}

/** The offset of the next newline. */
export function lineEnd(bytes: Buffer, at: number): number {
  for (const end = at + SHORT_LINE_BYTES; at < end; at++) if (bytes[at] === NEWLINE) return at;
  return bytes.indexOf(NEWLINE, at);
}
