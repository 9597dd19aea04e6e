import type { Clock, Cluster, FailureTimeouts, Timer, Timers } from '@coterie/sdk';

export const RENEWALS_PER_LEASE = 8;

export function timeoutsOf(cluster: Cluster): FailureTimeouts {
  // The port's type makes the timeouts optional, so fall back on corosync's defaults.
  return cluster.failureTimeouts ?? { token: 3000, consensus: 3600 };
}

/** A deadline that the daemon keeps postponing. If it passes, the daemon was frozen, and its knowledge is stale. */
export class Lease {
  until = 0;
  private readonly timer: Timer;

  /** @param renewed is told whether the lease had expired before this renewal */
  constructor(
    timers: Timers,
    private readonly clock: Clock,
    private readonly duration: () => number,
    private readonly renewed: (expired: boolean) => void,
  ) {
    this.timer = timers.timer(() => this.renew());
  }

  get valid(): boolean {
    return this.clock.now() < this.until;
  }

  start(): void {
    if (!this.timer.running) this.extend(this.clock.now());
  }

  stop(): void {
    this.timer.stop();
  }

  private renew(): void {
    const now = this.clock.now();
    const expired = now >= this.until;
    this.extend(now);
    this.renewed(expired);
  }

  private extend(now: number): void {
    const duration = this.duration();
    this.until = now + duration;
    this.timer.start(duration / RENEWALS_PER_LEASE);
  }
}
