import type { Random } from '@coterie/sdk';

/** A deterministic generator of pseudo-random numbers. It uses the mulberry32 algorithm. */
export class Prng implements Random {
  constructor(private state: number) {}

  /** Returns a uniformly distributed number that is at least 0 and less than 1. */
  next(): number {
    this.state = (this.state + 0x6d2b79f5) | 0;
    let t = Math.imul(this.state ^ (this.state >>> 15), 1 | this.state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  }

  below(bound: number): number {
    return Math.floor(this.next() * bound);
  }

  /**
   * Returns a uniformly distributed number, not necessarily an integer, that is at least `low` and less than `high`.
   */
  between(low: number, high: number): number {
    return low + this.next() * (high - low);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  /**
   * Returns a random element of the array.
   * @throws RangeError if the array is empty
   */
  pick<T>(from: readonly T[]): T {
    if (from.length === 0) throw new RangeError('nothing to pick from');
    return from[this.below(from.length)] as T;
  }

  /** Returns a function that resets the generator to its current state. */
  mark(): () => void {
    const { state } = this;
    return () => void (this.state = state);
  }

  /**
   * Returns a separate generator for one part of the simulation. Drawing numbers from it does not affect the numbers
   * that other parts receive.
   */
  fork(): Prng {
    return new Prng(this.below(0x100000000));
  }
}
