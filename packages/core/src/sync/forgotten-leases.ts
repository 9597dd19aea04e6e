import type { Clock, Logger, NodeId, Timer, Timers } from '@coterie/contract';
import type { ClusterState } from '../engines/cluster-state.js';

export interface ForgottenLeasesPorts {
  readonly state: Pick<ClusterState, 'nodeId' | 'view' | 'verdict' | 'withhold'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Logger;
  /** Returns the votes of the nodes in the nodelist. */
  votes(): ReadonlyMap<NodeId, number> | undefined;
  /** Returns the length of a lease on the current ring, in milliseconds. */
  lease(): number;
}

/**
 * Waits for the leases that nodes have granted before they restarted. An absent voter may still count on such a lease,
 * answer reads and keep its locks. If the members that remember their leases have a majority, one of them has waited for
 * that voter before the ring formed. Otherwise the engines get no quorum until the forgotten leases have run out.
 */
export class ForgottenLeases {
  /** When this node started, or -Infinity once a ring has shown that nobody counts on a lease from before. */
  private startedAt: number;
  /** The members of the current ring that have just started, and when the last lease that they may have granted ends. */
  private readonly started = new Set<NodeId>();
  private until = -Infinity;
  private readonly timer: Timer;

  constructor(private readonly ports: ForgottenLeasesPorts) {
    this.startedAt = ports.clock.now();
    this.timer = ports.timers.timer(() => ports.state.withhold(false));
  }

  /**
   * Called when a ring is installed. Returns the milliseconds for which an absent voter may count on a lease that this
   * node has forgotten, or 0.
   */
  begin(): number {
    const { state, clock } = this.ports;
    this.started.clear();
    this.until = -Infinity;
    this.timer.stop();
    state.withhold(false);
    const remaining = Math.ceil(this.startedAt + this.ports.lease() - clock.now());
    if (remaining <= 0 || this.absentVoters.length === 0) return 0;
    this.record(state.nodeId, remaining);
    return remaining;
  }

  /** Records what {@link begin} has returned on a member. These reports arrive before the verdict on quorum. */
  record(from: NodeId, milliseconds: number): void {
    const { state, clock } = this.ports;
    const now = clock.now();
    this.started.add(from);
    this.until = Math.max(this.until, now + Math.min(milliseconds, this.ports.lease()));
    if (this.areHonoured) return;
    state.withhold(true);
    this.timer.start(this.until - now);
  }

  synchronised(): void {
    const { state, clock, log } = this.ports;
    if (this.areHonoured) this.startedAt = -Infinity;
    else if (this.timer.running && state.verdict)
      log.info(
        `quorum depends on node ${[...this.started].join(', ')}, which has just started, so the engines wait ` +
          `${Math.ceil(this.until - clock.now())} ms for the lease of the absent node ${this.absentVoters.join(', ')} to end`,
      );
  }

  /** Whether all voters are present, or the members that remember their leases have a majority of the votes. */
  private get areHonoured(): boolean {
    const { members } = this.ports.state.view;
    let balance = 0;
    for (const [id, votes] of this.ports.votes() ?? [])
      balance += members.includes(id) && !this.started.has(id) ? votes : -votes;
    return balance > 0 || this.absentVoters.length === 0;
  }

  private get absentVoters(): NodeId[] {
    const { members } = this.ports.state.view;
    return [...(this.ports.votes() ?? [])].flatMap(([id, votes]) =>
      votes > 0 && !members.includes(id) ? id : [],
    );
  }
}
