import type { ExecutivePorts } from '@coterie/core';

/** Seconds at the beginning of 2026, when the numbers begin. */
const EPOCH_SECONDS = 1_767_225_600;
/** How much the numbers grow in a second. */
const SEQUENCES_PER_SECOND = 32;

/**
 * For members without a folder: the number of their first ring comes from the time of day. Each change raises it by 4.
 * So no number comes again after a restart of all members, unless the ring has changed more than eight times a second
 * in the meantime.
 */
export function ringIdsFromClock(wall: () => number): ExecutivePorts['ringIds'] {
  return {
    load: () => Math.max(0, Math.ceil((wall() / 1000 - EPOCH_SECONDS) * SEQUENCES_PER_SECOND)),
    reserve: (_, done) => done(),
    prepare: () => true,
  };
}
