import type { Counter } from '@coterie/contract';
import type { Ports } from './ports.js';
import type { Version } from '../definition/version.js';

/** Upper bounds of the buckets of latencies. */
const BOUNDS_MS = [1, 2, 5, 10, 20, 50, 100, 250, 1000, 5000, 30_000];

interface CallCounters {
  readonly calls: Counter;
  readonly errors: Counter;
  readonly microseconds: Counter;
  readonly buckets: readonly Counter[];
}

/** Returns the name of a command or an action as a part of a counter's key. */
export function counterNameOf(name: string): string {
  return name.replace(/[^\w-]/g, '_').slice(0, 100);
}

/** Counts the commands and actions that this node runs, as `stats.ENGINE.call.NAME.*`. */
export class CallStatistics {
  private readonly byName = new Map<string, CallCounters>();

  constructor(
    private readonly version: Version,
    private readonly ports: Ports,
  ) {}

  /** @param began the start of the call, by the monotonic clock */
  add(name: string, failed: boolean, began: number): void {
    const counters = this.byName.get(name) ?? this.create(name);
    if (counters === undefined) return;
    const milliseconds = this.ports.Clock.now() - began;
    counters.calls.value++;
    counters.errors.value += Number(failed);
    counters.microseconds.value += Math.round(1000 * milliseconds);
    const bucket = counters.buckets[BOUNDS_MS.findIndex((bound) => milliseconds <= bound)];
    if (bucket !== undefined) bucket.value++;
  }

  /** Creates no counters for an unknown name, because clients can send any name. */
  private create(name: string): CallCounters | undefined {
    if (!this.version.commands.has(name) && !this.version.actions.has(name)) return undefined;
    const key = counterNameOf(name);
    const counter = (what: string): Counter => this.ports.Counters.counter(`call.${key}.${what}`);
    const counters = {
      calls: counter('count'),
      errors: counter('errors'),
      microseconds: counter('microseconds'),
      buckets: BOUNDS_MS.map((bound) => counter(`ms_${bound}`)),
    };
    this.byName.set(name, counters);
    return counters;
  }
}
