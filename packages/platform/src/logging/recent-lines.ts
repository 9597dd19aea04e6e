import type { Clock, KeptLines, LinePage, LinesWanted } from '@coterie/contract';

/** The characters that are kept. */
const ROOM = 512 * 1024;
/** The part of it for warnings and errors that are older than all other lines. */
const RETAINED_ROOM = ROOM / 4;
const ROUTINE = new Set(['trace', 'debug', 'info', 'notice']);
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
  private readonly lines: {
    json: string;
    readonly size: number;
    readonly position: number;
    readonly routine: boolean;
  }[] = [];
  /** The warnings and errors at the start of `lines` that eviction has passed over. */
  private readonly retained = { count: 0, characters: 0 };
  private characters = 0;
  /**
   * The position of the next line. Those of the next daemon are higher, unless this one logs more than a line a
   * millisecond.
   */
  private next: number;
  /** How far the wall clock was ahead of the monotonic one at the last look. */
  private offset: number;

  constructor(private readonly clock: Clock) {
    this.next = Math.max(0, Math.floor(clock.wall()));
    this.offset = clock.wall() - clock.now();
  }

  add(severity: string, text: string): void {
    this.followClock();
    const at = Math.round(this.clock.wall());
    const line = JSON.stringify({ at, severity, text: withoutQuotes(text).slice(0, MAX_LINE_CHARS) });
    this.lines.push({ json: line, size: line.length, position: this.next++, routine: ROUTINE.has(severity) });
    this.characters += line.length;
    while (this.characters > ROOM) this.evict();
  }

  read(wanted: LinesWanted, bytes: number): Promise<LinePage> {
    this.followClock();
    const { lines, next } = this;
    const indexOf = (at: number): number => lines.findLastIndex(({ position }) => position < at) + 1;
    let begin: number;
    let end: number;
    if (!('from' in wanted)) {
      begin = end = indexOf(wanted.before ?? next);
      for (let room = bytes; begin > 0; begin--) {
        room -= sizeOf(lines[begin - 1]!.json);
        if (room < 0 && begin < end) break;
      }
    } else {
      // Behind the end are the positions of an earlier daemon.
      begin = end = wanted.from > next ? 0 : indexOf(wanted.from);
      for (let room = bytes; end < lines.length; end++) {
        room -= sizeOf(lines[end]!.json);
        if (room < 0 && end > begin) break;
      }
    }
    return Promise.resolve({
      head: '',
      lines: lines.slice(begin, end).map(({ json }) => json),
      begin: lines[begin]?.position ?? next,
      end: lines[end]?.position ?? next,
    });
  }

  private evict(): void {
    const { lines, retained } = this;
    if (retained.characters > RETAINED_ROOM) {
      const { size } = lines.shift()!;
      retained.count--;
      retained.characters -= size;
      this.characters -= size;
    } else if (lines[retained.count]!.routine) this.characters -= lines.splice(retained.count, 1)[0]!.size;
    else retained.characters += lines[retained.count++]!.size;
  }

  /** A reader corrects all lines by the present error of the clock, so they have to move with each step of it. */
  private followClock(): void {
    const offset = this.clock.wall() - this.clock.now();
    const step = Math.round(offset - this.offset);
    this.offset = offset;
    if (Math.abs(step) <= STEP) return;
    for (const line of this.lines) {
      const entry = JSON.parse(line.json) as { at: number };
      line.json = JSON.stringify({ ...entry, at: entry.at + step });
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
