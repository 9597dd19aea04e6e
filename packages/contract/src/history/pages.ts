import type { KeptLines, LinePage, LinesWanted } from '../ports/kept-lines.js';
import { parseRecord } from './record.js';

/** Provides read access to the numbered files of a node's history. */
export interface HistoryFolder {
  /** Resolves with the numbers of the files, oldest first. */
  numbers(): Promise<readonly number[]>;
  /** Reads a file. Resolves with undefined if the file no longer exists. */
  content(number: number): Promise<Buffer | undefined>;
}

/** A position is the number of the file times this, plus the offset in the file. */
const POSITIONS_PER_FILE = 2 ** 24;
const LATEST = Number.MAX_SAFE_INTEGER;
/** Longer lines are damage. */
const MAX_LINE_BYTES = 256 * 1024;
const LINE_END = 10;
/** How a description of the node looks within its line. */
const DESCRIPTION = '"kind":"node"';

/** A part of a file, by its offsets. */
type Part = Omit<LinePage, 'head'>;

/** Reads a node's history one page at a time. A page never spans more than one file. */
export class HistoryPages implements KeptLines {
  constructor(private readonly folder: HistoryFolder) {}

  async read(wanted: LinesWanted, bytes: number): Promise<LinePage> {
    const back = !('from' in wanted);
    const position = back ? (wanted.before ?? LATEST) : wanted.from;
    const asked = Math.floor(position / POSITIONS_PER_FILE);
    const known = (await this.folder.numbers()).filter((number) => number < LATEST / POSITIONS_PER_FILE - 1);
    const numbers = back
      ? known.filter((number) => number <= asked).reverse()
      : known.filter((number) => number >= asked);
    for (const number of numbers) {
      const content = whole(await this.folder.content(number));
      const offset = number === asked ? Math.min(position % POSITIONS_PER_FILE, content.length) : undefined;
      const part = back
        ? linesBefore(content, offset ?? content.length, bytes)
        : linesFrom(content, offset ?? 0, bytes);
      if (part === undefined) continue;
      const { lines, begin, end } = part;
      const first = number * POSITIONS_PER_FILE;
      return { head: headOf(content, begin), lines, begin: first + begin, end: first + end };
    }
    return { head: '', lines: [], begin: position, end: position };
  }
}

/** The daemon may be writing the last line. */
function whole(content: Buffer = Buffer.alloc(0)): Buffer {
  return content.subarray(0, Math.min(POSITIONS_PER_FILE - 1, content.lastIndexOf(LINE_END) + 1));
}

function linesBefore(content: Buffer, offset: number, bytes: number): Part | undefined {
  for (let end = offset; end > 0;) {
    let begin = startOfLine(content, end);
    while (begin > 0) {
      const earlier = startOfLine(content, begin);
      if (end - earlier > bytes) break;
      begin = earlier;
    }
    const lines = linesIn(content, begin, end);
    if (lines.length > 0) return { lines, begin, end };
    end = begin;
  }
  return undefined;
}

function linesFrom(content: Buffer, offset: number, bytes: number): Part | undefined {
  for (let begin = offset; begin < content.length;) {
    let end = content.indexOf(LINE_END, begin) + 1;
    while (end < content.length) {
      const later = content.indexOf(LINE_END, end) + 1;
      if (later - begin > bytes) break;
      end = later;
    }
    const lines = linesIn(content, begin, end);
    if (lines.length > 0) return { lines, begin, end };
    begin = end;
  }
  return undefined;
}

/** Where the line begins that ends before `end`. */
function startOfLine(content: Buffer, end: number): number {
  return end < 2 ? 0 : content.lastIndexOf(LINE_END, end - 2) + 1;
}

function linesIn(content: Buffer, begin: number, end: number): readonly string[] {
  // Only a single line can be that long.
  if (end - begin > MAX_LINE_BYTES) return [];
  return content
    .toString('utf8', begin, end)
    .split('\n')
    .filter((line) => line !== '');
}

/** The last description of the node before an offset. */
function headOf(content: Buffer, offset: number): string {
  for (let at = offset; at > 0;) {
    at = content.lastIndexOf(DESCRIPTION, at - 1);
    if (at < 0) return '';
    const begin = startOfLine(content, at + 1);
    const line = content.toString('utf8', begin, content.indexOf(LINE_END, at));
    if (line.length <= MAX_LINE_BYTES && parseRecord(line)?.kind === 'node') return line;
    at = begin;
  }
  return '';
}
