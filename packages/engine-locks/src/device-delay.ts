import type { Clock, Cluster, Logger, NodeEvent, NodeId, Session, Timer, Timers, Votes } from '@coterie/sdk';
import type { LockTable } from './lock-table.js';
import { LOCK_DELAY_MS } from './timing.js';

export interface DeviceDelayPorts {
  readonly cluster: Cluster;
  readonly votes: Votes;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Logger;
}

/**
 * The lock-delay with a quorum device, whose server gives the vote to one side before the other side knows that it has
 * lost it. docs/internals/keeper.md derives the times.
 */
export class DeviceDelay {
  private readonly names = new Set<string>();
  /** After a time without quorum, the other side may have any lock. */
  private coversAll = false;
  private hadQuorum = false;
  /** When holders were evicted, until the next verdict. */
  private evictedAt: number | undefined;
  private until = 0;
  /** The nodes that have sent LEAVE since the last synchronisation. Their programs have lost their locks already. */
  private readonly goodbyes = new Set<NodeId>();
  private readonly timer: Timer;

  constructor(
    private readonly ports: DeviceDelayPorts,
    private readonly table: LockTable,
    over: () => void,
  ) {
    this.timer = ports.timers.timer(() => {
      if (this.evictedAt !== undefined) return;
      this.names.clear();
      this.coversAll = false;
      over();
    });
  }

  covers(name: string): boolean {
    return this.coversAll || this.names.has(name);
  }

  follow(event: NodeEvent): void {
    if (event.kind === 'synchronised') this.goodbyes.clear();
    else if (event.kind === 'join' && event.goodbye) this.goodbyes.add(event.from);
    else if (event.kind === 'join') this.goodbyes.delete(event.from);
  }

  /** Call this before the table forgets sessions that have ended with their node. */
  sessionsEnded(ended: (session: Session) => boolean): void {
    if (this.ports.votes.device?.() === undefined) return;
    for (const { name } of this.table.heldBy(
      (session) => ended(session) && !this.goodbyes.has(session.node),
    )) {
      this.names.add(name);
      this.evictedAt = this.ports.clock.now();
    }
    this.update();
  }

  quorumChanged(quorate: boolean): void {
    if (quorate) this.update();
    else this.hadQuorum = false;
  }

  /** Call this after each synchronisation, before programs are told of grants. */
  update(): void {
    const { cluster, votes, clock, log } = this.ports;
    if (cluster.synchronising || !cluster.quorate) return;
    const { hadQuorum, evictedAt } = this;
    this.hadQuorum = true;
    this.evictedAt = undefined;
    const device = votes.device?.();
    if (!device?.contested) {
      if (this.coversAll || this.names.size > 0) this.timer.start(LOCK_DELAY_MS);
      return;
    }
    const now = clock.now();
    const since = hadQuorum ? evictedAt : now;
    if (since === undefined) return;
    this.coversAll ||= !hadQuorum;
    const half = device.timeout / 2;
    // The other side may install its ring up to `consensus` later.
    const skew = Math.max(half, cluster.failureTimeouts?.consensus ?? 0);
    this.until = Math.max(this.until, Math.max(now, since + skew) + half + LOCK_DELAY_MS);
    const delay = Math.ceil(this.until - now);
    this.timer.start(delay);
    const locks = this.coversAll ? 'locks' : 'their locks';
    log.info(
      `absent nodes may still count the vote of the quorum device, so ${locks} are granted in ${delay} ms`,
    );
  }
}
