import type { Progress } from '@coterie/test-support';
import { Prng } from '@coterie/testkit';
import { maxInputMs } from './cpu-time.js';
import { shrink } from './shrink.js';
import { Source } from './source.js';
import type { Target } from './target.js';

/** How often a slow input is repeated. Only its fastest run counts, because garbage collection or a cold compiler may disturb some. */
const REPEATS = 8;
/** The same for an input that would fail the campaign. A virtual machine can be slow for several seconds in a row. */
const REPEATS_BEFORE_FAILURE = 40;
/** Milliseconds above which an input is repeated. */
const WORTH_A_LOOK = 0.2;
/** Number of heap measurements while a stateless target runs. */
const LOOKS = 20;

export interface Find {
  readonly inputs: readonly Uint8Array[];
  readonly error: Error;
}

export interface Campaign {
  readonly inputs: number;
  readonly seconds: number;
  /** Milliseconds that the slowest input took. */
  readonly slowest: number;
  readonly outcomes: ReadonlyMap<string, number>;
  /** For each process of the campaign, bytes of its heap at moments of rest, after a garbage collection. Empty without `node --expose-gc`. */
  readonly heaps: readonly (readonly number[])[];
  readonly find: Find | undefined;
}

/** A run without a find. */
export interface RunRecord {
  readonly inputs: number;
  readonly outcomes: readonly (readonly [outcome: string, times: number])[];
  readonly heap: readonly number[];
  /** The number of the first run of its process. */
  readonly firstRun: number;
  /** These two are those of the campaign so far. */
  readonly slowest: number;
  readonly seconds: number;
}

export interface CampaignOptions {
  readonly count: number;
  readonly seed: number;
  readonly progress?: Progress<RunRecord>;
  /** Repeats only the inputs that seem to take too long, which is faster, but makes `slowest` an upper bound. */
  readonly isRough?: boolean;
  /** Called from time to time with the number of inputs so far. */
  onProgress?(done: number): void;
}

/** Gives the target `count` inputs, or fewer if one of them fails. The same seed gives the same inputs. */
export async function campaign(target: Target, options: CampaignOptions): Promise<Campaign> {
  const { count, seed, progress, isRough, onProgress } = options;
  const random = new Prng(seed);
  const outcomes = new Map<string, number>();
  const heaps = new Map<number, number[]>();
  let [slowest, done, seconds] = [0, 0, 0];
  const add = (run: RunRecord): void => {
    ({ slowest, seconds } = run);
    done += run.inputs;
    for (const [outcome, times] of run.outcomes) outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + times);
    heaps.set(run.firstRun, [...(heaps.get(run.firstRun) ?? []), ...run.heap]);
  };
  for (const run of progress?.earlier.values() ?? []) {
    add(run);
    random.fork();
  }
  const firstRun = progress?.earlier.size ?? 0;
  const memory = new Memory(count, done);
  const began = performance.now() - 1000 * seconds;
  let find: Find | undefined;
  for (let number = firstRun; done < count && find === undefined; number++) {
    const length = Math.min(target.length, count - done);
    const source = Source.fresh(random.fork(), length, !target.stateless, () => memory.measure());
    const looks = memory.heap.length;
    const error = await attempt(target, source);
    const inputs = length - source.left;
    if (memory.heap.length === looks) memory.passed(done + inputs);
    if (error === undefined) {
      const slow = await slowestOf(target, source, isRough ? maxInputMs() : slowest);
      slowest = Math.max(slowest, slow.took);
      if (slow.took > maxInputMs()) find = { inputs: slow.inputs, error: tookTooLong(slow.took) };
    } else {
      find = { inputs: await shrunk(target, source.taken, error), error };
    }
    const run: RunRecord = {
      inputs,
      outcomes: [...source.outcomes],
      heap: memory.heap.slice(looks),
      firstRun,
      slowest,
      seconds: (performance.now() - began) / 1000,
    };
    add(run);
    // A run with a find is repeated after an interruption, and finds it again.
    if (find === undefined) progress?.record(`${number}`, run);
    onProgress?.(done);
  }
  return { inputs: done, seconds, slowest, outcomes, heaps: [...heaps.values()], find };
}

