import type { NodeId } from '@coterie/contract';
import type { Join } from '../../wire/join.js';
import { without, type NodeSet } from '../node-set.js';
import type { FailureContext } from './context.js';

// Once a node has received reports from all the nodes that it hears, these rules apply:
// - The representative routes the commit token around the broken links that were reported. If there is no such route,
//   it does not propose a ring.
// - A change to the list of failed nodes does not restart the consensus timeout for unheard nodes.
// - When two nodes have declared each other failed, the best set of connected nodes determines which of the two is
//   excluded. All nodes in that set know the links within the set, so they all make the same choice.

/**
 * Tracks who hears whom in a membership round. Each join names the nodes whose joins have not reached its sender, so a
 * node knows all links between its neighbours before the first of them declares another failed. These reports choose
 * routes and decide conflicts, but never evict a member by themselves.
 */
export class Connectivity {
  /** When this node left its last ring. */
  private beganAt = 0;
  /** When it last learnt of a further node, and how many it knows. */
  private grownAt = 0;
  private known = 0;

  constructor(private readonly r: FailureContext<'lease'>) {}

  /** Call this before each entry into the gather state. */
  gathering(): void {
    const { state, membership, peers, ports } = this.r;
    const now = ports.clock.now();
    if (state === 'operational' || state === 'recovery') {
      peers.unheard.clear();
      this.beganAt = this.grownAt = now;
    } else if (membership.proc.length !== this.known) this.grownAt = now;
    this.known = membership.proc.length;
  }

  /** For how many milliseconds this node has awaited all of {@link unheard}. */
  get waited(): number {
    return this.r.ports.clock.now() - this.grownAt;
  }

  /** Whether this node has waited long enough to tell an unreachable node from a lost join. */
  get isReportDue(): boolean {
    return this.waited >= Math.min(this.r.lease.silence.gap, this.r.settings.consensus / 2);
  }

  /** Whether all candidates that this node hears have reported. corosync nodes never do. */
  get isComplete(): boolean {
    const { me, membership, peers } = this.r;
    const heard = without(membership.proc, [me, ...membership.failed, ...this.unheard]);
    return heard.every((id) => peers.unheard.has(id));
  }

  /** The candidates for the next ring of which no join has arrived in this round, although several were due. */
  get unheard(): NodeSet {
    const { me, membership, peers, ports, settings } = this.r;
    if (!this.isReportDue) return [];
    const now = ports.clock.now();
    // The join that began the round is slightly older than the round.
    const within = now - this.beganAt + settings.join;
    return without(membership.proc, membership.failed).filter(
      (id) => id !== me && !peers.hasRecentJoin(id, now, within),
    );
  }

  /** Records the nodes that the sender of a join does not hear. Those that it has since declared failed remain. */
  record({ systemFrom: from, failed, unheard }: Join): void {
    if (unheard === undefined && !this.r.peers.unheard.has(from)) return;
    const all = [...(unheard ?? []), ...failed.filter((id) => this.isBroken(id, from))];
    this.r.peers.unheard.record(from, new Set(all));
  }

  /** Returns whether `to` has reported that it does not hear `from`. */
  isBroken(from: NodeId, to: NodeId): boolean {
    return this.r.peers.unheard.get(to)?.has(from) === true;
  }
}
