import type { Cluster, Codec, Outbox } from '@coterie/contract';
import type { Participation } from './participation.js';
import type { RingFollower } from './ring-follower.js';

const MAX_WAITING = 100_000;

/** The SDK's `Outbox` for one instance of an engine. */
export class EngineOutbox implements Outbox, RingFollower {
  readonly duringSync: EngineOutbox;
  private waiting: (() => boolean)[] = [];

  /** @param filled the outboxes of all engines in which messages wait */
  constructor(
    private readonly cluster: Cluster,
    private readonly participation: Participation,
    private readonly filled: Set<EngineOutbox>,
    private readonly waitsForSync = true,
  ) {
    this.duringSync = waitsForSync ? new EngineOutbox(cluster, participation, filled, false) : this;
  }

  send<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): void {
    const attempt = () => this.cluster.multicast(fn, codec, value, tail);
    if (this.waiting.length === 0 && !this.paused && attempt()) return;
    if (this.waiting.length >= MAX_WAITING) throw new RangeError(`${MAX_WAITING} messages wait already`);
    this.waiting.push(this.participation.callers?.bind(attempt) ?? attempt);
    this.filled.add(this);
  }

  flush(): boolean {
    // Members that have synchronised without this engine would not understand messages that belong to its old state.
    if (this.participation.suspended !== undefined) this.clear();
    else if (!this.paused) {
      const left = this.waiting.findIndex((attempt) => !attempt());
      if (left < 0) this.clear();
      else this.waiting.splice(0, left);
    }
    return this.waiting.length === 0;
  }

  end(): void {
    this.clear();
    this.duringSync.clear();
  }

  private get paused(): boolean {
    return this.waitsForSync && this.cluster.synchronising;
  }

  private clear(): void {
    this.waiting = [];
    this.filled.delete(this);
  }
}
