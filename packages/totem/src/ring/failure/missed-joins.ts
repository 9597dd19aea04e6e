import type { NodeId } from '@coterie/contract';
import type { Join } from '../../wire/join.js';
import type { NodeSet } from '../node-set.js';
import type { FailureContext } from './context.js';

/** The number of missed joins from which a member can be unreliable. A single join gets lost anywhere. */
const MIN_MISSED = 2;

/**
 * Counts the joins that were lost between this node and each member since the ring ended. If two members declare each
 * other failed, that shows which of them has the fault.
 */
export class MissedJoins {
  /** For each member, its first join with the present ring sequence and number of nodes. */
  private readonly first = new Map<NodeId, { readonly join: Join; readonly at: number }>();
  /**
   * Whether each node reports unheard ones, once that is known. corosync nodes do not. In a ring with them, all nodes
   * have to decide conflicts by the same greedy rule.
   */
  private readonly reporting = new Map<NodeId, boolean>();

  constructor(private readonly r: FailureContext<'lease' | 'joinPace'>) {}

  ringEnded(): void {
    const { me, membership, peers, ports } = this.r;
    peers.missed.clear();
    this.first.clear();
    const heardAt = ports.clock.now();
    for (const id of membership.members) if (id !== me) peers.missed.set(id, { heardAt, missed: 0 });
  }

  joined(join: Join): void {
    const { systemFrom: from, ringSequence, proc, unheard } = join;
    if (!this.r.peers.missed.has(from) || join.nodeId === 0) return;
    this.heard(from, unheard);
    const { lease, settings, ports } = this.r;
    const now = ports.clock.now();
    const first = this.first.get(from);
    if (unheard !== undefined) this.reporting.set(from, true);
    else if (first?.join.ringSequence !== ringSequence || first.join.proc.length !== proc.length)
      this.first.set(from, { join, at: now });
    // A node that grants leases is not corosync. Its report is missing only because it has begun another round.
    else if (!join.grantsLeases && now - first.at > lease.silence.gap + settings.join)
      this.reporting.set(from, false);
  }

  /** @param unheard the nodes whose joins do not reach the sender */
  heard(from: NodeId, unheard: NodeSet = []): void {
    const { me, peers, ports } = this.r;
    const member = peers.missed.get(from);
    if (member === undefined) return;
    // A deaf member's links return one by one. A node that it hears again must judge it as the other members do.
    const oneWay = unheard.filter((id) => peers.unheard.get(id)?.has(from) === false);
    member.missed = this.missedBy(from) + (unheard.includes(me) || oneWay.length > 1 ? MIN_MISSED : 0);
    member.heardAt = ports.clock.now();
  }

  /**
   * The members that have missed far more than the best one. If all have missed many, the fault is here. Missed pings count
   * too, because they also show a member whose joins all arrive, but which hardly receives.
   */
  get unreliable(): NodeSet {
    const { peers, membership } = this.r;
    if (membership.proc.some((id) => this.reporting.get(id) === false)) return [];
    const ids = [...peers.missed.keys()];
    const misses = ids.map((id) => this.missedBy(id) + (peers.pinged.get(id)?.penalty.recentMisses ?? 0));
    const least = Math.min(...misses);
    return ids.filter((_, i) => misses[i]! >= MIN_MISSED + 2 * least);
  }

  hasReported(id: NodeId): boolean {
    return this.reporting.get(id) === true;
  }

  private missedBy(id: NodeId): number {
    const { joinPace, settings, ports } = this.r;
    const { heardAt, missed } = this.r.peers.missed.get(id)!;
    const intervals = (ports.clock.now() - heardAt) / (joinPace.maxInterval + settings.sendJoin);
    return missed + Math.max(0, Math.round(intervals) - 1);
  }
}
