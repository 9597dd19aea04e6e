import { EntryKind } from './entry.js';
import type { Pair } from './keyspace.js';

const KIND = String.fromCharCode(EntryKind.page);
const WIDE = /[^\0-\xff]/;
const scratch = Buffer.allocUnsafeSlow(16_384);

/** True: V8 needs two bytes for each character of this text. */
export function isWide(text: string): boolean {
  return WIDE.test(text);
}

/** A range of keys: an immutable text with a sorted line for each, and the writes since that text was made. */
export class Page {
  /** The text has all writes up to this log sequence number. */
  readonly lsn: number;
  /** Later writes. Null: the key is deleted. */
  delta: Map<string, string | null> | undefined;
  /** Characters of the text that the delta is known to have made obsolete. */
  garbage = 0;
  /** True: the text is a two-byte string, or will be with the delta. */
  isWide: boolean;
  /** The offset of the first line. */
  readonly start: number;

  /** @param low the least key of its range */
  private constructor(
    readonly low: string,
    public text: string,
  ) {
    this.lsn = parseInt(text.slice(1, 18), 10);
    this.isWide = isWide(text);
    this.start = text.indexOf('\n') + 1;
  }

  static of(low: string, lsn: number, lines: string, mayHaveWideSource = false): Page {
    // `join` copies. A concatenation would keep alive the larger string of which `lines` is a slice.
    const text = [`${KIND}${lsn} ${low}`, lines].join('\n');
    return new Page(low, mayHaveWideSource ? narrowed(text) : text);
  }

  static lowOf(text: string): string {
    return text.slice(text.indexOf(' ') + 1, text.indexOf('\n'));
  }

  static parse(text: string): Page {
    return new Page(detached(Page.lowOf(text)), text);
  }

  /** Other pages have replaced it. The log may refer to it for a while, but must not keep its memory. */
  release(): void {
    this.text = '';
    this.delta = undefined;
  }

  get(key: string): string | undefined {
    const written = this.delta?.get(key);
    return written === undefined ? this.stored(key) : (written ?? undefined);
  }

  /** The value in the text. */
  stored(key: string): string | undefined {
    const { text } = this;
    const at = this.lowerBound(key, this.start);
    return this.compare(at, key) === 0 ? text.slice(at + key.length + 1, text.indexOf('\n', at)) : undefined;
  }

  seek(from: string, to: string, reverse: boolean): Pair | undefined {
    let best = this.seekStored(from, to, reverse);
    this.delta?.forEach((value, key) => {
      if (value === null || key < from || key >= to) return;
      if (best === undefined || key > best[0] === reverse) best = [key, value];
    });
    return best;
  }

  /** The lines of the text with the delta applied. */
  merged(): string {
    const { text, delta } = this;
    let lines = '';
    let from = this.start;
    for (const key of [...(delta?.keys() ?? [])].sort()) {
      const at = this.lowerBound(key, from);
      const value = delta!.get(key);
      lines += text.slice(from, at);
      if (value !== null) lines += `${key}\t${value}\n`;
      from = this.compare(at, key) === 0 ? text.indexOf('\n', at) + 1 : at;
    }
    return lines + text.slice(from);
  }

  private seekStored(from: string, to: string, reverse: boolean): Pair | undefined {
    const { text, start } = this;
    for (let at = this.lowerBound(reverse ? to : from, start); reverse ? at > start : at < text.length;) {
      if (reverse) at = text.lastIndexOf('\n', at - 2) + 1;
      const tab = text.indexOf('\t', at);
      const key = text.slice(at, tab);
      if (reverse ? key < from : key >= to) break;
      const end = text.indexOf('\n', tab);
      if (this.delta?.has(key) !== true) return [key, text.slice(tab + 1, end)];
      if (!reverse) at = end + 1;
    }
    return undefined;
  }

  /** The offset of the first line from `low` on whose key is not below `key`. */
  private lowerBound(key: string, low: number): number {
    const { text } = this;
    for (let high = text.length; low < high;) {
      const next = text.indexOf('\n', (low + high) >>> 1) + 1;
      const at = next < high ? next : low;
      if (this.compare(at, key) < 0) low = text.indexOf('\n', at) + 1;
      else high = at;
    }
    return low;
  }

  /** Compares the key of the line at this offset with `key`. */
  private compare(at: number, key: string): number {
    const { text } = this;
    if (at === text.length) return 1;
    for (let index = 0; index < key.length; index++) {
      const code = text.charCodeAt(at + index);
      const difference = code === 9 ? -1 : code - key.charCodeAt(index);
      if (difference !== 0) return difference;
    }
    return text.charCodeAt(at + key.length) === 9 ? 0 : 1;
  }
}

/** The text as a one-byte string, if it can be one. What is made of slices of a two-byte string has two bytes, whatever its characters are. */
export function narrowed(text: string): string {
  if (isWide(text)) return text;
  const buffer = text.length <= scratch.length ? scratch : Buffer.allocUnsafe(text.length);
  return buffer.toString('latin1', 0, buffer.write(text, 'latin1'));
}

/** A copy of a slice, which does not keep its parent alive. */
export function detached(text: string): string {
  return Buffer.from(text).toString();
}
