import type { Clock, KeptLines, LinePage, LinesWanted } from '@coterie/contract';

/** The characters that are kept. */
const ROOM = 512 * 1024;
/**
 * The longest text of a line. So a dump of the node's state, which is one line, ends before the data of the engines.
 */
const MAX_LINE_CHARS = 500;

/** The smallest step of the wall clock that counts as one, in milliseconds. */
const STEP = 1000;

/** Problems of the configuration quote the file, perhaps a part of a key. */
const CONFIGURATION = /\[COTERIE_[EW]_CONFIG_\w+\]/;
const PLACE = /\S+:\d+(?=: (?:error|warning): )/;

/** The last lines of the log, in memory. Other nodes may ask for them, so they have no secrets. */
export class RecentLines implements KeptLines {
  private readonly lines: string[] = [];
  private characters = 0;
  /**
   * The position of the first line. Those of the next daemon are higher, unless this one logs more than a line a
   * millisecond.
   */
  private first: number;
  /** How far the wall clock was ahead of the monotonic one at the last look. */
  private offset: number;

  constructor(private readonly clock: Clock) {
    this.first = Math.max(0, Math.floor(clock.wall()));
    this.offset = clock.wall() - clock.now();
  }

  add(severity: string, text: string): void {
    this.followClock();
    const at = Math.round(this.clock.wall());
    const line = JSON.stringify({ at, severity, text: withoutQuotes(text).slice(0, MAX_LINE_CHARS) });
    this.lines.push(line);
    this.characters += line.length;
    while (this.characters > ROOM) {
      this.characters -= this.lines.shift()!.length;
      this.first++;
    }
  }

  read(wanted: LinesWanted, bytes: number): Promise<LinePage> {
    this.followClock();
    const { lines, first } = this;
    const last = first + lines.length;
    let begin: number;
    let end: number;
    if (!('from' in wanted)) {
      begin = end = Math.max(first, Math.min(wanted.before ?? last, last));
      for (let room = bytes; begin > first; begin--) {
        room -= sizeOf(lines[begin - 1 - first]!);
        if (room < 0 && begin < end) break;
      }
    } else {
      // Behind the end are the positions of an earlier daemon.
      begin = end = wanted.from > last ? first : Math.max(first, wanted.from);
      for (let room = bytes; end < last; end++) {
        room -= sizeOf(lines[end - first]!);
        if (room < 0 && end > begin) break;
      }
    }
    return Promise.resolve({ head: '', lines: lines.slice(begin - first, end - first), begin, end });
  }

  /** A reader corrects all lines by the present error of the clock, so they have to move with each step of it. */
  private followClock(): void {
    const offset = this.clock.wall() - this.clock.now();
    const step = Math.round(offset - this.offset);
    this.offset = offset;
    if (Math.abs(step) <= STEP) return;
    for (const [i, line] of this.lines.entries()) {
      const entry = JSON.parse(line) as { at: number };
      this.lines[i] = JSON.stringify({ ...entry, at: entry.at + step });
      this.characters += this.lines[i].length - line.length;
    }
  }
}

function sizeOf(line: string): number {
  return Buffer.byteLength(line) + 1;
}

function withoutQuotes(text: string): string {
  const [code] = CONFIGURATION.exec(text) ?? [];
  if (code === undefined) return text;
  return `${PLACE.exec(text)?.[0] ?? 'the configuration'}: the log of the node says what is wrong ${code}`;
}