/** Gives the target recorded inputs. @throws the error of the target, or Error if an input takes too long */
export async function replay(target: Target, inputs: readonly Uint8Array[]): Promise<void> {
  const source = Source.of(inputs);
  const error = await attempt(target, source);
  if (error !== undefined) throw error;
  const { took } = await bestTimes(target, inputs, source.times, maxInputMs());
  if (took > maxInputMs()) throw tookTooLong(took);
}

/** Runs the target, and returns its error. This can also be the reason of a rejected promise that the target did not await. */
async function attempt(target: Target, source: Source): Promise<Error | undefined> {
  let failed: unknown;
  const lost = (reason: unknown) => (failed ??= reason);
  process.on('unhandledRejection', lost);
  try {
    await target.play(source);
    await new Promise((resolve) => setImmediate(resolve));
  } catch (error) {
    failed = error;
  } finally {
    process.off('unhandledRejection', lost);
  }
  if (failed === undefined) return undefined;
  return failed instanceof Error ? failed : new Error(String(failed));
}

async function shrunk(
  target: Target,
  inputs: readonly Uint8Array[],
  error: Error,
): Promise<readonly Uint8Array[]> {
  const fails = async (fewer: readonly Uint8Array[]) =>
    failure(await attempt(target, Source.of(fewer))) === failure(error);
  return (await fails(inputs)) ? shrink(inputs, fails) : inputs;
}

/** The first line of the error without its numbers, which identifies the kind of failure. */
function failure(error: Error | undefined): string | undefined {
  return error?.message.split('\n')[0]?.replace(/\d+/g, '0');
}

interface Slow {
  readonly took: number;
  readonly inputs: readonly Uint8Array[];
}

/** Finds the slowest input of a run if it takes longer than `known`, with the inputs before it if the target has a state. */
function slowestOf(target: Target, source: Source, known: number): Promise<Slow> {
  const { slowest } = source;
  if (!target.stateless) return bestTimes(target, source.taken, source.times, known);
  return slowest === undefined
    ? Promise.resolve({ took: 0, inputs: [] })
    : bestTimes(target, [slowest.input], Float64Array.of(slowest.took), known);
}

/** Repeats inputs a few times, or until each has taken no longer than `known` at least once. Returns the longest of their best times. */
async function bestTimes(
  target: Target,
  inputs: readonly Uint8Array[],
  times: Readonly<Float64Array>,
  known: number,
): Promise<Slow> {
  let best = times;
  const repeats = (): number => (longest(best) > maxInputMs() ? REPEATS_BEFORE_FAILURE : REPEATS);
  for (let done = 0; done < repeats() && longest(best) > Math.max(known, WORTH_A_LOOK); done++) {
    const again = Source.of(inputs);
    await attempt(target, again);
    best = best.map((time, i) => Math.min(time, again.times[i] ?? Infinity));
  }
  return { took: longest(best), inputs };
}

function longest(times: Readonly<Float64Array>): number {
  return times.reduce((most, time) => Math.max(most, time), 0);
}

function tookTooLong(milliseconds: number): Error {
  return new Error(`an input took ${milliseconds.toFixed(1)} ms`);
}

/** Measurements of the heap at moments of rest. */
class Memory {
  readonly heap: number[] = [];
  private next: number;

  /** @param count number of inputs of the campaign @param done those of earlier processes */
  constructor(
    private readonly count: number,
    done: number,
  ) {
    this.next = done + count / LOOKS;
  }

  measure(): void {
    if (globalThis.gc === undefined) return;
    globalThis.gc();
    this.heap.push(process.memoryUsage().heapUsed);
  }

  /** Call this with the number of inputs so far, for a target without a state. */
  passed(inputs: number): void {
    if (inputs < this.next) return;
    this.next += this.count / LOOKS;
    this.measure();
  }
}
