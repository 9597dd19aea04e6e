import { setImmediate } from 'node:timers/promises';
import { inspect } from 'node:util';
import { Progress } from './progress.js';

export interface SeedCampaign {
  readonly name: string;
  /** Whatever changes the meaning of a seed, such as a planted bug. */
  readonly options?: unknown;
  readonly from: number;
  /** May be Infinity. */
  readonly count: number;
  /** No further seed begins after so long, counted over all interruptions. */
  readonly minutes?: number | undefined;
  /** Seeds that run at once. Default 1. */
  readonly jobs?: number | undefined;
  readonly stopsAtFailure?: boolean | undefined;
}

export interface SeedResult {
  /** What went wrong. It is printed as it is, so it should name the seed. */
  readonly failure?: string | undefined;
  /** Figures to add up. */
  readonly counts?: Readonly<Record<string, number>>;
}

export interface SeedTotals {
  readonly seeds: number;
  readonly failed: number;
  readonly seconds: number;
  /** The sum of a figure. */
  sum(name: string): number;
}

/** @param job from 0 to `jobs - 1` */
type RunSeed = (seed: number, interrupted: AbortSignal, job: number) => Promise<SeedResult>;

/**
 * Runs consecutive seeds, prints their failures, and sets the exit code. After Ctrl-C, a kill or a power loss, the same command
 * resumes as {@link Progress} says: it prints the earlier failures again, and its totals include all seeds.
 */
export async function runSeeds(campaign: SeedCampaign, run: RunSeed): Promise<SeedTotals> {
  const { name, options, from, count, minutes = Infinity, jobs = 1, stopsAtFailure = false } = campaign;
  const progress = new Progress<SeedResult & { readonly elapsedMs: number }>(name, [
    options,
    from,
    count,
    minutes,
  ]);
  const sums = new Map<string, number>();
  let [seeds, failed, earlierMs] = [0, 0, 0];
  const add = ({ failure, counts = {} }: SeedResult): void => {
    seeds++;
    for (const [figure, value] of Object.entries(counts)) sums.set(figure, (sums.get(figure) ?? 0) + value);
    if (failure === undefined) return;
    failed++;
    console.log(failure);
  };
  if (progress.earlier.size > 0) console.log(`Resuming: ${progress.earlier.size} seeds are done.`);
  for (const result of progress.earlier.values()) {
    add(result);
    earlierMs = result.elapsedMs;
  }

  const interrupt = new AbortController();
  const { signal } = interrupt;
  for (const each of ['SIGINT', 'SIGTERM']) process.once(each, () => interrupt.abort());
  const began = performance.now() - earlierMs;
  const isOver = (): boolean =>
    performance.now() - began >= 60_000 * minutes || (stopsAtFailure && failed > 0);
  let next = from;
  const work = async (job: number): Promise<void> => {
    while (next < from + count && !signal.aborted && !isOver()) {
      const seed = next++;
      if (progress.earlier.has(`${seed}`)) continue;
      const result = await run(seed, signal, job).catch((error: unknown): SeedResult => ({
        failure: `seed ${seed}: ${inspect(error)}`,
      }));
      // Lets a signal arrive. It may have spoilt the seed, which then runs again.
      await setImmediate();
      if (signal.aborted) return;
      progress.record(`${seed}`, { ...result, elapsedMs: Math.round(performance.now() - began) });
      add(result);
    }
  };
  await Promise.all(Array.from({ length: jobs }, (_, job) => work(job)));

  if (!signal.aborted) progress.finish();
  else if (progress.file === undefined) console.log('Interrupted. Only a run on a clean tree can resume.');
  else console.log('Interrupted. The same command resumes.');
  process.exitCode = Number(failed > 0 || signal.aborted);
  return {
    seeds,
    failed,
    seconds: (performance.now() - began) / 1000,
    sum: (figure) => sums.get(figure) ?? 0,
  };
}
