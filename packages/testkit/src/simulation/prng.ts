import type { Random } from '@coterie/sdk';

/** Deterministic pseudo-random numbers (mulberry32). */
export class Prng implements Random {
  constructor(private state: number) {}

  /** Uniform in [0, 1). */
  next(): number {
    this.state = (this.state + 0x6d2b79f5) | 0;
    let t = Math.imul(this.state ^ (this.state >>> 15), 1 | this.state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  }

  below(bound: number): number {
    return Math.floor(this.next() * bound);
  }

  /** Uniform in [low, high), fractional. */
  between(low: number, high: number): number {
    return low + this.next() * (high - low);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  /** @throws RangeError if there is nothing to pick from */
  pick<T>(from: readonly T[]): T {
    if (from.length === 0) throw new RangeError('nothing to pick from');
    return from[this.below(from.length)] as T;
  }

  /** Returns the function that takes the generator back to its present state. */
  mark(): () => void {
    const { state } = this;
    return () => void (this.state = state);
  }

  /** A separate generator for one part of the simulation, so that it does not change the numbers of the others. */
  fork(): Prng {
    return new Prng(this.below(0x100000000));
  }
}
