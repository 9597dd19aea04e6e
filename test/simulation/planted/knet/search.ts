import { runSchedule } from '@coterie/testkit';
import type { Found } from '../programs/search.js';
import type { KnetBug } from './bugs.js';

/** The first schedule of these seeds in which a property does not hold; undefined if there is none. */
export async function search(
  bug: KnetBug | undefined,
  from: number,
  count: number,
): Promise<Found | undefined> {
  for (let seed = from; seed < from + count; seed++) {
    const { violations } = await runSchedule(seed, 'knet', { double: bug?.double });
    // A bug has to be seen by what it does to the ring, not by a daemon that ends.
    const first = violations.find(({ property }) => property !== 'alive');
    if (first !== undefined) return { seed, property: first.property, message: first.message };
  }
  return undefined;
}
