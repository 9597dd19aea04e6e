/* Stored rows in the format of the shared counters, which the engine only reads. The salt is 1, and the window 1 s. */
import { put } from '../dist/engine/rows.js';
import type { Slot } from '../dist/engine/tables.js';
import type { Scratch } from './scratch-tables.js';

/** Three keys of the bucket 89. Their counters are 27, 47 and 9. */
export const [ANN, BOB, CID] = ['s 18', 's 21', 's 120'];
export const SLOTS = 's#slots 89';

/** Stores three hits of `ANN` and two of `BOB` in slots, and one hit of `CID`, which has lost its slot. */
export function storeSharedRows(s: Scratch): void {
  const counts: Record<number, number> = { 27: 3, 47: 2, 9: 2, 91: 3, 111: 2, 73: 1 };
  const slots: Slot[] = [
    [2317469531, 3, 11_000],
    [262285615, 2, 11_010],
  ];
  s.usage.set('salt', 1);
  put(s, 'hits', 's#10 89', {
    value: Array.from({ length: 128 }, (_, at) => counts[at] ?? 0),
    expires: 12_000,
  });
  put(s, 'hits', SLOTS, { value: slots, expires: 11_010 });
}
