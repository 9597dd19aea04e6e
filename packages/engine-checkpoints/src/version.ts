/** Versions for each value of the hybrid clock. */
const CHANGES = 2 ** 20;
/**
 * The clock gets here in 2030. With fewer versions for each later value, a million a second, they stay safe integers
 * until 2094.
 */
const KNEE = 2 ** 32;
const LATER_CHANGES = 2 ** 15;
const LAST_VALUE = 2 ** 36;

/**
 * The lowest version on a ring with this value of the hybrid clock. It is higher than the versions of all earlier
 * rings.
 */
export function firstVersion(value: number): number {
  return value <= KNEE
    ? value * CHANGES
    : KNEE * CHANGES + (Math.min(value, LAST_VALUE) - KNEE) * LATER_CHANGES;
}
