import { HEADER_WORDS, wordOffset, type Arena, type Chunk } from './arena.js';
import type { Pair } from '../keyspace.js';
import { COUNT } from './pair-list.js';
import { SearchKey, TAB, keyEnd, lineEnd } from './search-key.js';

/**
 * The words in the header of a page: the number of its lines, and where its least key and its slots are in the chunk.
 */
export const LINES = 1;
export const LOW = 2;
export const SLOTS = 3;

const NO_WORDS: Int32Array = new Int32Array();
const written = new SearchKey();

/**
 * Reads a page in an arena. Its text has a sorted line for each key, and its slots have the offset of each line and of
 * the end. Its delta has the later writes, sorted too: each is the number of a chunk and the offset of a line in the
 * redo log.
 */
export class PageReader {
  private chunk!: Chunk;
  private firstSlot = 0;
  private lines = 0;
  private words = NO_WORDS;
  private firstWrite = 0;
  private writes = 0;

  constructor(private readonly arena: Arena) {}

  open(text: number, delta: number): this {
    const { words } = (this.chunk = this.arena.chunkOf(text));
    this.lines = words[wordOffset(text) + LINES]!;
    this.firstSlot = words[wordOffset(text) + SLOTS]!;
    this.words = delta === 0 ? NO_WORDS : this.arena.chunkOf(delta).words;
    this.firstWrite = wordOffset(delta) + HEADER_WORDS;
    this.writes = delta === 0 ? 0 : this.words[wordOffset(delta) + COUNT]!;
    return this;
  }

  get(key: SearchKey): string | undefined {
    const write = this.writeBound(key);
    if (!this.isWriteOf(write, key)) return this.stored(key);
    return valueAt(this.logOf(write).bytes, this.offsetOf(write));
  }

  /** Returns the key's value in the text, ignoring the delta. */
  stored(key: SearchKey): string | undefined {
    const line = this.lineBound(key);
    return this.isLineOf(line, key)
      ? valueAt(this.chunk.bytes, this.slot(line), this.slot(line + 1) - 1)
      : undefined;
  }

  /** The index of the first write whose key is not below this one. */
  writeBound(key: SearchKey): number {
    let low = 0;
    for (let high = this.writes; low < high;) {
      const middle = (low + high) >>> 1;
      if (key.orderOf(this.logOf(middle), this.offsetOf(middle)) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  isWriteOf(write: number, key: SearchKey): boolean {
    return write < this.writes && key.orderOf(this.logOf(write), this.offsetOf(write)) === 0;
  }

  /** The first pair from `bound` on, or with a step of -1 the last one below it. */
  seek(bound: SearchKey, step: 1 | -1): Pair | undefined {
    const back = step < 0 ? 1 : 0;
    const has = (index: number, count: number): boolean => index >= 0 && index < count;
    let line = this.lineBound(bound) - back;
    for (let write = this.writeBound(bound) - back; has(write, this.writes); write += step) {
      const key = written.pointAt(this.logOf(write), this.offsetOf(write));
      const order = has(line, this.lines) ? step * key.orderOf(this.chunk, this.slot(line)) : 1;
      if (order < 0) break;
      const pair = pairAt(this.logOf(write).bytes, this.offsetOf(write));
      if (pair !== undefined) return pair;
      if (order === 0) line += step;
    }
    return has(line, this.lines)
      ? pairAt(this.chunk.bytes, this.slot(line), this.slot(line + 1) - 1)
      : undefined;
  }

  /** The lines of the text with the delta applied, within these bounds. */
  merged(from?: SearchKey, to?: SearchKey): string {
    const lastWrite = to === undefined ? this.writes : this.writeBound(to);
    let line = from === undefined ? 0 : this.lineBound(from);
    let lines = '';
    for (let write = from === undefined ? 0 : this.writeBound(from); write < lastWrite; write++) {
      const { bytes } = this.logOf(write);
      const offset = this.offsetOf(write);
      const key = written.pointAt(this.logOf(write), offset);
      const next = this.lineBound(key, line);
      lines += this.text(line, next);
      if (bytes[key.end] === TAB) lines += bytes.toString('utf8', offset, lineEnd(bytes, key.end) + 1);
      line = this.isLineOf(next, key) ? next + 1 : next;
    }
    return lines + this.text(line, to === undefined ? this.lines : this.lineBound(to, line));
  }

  private text(from: number, to: number): string {
    return from < to ? this.chunk.bytes.toString('utf8', this.slot(from), this.slot(to)) : '';
  }

  /** The index of the first line from `low` on whose key is not below this one. */
  private lineBound(key: SearchKey, low = 0): number {
    for (let high = this.lines; low < high;) {
      const middle = (low + high) >>> 1;
      if (key.orderOf(this.chunk, this.slot(middle)) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private isLineOf(line: number, key: SearchKey): boolean {
    return line < this.lines && key.orderOf(this.chunk, this.slot(line)) === 0;
  }

  private slot(line: number): number {
    return this.chunk.words[this.firstSlot + line]!;
  }

  private logOf(write: number): Chunk {
    return this.arena.chunks[this.words[this.firstWrite + 2 * write]!]!;
  }

  private offsetOf(write: number): number {
    return this.words[this.firstWrite + 2 * write + 1]!;
  }
}

/** Returns undefined if the line deletes its key. */
function valueAt(bytes: Buffer, at: number, end?: number): string | undefined {
  const tab = keyEnd(bytes, at);
  return bytes[tab] === TAB ? bytes.toString('utf8', tab + 1, end ?? lineEnd(bytes, tab)) : undefined;
}

function pairAt(bytes: Buffer, at: number, end = lineEnd(bytes, at)): Pair | undefined {
  const line = bytes.toString('utf8', at, end);
  const tab = line.indexOf('\t');
  return tab < 0 ? undefined : [line.slice(0, tab), line.slice(tab + 1)];
}
