import type { NodeId } from '@coterie/contract';
import type { RingContext } from './context.js';
import type { NodeSet } from './node-set.js';

/** A node that gathers has fallen silent when so many of its joins in a row are missing. */
const MISSED_JOINS = 4;

/** Detects the nodes that this one no longer reaches while a ring is being formed. All times are milliseconds of the clock. */
export class Silence {
  private gatheringSince = 0;
  /** When something last happened that can complete a consensus. Nodes that take the commit token then send no more joins. */
  private newsAt = 0;
  /** All nodes have agreed with this one since it began to gather. */
  private agreed = false;

  constructor(private readonly r: RingContext) {}

  begin(now: number): void {
    this.gatheringSince = this.newsAt = now;
    this.agreed = false;
  }

  /** To be called before a join is noted. */
  joinComes(from: NodeId, now: number): void {
    if (!this.r.disturbances.isHeard(from, now, this.gap)) this.newsAt = now;
  }

  allAgree(): void {
    this.agreed = true;
  }

  /** Has a join of this node come in the last milliseconds, and since the token was lost? */
  hasGathered(id: NodeId, now: number, within: number): boolean {
    return this.r.disturbances.isHeard(id, now, Math.min(within, now - this.gatheringSince));
  }

  /** Those that send no joins at present. */
  silent(nodes: NodeSet, now: number): NodeSet {
    return nodes.filter((id) => !this.hasGathered(id, now, this.gap));
  }

  /**
   * Those that are silent, and those that do not answer the transport: joins alone do not show that their sender hears this node.
   * @param patience for how long a node may be silent that waits for a commit token to come round
   */
  unreached(nodes: NodeSet, now: number, patience: number): NodeSet {
    const { ports } = this.r;
    const peers = ports.transport.links?.().flatMap((link) => link.peers ?? []) ?? [];
    const down = new Set(peers.map(({ nodeId }) => nodeId));
    for (const { nodeId, up } of peers) if (up) down.delete(nodeId);
    return nodes.filter(
      (id) => down.has(id) || !this.hasGathered(id, now, patience) || this.brokeOff(id, now),
    );
  }

  /**
   * Nobody is missing and still there is no ring, so this node may be the one that is not heard. Has the other one stopped its joins
   * without a reason to commit? Then this node would miss the join that declares it failed.
   */
  private brokeOff(id: NodeId, now: number): boolean {
    const { disturbances, membership, state, isRepresentative, committedAt } = this.r;
    const hasCommitToken = state === 'commit' && !isRepresentative;
    if (!this.agreed || hasCommitToken || membership.failed.length > 0) return false;
    const calmSince = Math.max(this.newsAt, committedAt) + this.gap;
    return disturbances.isHeard(id, now, now - calmSince) && !disturbances.isHeard(id, now, this.gap);
  }

  /** Milliseconds without a join after which a node counts as silent. */
  get gap(): number {
    return MISSED_JOINS * this.r.joinPace.longest + this.r.settings.sendJoin;
  }
}
