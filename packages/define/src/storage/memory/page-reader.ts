import { HEADER_WORDS, wordOffset, type Arena, type Chunk } from './arena.js';
import type { Pair } from '../keyspace.js';
import { charsIn, type LineSink } from './lines.js';
import { COUNT } from './pair-list.js';
import { SearchKey, TAB, lineEnd } from './search-key.js';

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
    const header = wordOffset(text);
    this.lines = words[header + LINES]!;
    this.firstSlot = words[header + SLOTS]!;
    const deltaHeader = wordOffset(delta);
    this.words = delta === 0 ? NO_WORDS : this.arena.chunkOf(delta).words;
    this.firstWrite = deltaHeader + HEADER_WORDS;
    this.writes = delta === 0 ? 0 : this.words[deltaHeader + COUNT]!;
    return this;
  }

  get(key: SearchKey): string | undefined {
    const write = this.findWrite(key);
    if (write >= 0) return valueAt(this.logOf(write).bytes, this.offsetOf(write) + key.length);
    const line = this.findLine(key);
    return line < 0
      ? undefined
      : valueAt(this.chunk.bytes, this.slot(line) + key.length, this.slot(line + 1) - 1);
  }

  /** The length of the key and its value in the text, in UTF-16 units. Returns 0 if the text lacks the key. */
  storedChars(key: SearchKey): number {
    const line = this.findLine(key);
    return line < 0 ? 0 : charsIn(this.chunk, this.slot(line), this.slot(line + 1)) - 2;
  }

  /** The index of the write of this key. If there is none, the complement (`~`) of its insertion point. */
  findWrite(key: SearchKey): number {
    let low = 0;
    for (let high = this.writes; low < high;) {
      const middle = (low + high) >>> 1;
      const order = key.orderOf(this.logOf(middle), this.offsetOf(middle));
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  /** The first pair from `bound` on, or with a step of -1 the last one below it. */
  seek(bound: SearchKey, step: 1 | -1): Pair | undefined {
    const back = step < 0 ? 1 : 0;
    let line = boundOf(this.findLine(bound)) - back;
    for (let write = boundOf(this.findWrite(bound)) - back; has(write, this.writes); write += step) {
      const log = this.logOf(write);
      const offset = this.offsetOf(write);
      const key = written.pointAt(log, offset);
      const order = has(line, this.lines) ? step * key.orderOf(this.chunk, this.slot(line)) : 1;
      if (order < 0) break;
      const pair = pairAt(log.bytes, offset);
      if (pair !== undefined) return pair;
      if (order === 0) line += step;
    }
    return has(line, this.lines)
      ? pairAt(this.chunk.bytes, this.slot(line), this.slot(line + 1) - 1)
      : undefined;
  }

  /** The lines of the text with the delta applied, within these bounds. */
  merged(from?: SearchKey, to?: SearchKey): string {
    let lines = '';
    this.merge({ add: ({ bytes }, start, end) => (lines += bytes.toString('utf8', start, end)) }, from, to);
    return lines;
  }

  /** Like {@link merged}, without decoding the lines. */
  merge(into: LineSink, from?: SearchKey, to?: SearchKey): void {
    const lastWrite = to === undefined ? this.writes : boundOf(this.findWrite(to));
    let line = from === undefined ? 0 : boundOf(this.findLine(from));
    for (let write = from === undefined ? 0 : boundOf(this.findWrite(from)); write < lastWrite; write++) {
      const log = this.logOf(write);
      const offset = this.offsetOf(write);
      const key = written.pointAt(log, offset);
      const found = this.findLine(key, line);
      const next = boundOf(found);
      this.addRun(into, line, next);
      if (log.bytes[key.end] === TAB) into.add(log, offset, lineEnd(log.bytes, key.end) + 1);
      line = found < 0 ? next : next + 1;
    }
    this.addRun(into, line, to === undefined ? this.lines : boundOf(this.findLine(to, line)));
  }

  /** The number of lines that {@link merged} returns. */
  count(from?: SearchKey, to?: SearchKey): number {
    const lastWrite = to === undefined ? this.writes : boundOf(this.findWrite(to));
    let line = from === undefined ? 0 : boundOf(this.findLine(from));
    let count = (to === undefined ? this.lines : boundOf(this.findLine(to, line))) - line;
    for (let write = from === undefined ? 0 : boundOf(this.findWrite(from)); write < lastWrite; write++) {
      const log = this.logOf(write);
      const key = written.pointAt(log, this.offsetOf(write));
      const found = this.findLine(key, line);
      count += Number(log.bytes[key.end] === TAB) - Number(found >= 0);
      line = boundOf(found);
    }
    return count;
  }

  private addRun(into: LineSink, from: number, to: number): void {
    if (from < to) into.add(this.chunk, this.slot(from), this.slot(to), this.firstSlot + from);
  }

  /** Like {@link findWrite}, for the lines from `low` on. */
  private findLine(key: SearchKey, low = 0): number {
    for (let high = this.lines; low < high;) {
      const middle = (low + high) >>> 1;
      const order = key.orderOf(this.chunk, this.slot(middle));
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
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

/** Turns the result of a search into the first index whose key is not below the one searched for. */
function boundOf(found: number): number {
  return found < 0 ? ~found : found;
}

function has(index: number, count: number): boolean {
  return index >= 0 && index < count;
}

/** Returns undefined if the line deletes its key. */
function valueAt(bytes: Buffer, keyEnd: number, end?: number): string | undefined {
  return bytes[keyEnd] === TAB
    ? bytes.toString('utf8', keyEnd + 1, end ?? lineEnd(bytes, keyEnd))
    : undefined;
}

function pairAt(bytes: Buffer, at: number, end = lineEnd(bytes, at)): Pair | undefined {
  const line = bytes.toString('utf8', at, end);
  const tab = line.indexOf('\t');
  return tab < 0 ? undefined : [line.slice(0, tab), line.slice(tab + 1)];
}
