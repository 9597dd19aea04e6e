import type { NodeId } from '@coterie/contract';
import type { NodeSet } from '../node-set.js';
import type { FailureContext } from './context.js';

// In a round with nodes that ignore renewals, a node treats each join that it receives as a promise from the sender.
//
// To keep these promises, the nodes do not continue without a member until the `consensus` timeout has passed since
// that member's last join. They wait less if the member has answered its eviction with a join that shows that it no
// longer counts their votes.
//
// A node that has resigned does not send renewals either. It treats joins as promises in the same way until its next
// ring has formed.

/** The number of consecutive missing joins after which a node in the gather state counts as silent. */
const MISSED_JOINS = 4;

export type SilenceContext = FailureContext<'joinPace' | 'isRepresentative' | 'committedAt'>;

/**
 * Detects the nodes that this one no longer reaches while a ring is being formed. All times are milliseconds of the
 * monotonic clock.
 */
export class Silence {
  private gatheringSince = 0;
  /**
   * The time of the last event that could complete a consensus. Nodes that then accept the commit token send no more
   * joins.
   */
  private changedAt = 0;
  /** Whether all nodes have agreed with this one since it entered the gather state. */
  private agreed = false;

  constructor(private readonly r: SilenceContext) {}

  begin(now: number): void {
    this.gatheringSince = this.changedAt = now;
    this.agreed = false;
  }

  /** Call this before a join is recorded. */
  joinReceived(from: NodeId, now: number): void {
    if (!this.r.peers.hasRecentJoin(from, now, this.gap)) this.changedAt = now;
  }

  allAgree(): void {
    this.agreed = true;
  }

  /**
   * Returns whether a join of this node has arrived in the last `within` milliseconds, and since the token was lost.
   */
  hasGathered(id: NodeId, now: number, within: number): boolean {
    return this.r.peers.hasRecentJoin(id, now, Math.min(within, now - this.gatheringSince));
  }

  /** Returns the nodes that currently send no joins. */
  silent(nodes: NodeSet, now: number): NodeSet {
    return nodes.filter((id) => !this.hasGathered(id, now, this.gap));
  }

  /**
   * Returns the nodes that are silent or do not answer the transport. Joins alone do not show that their sender
   * receives from this node.
   * @param graceMs how long a node may be silent while it waits for a commit token
   */
  unreached(nodes: NodeSet, now: number, graceMs: number): NodeSet {
    const { ports } = this.r;
    const peers = ports.transport.links?.().flatMap((link) => link.peers ?? []) ?? [];
    const down = new Set(peers.map(({ nodeId }) => nodeId));
    for (const { nodeId, up } of peers) if (up) down.delete(nodeId);
    const isSilent = (id: NodeId): boolean =>
      !this.hasGathered(id, now, graceMs) || this.hasStoppedJoins(id, now);
    return nodes.filter((id) => down.has(id) || (isSilent(id) && !this.waitsForResignation(id, now)));
  }

  /**
   * Returns whether a node has lately both gathered and answered a ping, so that its silence may be a short pause. It
   * has received this node's joins, and waits for the consensus timeout after the last one. Half of that is the margin.
   */
  private waitsForResignation(id: NodeId, now: number): boolean {
    const { peers, settings } = this.r;
    const within = settings.consensus / 2;
    const answeredAt = peers.pinged.get(id)?.answeredAt ?? -Infinity;
    return now - answeredAt < within && peers.hasRecentJoin(id, now, within);
  }

  /**
   * Returns whether a node has stopped its joins without a reason to commit. If no node is missing and still no ring
   * forms, this node's packets may not be arriving, and it may miss the join that declares it failed.
   */
  private hasStoppedJoins(id: NodeId, now: number): boolean {
    const { peers, membership, state, isRepresentative, committedAt } = this.r;
    const hasCommitToken = state === 'commit' && !isRepresentative;
    if (!this.agreed || hasCommitToken || membership.failed.length > 0) return false;
    const calmSince = Math.max(this.changedAt, committedAt) + this.gap;
    return peers.hasRecentJoin(id, now, now - calmSince) && !peers.hasRecentJoin(id, now, this.gap);
  }

  /** Milliseconds without a join after which a node counts as silent. */
  get gap(): number {
    return MISSED_JOINS * this.r.joinPace.maxInterval + this.r.settings.sendJoin;
  }
}
