import type { Prng } from '@coterie/testkit';
import { cpuMs } from './cpu-time.js';

/** The inputs of one run, which are either new or recorded. */
export class Source {
  /** The inputs so far, if this source keeps them. */
  private readonly record: Record;
  private last: Uint8Array = new Uint8Array(0);
  private readonly durations: Float64Array;
  /** The slowest input, if this source does not keep the inputs. */
  slowest: { readonly input: Uint8Array; readonly took: number } | undefined;
  /** The number of inputs with each outcome. */
  readonly outcomes = new Map<string, number>();
  private at = 0;

  private constructor(
    private readonly count: number,
    private readonly keep: boolean,
    private readonly random: Prng | undefined,
    private readonly recorded: readonly Uint8Array[],
    private readonly rested: () => void,
  ) {
    this.record = new Record(keep ? count : 0);
    this.durations = new Float64Array(keep ? count : 0);
  }

  /** @param keep whether to keep the inputs @param rested called by {@link rest} */
  static fresh(random: Prng, count: number, keep: boolean, rested: () => void): Source {
    return new Source(count, keep, random, [], rested);
  }

  static of(inputs: readonly Uint8Array[]): Source {
    return new Source(inputs.length, true, undefined, inputs, () => undefined);
  }

  /** Returns the next recorded input, or a new one from `make`, or undefined at the end. It is valid until the next call. */
  next(make: (random: Prng) => Uint8Array): Uint8Array | undefined {
    if (this.at === this.count) return undefined;
    const input = this.random === undefined ? this.recorded[this.at]! : make(this.random);
    if (this.keep) this.record.add(input);
    this.last = input;
    this.at++;
    return input;
  }

  /** The inputs so far, or only the last one if this source does not keep them. */
  get taken(): readonly Uint8Array[] {
    return this.keep ? this.record.list() : [this.last.slice()];
  }

  /** Milliseconds that each input took. Empty if this source does not keep the inputs. */
  get times(): Readonly<Float64Array> {
    return this.durations;
  }

  /** Number of inputs that are still to come. */
  get left(): number {
    return this.count - this.at;
  }

  /** The clock for {@link took}. New inputs get the cheap one, which is an upper bound: those that seem slow are repeated. */
  now(): number {
    return this.random === undefined ? cpuMs() : performance.now();
  }

  /** Call this after each input with its duration and outcome. */
  took(milliseconds: number, outcome: string): void {
    if (this.keep) this.durations[this.at - 1] = milliseconds;
    else if (this.slowest === undefined || milliseconds > this.slowest.took)
      this.slowest = { input: this.last.slice(), took: milliseconds };
    this.outcomes.set(outcome, (this.outcomes.get(outcome) ?? 0) + 1);
  }

  /** Call this when the target holds only memory that it would keep for ever, so that the campaign can measure the heap. */
  rest(): void {
    this.rested();
  }
}

/** Inputs in one buffer outside of the heap, so that they do not disturb its measurement. */
class Record {
  private bytes = new Uint8Array(1 << 16);
  private readonly ends: Float64Array;
  private length = 0;

  /** @param capacity largest number of inputs */
  constructor(capacity: number) {
    this.ends = new Float64Array(capacity);
  }

  add(input: Uint8Array): void {
    const start = this.ends[this.length - 1] ?? 0;
    const end = start + input.length;
    if (end > this.bytes.length) {
      const larger = new Uint8Array(Math.max(end, 2 * this.bytes.length));
      larger.set(this.bytes.subarray(0, start));
      this.bytes = larger;
    }
    this.bytes.set(input, start);
    this.ends[this.length++] = end;
  }

  list(): Uint8Array[] {
    const ends = this.ends.subarray(0, this.length);
    return Array.from(ends, (end, i) => this.bytes.slice(ends[i - 1] ?? 0, end));
  }
}
