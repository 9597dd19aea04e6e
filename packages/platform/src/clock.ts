import type { Clock } from '@coterie/contract';

/** Milliseconds from the start of the machine (CLOCK_MONOTONIC, on Linux) to the start of this process. */
const start = Number(process.hrtime.bigint()) / 1e6 - performance.now();

/** The clock of the machine: all processes on it count from the same start. */
export const systemClock: Clock = {
  now: () => start + performance.now(),
  wall: () => realDate().now(),
};

/**
 * The fake timers of Vitest and Jest also stop `Date`. A node keeps the real timers, and a stopped wall clock next to
 * them would look like a faulty one.
 */
function realDate(): DateConstructor {
  return (globalThis.setTimeout as { clock?: { _Date?: DateConstructor } }).clock?._Date ?? Date;
}
