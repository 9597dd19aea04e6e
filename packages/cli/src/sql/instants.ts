/* Compares the texts of times by the instants that they stand for. */
import type { Sqlite } from './sqlite.js';

export const INSTANTS = 'instants';
export const INVALID_DATE = 'Invalid Date';

const TIME =
  /^(\d{4}$|[+-]?\d{4,6}(?=-))(?:-(\d\d)(?:-(\d\d)(?:[T ](\d\d)(?::(\d\d)(?::(\d\d(?:\.\d+)?))?)? ?(?:Z|UTC|([+-])(\d\d)(?::?(\d\d))?)?)?)?)?$/i;
/** The length of `toISOString` for the years 0 to 9999, and where it has a T and a Z. */
const Usual = { length: 24, t: 10, z: 23 } as const;

/**
 * Returns milliseconds since 1970, or undefined if the text is no time. As in SQLite, a time without a zone is in UTC.
 * A year, a month or a day stands for its first moment.
 */
export function instantOf(text: string): number | undefined {
  const parts = TIME.exec(text);
  if (parts === null) return undefined;
  const part = (at: number, absent = 0): number => Number(parts[at] ?? absent);
  const day = new Date(0);
  day.setUTCFullYear(part(1), part(2, 1) - 1, part(3, 1));
  const seconds = part(4) * 3600 + part(5) * 60 + part(6);
  const exists = day.getUTCMonth() === part(2, 1) - 1 && seconds <= 86_400;
  if (!exists || [5, 6, 9].some((at) => part(at) >= 60) || part(8) >= 24) return undefined;
  const offset = (parts[7] === '-' ? -1 : 1) * (part(8) * 60 + part(9)) * 60_000;
  // Rounding to microseconds removes the error of the binary fraction.
  return day.getTime() - offset + Math.round(seconds * 1e6) / 1000;
}

/**
 * Defines the collation {@link INSTANTS}. Other texts sort after all times.
 * @param onOther called for each such text, except for that of an invalid Date
 */
export function collateInstants(sqlite: Sqlite, onOther: (text: string) => void): void {
  // One side of a comparison is mostly the same for each row.
  const [left, right] = [remembering(onOther), remembering(onOther)];
  sqlite.collate(INSTANTS, (heap, a, aSize, b, bSize) => {
    if (isUsual(heap, a, aSize) && isUsual(heap, b, bSize)) {
      let at = 0;
      while (at < Usual.z && heap[a + at] === heap[b + at]) at++;
      return heap[a + at]! - heap[b + at]!;
    }
    const x = left(heap.toString('utf8', a, a + aSize));
    const y = right(heap.toString('utf8', b, b + bSize));
    if (x === Infinity && y === Infinity) return heap.compare(heap, b, b + bSize, a, a + aSize);
    return Math.sign(x - y);
  });
}

function remembering(onOther: (text: string) => void): (text: string) => number {
  let last: string | undefined;
  let instant = 0;
  return (text) => {
    if (text === last) return instant;
    instant = instantOf((last = text)) ?? Infinity;
    if (instant === Infinity && text !== INVALID_DATE) onOther(text);
    return instant;
  };
}

function isUsual(heap: Buffer, at: number, size: number): boolean {
  return size === Usual.length && heap[at + Usual.t] === 0x54 && heap[at + Usual.z] === 0x5a;
}
