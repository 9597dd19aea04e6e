import type { Clock } from '@coterie/contract';

/** A map whose entries expire. Beyond `maxSize`, the oldest entries are evicted. */
export class ExpiringMap<V> {
  private readonly all = new Map<string, { readonly value: V; readonly until: number }>();
  private lastExpiry = -Infinity;

  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private readonly maxSize: number,
  ) {}

  get isEmpty(): boolean {
    if (this.all.size > 0 && this.clock.now() >= this.lastExpiry) this.all.clear();
    return this.all.size === 0;
  }

  get(key: string): V | undefined {
    const entry = this.all.get(key);
    return entry !== undefined && this.clock.now() < entry.until ? entry.value : undefined;
  }

  set(key: string, value: V, milliseconds: number): void {
    const { all } = this;
    const until = this.clock.now() + milliseconds;
    this.lastExpiry = Math.max(this.lastExpiry, until);
    all.delete(key);
    all.set(key, { value, until });
    if (all.size > this.maxSize) all.delete(all.keys().next().value!);
  }

  /** The keys, each with the milliseconds that it has left. */
  remaining(): [key: string, milliseconds: number][] {
    const now = this.clock.now();
    return [...this.all].flatMap(([key, { until }]): [string, number][] =>
      until > now ? [[key, until - now]] : [],
    );
  }
}
