/*
 * Arithmetic on message and token sequence numbers: u32 that wrap around.
 *
 * The comparison is that of serial numbers, by the sign of the difference. corosync (sq.h) instead shifts both
 * operands down by 0x10000 when either is beyond 0x80000000. Both give the same answer for numbers up to 0x10000 apart,
 * and the numbers of one ring are never further apart than its sort queue is long.
 */

/** Returns whether `a` precedes `b`. */
export function seqLt(a: number, b: number): boolean {
  return ((a - b) | 0) < 0;
}

/** Returns whether `a` precedes or equals `b`. */
export function seqLte(a: number, b: number): boolean {
  return ((a - b) | 0) <= 0;
}

/** Adds `n`, which may be negative, with wraparound. */
export function seqAdd(a: number, n: number): number {
  return (a + n) >>> 0;
}
