import type { Clock, Cluster, Timers } from '@coterie/sdk';
import { Lease, timeoutsOf } from './lease.js';

// If a daemon was frozen for long enough that its programs have ended, its information about quorum may be out of date
// when it resumes. So it waits for another `token` plus `consensus` before it starts the configured programs that
// require quorum.

/** The lease of programs that require quorum. It lasts as long as the others wait before they evict this node. */
export class QuorumLease {
  private readonly lease: Lease;
  /** After a freeze, the verdict on quorum is stale until the ring's own timeouts have passed. */
  private staleUntil: number | undefined;

  constructor(
    private readonly cluster: Cluster,
    timers: Timers,
    clock: Clock,
    listener: { renewed(): void; recovered(): void },
  ) {
    const renewed = (expired: boolean): void => {
      if (expired) this.staleUntil = this.lease.until;
      listener.renewed();
      if (clock.now() < (this.staleUntil ?? Infinity)) return;
      this.staleUntil = undefined;
      listener.recovered();
    };
    this.lease = new Lease(timers, clock, () => this.duration, renewed);
  }

  get duration(): number {
    const { token, consensus } = timeoutsOf(this.cluster);
    return Math.floor(token + consensus);
  }

  get until(): number {
    return this.lease.until;
  }

  /** Whether the node's verdict on quorum is up to date. The first call starts the renewals. */
  isCurrent(): boolean {
    this.lease.start();
    return this.lease.valid && this.staleUntil === undefined;
  }
}
