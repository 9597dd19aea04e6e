import { performance } from 'node:perf_hooks';
import type { Clock } from '@coterie/contract';

/** Milliseconds from the start of the machine (CLOCK_MONOTONIC, on Linux) to the start of this process. */
const start = Number(process.hrtime.bigint()) / 1e6 - performance.now();

/** The clock of the machine: all processes on it count from the same start. */
export const systemClock: Clock = {
  now: () => start + performance.now(),
  wall: () => Date.now(),
};
