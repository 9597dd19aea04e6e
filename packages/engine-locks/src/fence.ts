import type { RingId } from '@coterie/sdk';

/**
 * Where the number of the ring stands in its fencing tokens. A new ring has a higher number than the rings of its
 * members before. So its fencing tokens are higher, too.
 */
const RING_SHIFT = 36n;
/**
 * From here on, the numbers of rings follow the wall clock: see `HybridClock` of the SDK. There are more of them, but
 * each stands for a moment only, so it needs fewer numbers: 2 ** 26.
 */
const FIRST_BY_CLOCK = 2 ** 26;
const CLOCK_SHIFT = 26n;
/** The highest number of a ring that has numbers of its own. On later rings the numbers just continue. */
const LAST_RING = 2 ** 36;
/**
 * Two rings that exist at the same time can have the same number, but not the same representative. The lowest bits say
 * which ring it was, so that no two grants have the same fencing token.
 */
const RINGS_AT_ONCE = 1024;

/** The next fencing token. It is higher than `last`, and than all numbers of earlier rings. */
export function nextFence(last: bigint, { sequence, representative }: RingId): bigint {
  const first = firstOf(Math.min(sequence, LAST_RING));
  const least = last < first ? first : last + 1n;
  const ring = BigInt(representative % RINGS_AT_ONCE);
  const modulus = BigInt(RINGS_AT_ONCE);
  return least + ((ring - (least % modulus) + modulus) % modulus);
}

function firstOf(sequence: number): bigint {
  if (sequence < FIRST_BY_CLOCK) return BigInt(sequence) << RING_SHIFT;
  return (BigInt(FIRST_BY_CLOCK) << RING_SHIFT) + (BigInt(sequence - FIRST_BY_CLOCK) << CLOCK_SHIFT);
}
