import type { AgreedTime } from '@coterie/sdk';
import { MinHeap } from './min-heap.js';

/** Milliseconds: what ends within the same ones ends together, at their end. */
const GRAIN = 50;

/** Things that end at an agreed time. */
export class Deadlines<T> {
  /** By the time at which they end. */
  private readonly groups = new Map<number, Set<T>>();
  /** The keys of {@link groups}, and some that it no longer has. */
  private times = new MinHeap();

  /** @param end is called for each thing whose time has come, at the same place in the order on all members */
  constructor(
    private readonly time: AgreedTime,
    private readonly end: (item: T) => void,
  ) {
    time.onTick(() => this.tick());
  }

  add(item: T, until: number): void {
    // A member may have sent something that is no time.
    if (!(until < Infinity)) return;
    const at = rounded(until);
    const group = this.groups.get(at);
    if (group !== undefined) group.add(item);
    else {
      if (this.times.size > 2 * this.groups.size) this.times = new MinHeap(this.groups.keys());
      this.groups.set(at, new Set([item]));
      this.times.push(at);
    }
    this.time.wait(at);
  }

  delete(item: T, until: number): void {
    const at = rounded(until);
    const group = this.groups.get(at);
    if (group?.delete(item) && group.size === 0) this.groups.delete(at);
  }

  clear(): void {
    this.groups.clear();
    this.times = new MinHeap();
  }

  private tick(): void {
    const over: Set<T>[] = [];
    const { times, groups, time } = this;
    for (; times.size > 0; times.pop()) {
      const group = groups.get(times.min);
      if (group === undefined) continue;
      if (times.min > time.now) break;
      over.push(group);
      groups.delete(times.min);
    }
    if (times.size > 0) time.wait(times.min);
    for (const group of over) for (const item of group) this.end(item);
  }
}

function rounded(until: number): number {
  return Math.ceil(until / GRAIN) * GRAIN;
}
