import { argumentOutOfRange } from '../portable/invalid-argument.js';
import type { Placed } from './layout.js';

/**
 * Writes the number of items that a field counts.
 * @throws RangeError if the lists differ, or the field cannot hold it
 */
export function encodeCount(
  { name, field, counts }: Placed,
  values: Readonly<Record<string, unknown>>,
  into: DataView,
  at: number,
): void {
  const lengthOf = (list: string) => (values[list] as ArrayLike<unknown>).length;
  const n = lengthOf(counts[0]!);
  for (let i = 1; i < counts.length; i++) {
    if (lengthOf(counts[i]!) !== n) throw argumentOutOfRange(`${counts.join(' and ')} differ in length`);
  }
  const end = field.encode(n, into, at);
  if (field.read(into, at, end, 0) !== n) throw argumentOutOfRange(`${name} cannot hold ${n}`);
}

/** A count that was read. Infinity: it is invalid itself. The list then reports that this many items do not fit. */
export function validCount(n: unknown): number {
  return typeof n === 'number' && n >= 0 ? n : Infinity;
}
