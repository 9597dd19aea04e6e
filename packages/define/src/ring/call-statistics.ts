import type { Ports } from './ports.js';
import type { Version } from '../definition/version.js';
import { TALLIED, addCall, type Tally } from '../handlers/call-tally.js';

/** Returns the name of a handler as a part of a counter's key. */
export function counterNameOf(name: string): string {
  return name.replace(/[^\w-]/g, '_').slice(0, 100);
}

/**
 * Counts the commands and actions that this node runs, as `stats.ENGINE.call.NAME.*`, or its queries, as
 * `stats.ENGINE.query.NAME.*`.
 */
export class CallStatistics {
  private readonly byName = new Map<string, Tally>();

  constructor(
    private readonly version: Version,
    private readonly ports: Ports,
    private readonly kind: 'call' | 'query' = 'call',
  ) {}

  /** @param began the start of the call, by the monotonic clock */
  add(name: string, failed: boolean, began: number, ended = this.ports.Clock.now()): void {
    const counters = this.countersOf(name);
    if (counters !== undefined) addCall(counters, failed, ended - began);
  }

  /** Adds what another thread has counted. */
  merge(tallies: ReadonlyMap<string, Tally>): void {
    for (const [name, tally] of tallies)
      this.countersOf(name)?.forEach((counter, at) => (counter.value += tally[at]!.value));
  }

  /** Creates no counters for an unknown name, because clients can send any name. */
  private countersOf(name: string): Tally | undefined {
    const { byName, version, kind } = this;
    if (byName.has(name)) return byName.get(name);
    const isKnown =
      kind === 'query' ? version.queries.has(name) : version.commands.has(name) || version.actions.has(name);
    if (!isKnown) return undefined;
    const counters = TALLIED.map((what) =>
      this.ports.Counters.counter(`${kind}.${counterNameOf(name)}.${what}`),
    );
    byName.set(name, counters);
    return counters;
  }
}
