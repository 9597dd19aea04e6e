import { InputError } from '../input-error.js';

/** Number of random schedules if the user does not choose it. */
const DEFAULT_COUNT = 1000;
const HIGHEST = 2 ** 32 - 1;

/** First and last seed of a campaign. */
export type Seeds = readonly [number, number];

/**
 * Reads the seeds from the flags. Without a first seed, it chooses a random one.
 * @throws InputError
 */
export function seedsOf(seeds: string | undefined, from: number | undefined, count = DEFAULT_COUNT): Seeds {
  if (seeds === undefined) {
    const first = from ?? Math.floor(Math.random() * (HIGHEST - count));
    return checked(first, first + count - 1, `${first}..${first + count - 1}`);
  }
  const [, first, last] = /^(\d+)\.\.(\d+)$/.exec(seeds) ?? [];
  if (first !== undefined && last !== undefined) return checked(Number(first), Number(last), seeds);
  throw new InputError(`--seeds ${seeds}: give the first and the last seed, as in 1..1000`);
}

function checked(first: number, last: number, text: string): Seeds {
  if (first <= last && last <= HIGHEST) return [first, last];
  throw new InputError(
    `seeds ${text}: the last seed must not be lower than the first, nor higher than ${HIGHEST}`,
  );
}
