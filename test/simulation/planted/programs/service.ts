import type { Rule } from '../../service/history.js';
import { runSeed } from '../../service/run.js';

export interface Found {
  readonly seed: number;
  readonly rule: Rule;
  readonly message: string;
}

/** The first violation in so many seeds of the service campaign. */
export default async function search(seeds: number): Promise<Found | null> {
  for (let seed = 1; seed <= seeds; seed++) {
    const { violation } = await runSeed(seed);
    if (violation !== undefined) return { seed, ...violation };
  }
  return null;
}
