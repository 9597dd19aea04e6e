import { setTimeout } from 'node:timers';
import { isSuccess } from '../wire/index.js';
import type { Evaluation, Report } from './query-job.js';

/** Upper bounds of the buckets of durations. */
const BOUNDS_MS = [1, 2, 5, 10, 20, 50, 100, 250, 1000, 5000, 30_000];
/** A message for each query would cost more than a short query does. */
const REPORT_MS = 500;

/** The names of the numbers that are counted for a handler. */
export const TALLIED = ['count', 'errors', 'microseconds', ...BOUNDS_MS.map((bound) => `ms_${bound}`)];

/** The numbers of a handler, in the order of {@link TALLIED}. */
export type Tally = readonly { value: number }[];

export function addCall(tally: Tally, hasFailed: boolean, milliseconds: number): void {
  tally[0]!.value++;
  tally[1]!.value += Number(hasFailed);
  tally[2]!.value += Math.round(1000 * milliseconds);
  const bucket = BOUNDS_MS.findIndex((bound) => milliseconds <= bound);
  if (bucket >= 0) tally[3 + bucket]!.value++;
}

/** Returns undefined if the query does not count, because it has to run again or has shared another run. */
export function hasFailed({ outcome, isShared }: Evaluation): boolean | undefined {
  return outcome?.kind === 'answered' && !isShared ? !isSuccess(outcome.answer) : undefined;
}

/** Counts the queries that run outside the ring's thread, and reports them to their node. */
export class QueryTallies {
  private tallies = new Map<string, Tally>();

  constructor(private readonly report: (report: Report) => void) {}

  add(name: string, failed: boolean | undefined, milliseconds: number): void {
    if (failed === undefined) return;
    let tally = this.tallies.get(name);
    if (tally === undefined) {
      if (this.tallies.size === 0) setTimeout(() => this.flush(), REPORT_MS).unref();
      this.tallies.set(name, (tally = TALLIED.map(() => ({ value: 0 }))));
    }
    addCall(tally, failed, milliseconds);
  }

  flush(): void {
    const { tallies } = this;
    this.tallies = new Map();
    if (tallies.size > 0) this.report({ kind: 'ran', tallies });
  }
}
