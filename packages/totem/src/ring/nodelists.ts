import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '../settings.js';
import { MAX_NODES } from '../wire/header.js';
import type { RingContext } from './context.js';
import type { NodeSet } from './node-set.js';

/**
 * The backoff, in token timeouts, before a member retries a node that another member's nodelist excludes. That member
 * starts a round as soon as the node's packets arrive after a reload, so the others rarely need to. Only with multicast
 * do the packets arrive all the time.
 */
const BYSTANDER_BACKOFF_TIMEOUTS = 256;
const UNLISTED_BACKOFF_TIMEOUTS = 16;

/** A node, and another one whose nodelist does not have it. */
export type Refusal = readonly [unlisted: NodeId, by: NodeId];

/**
 * Returns whether the node is missing from this node's nodelist, so that no token can be sent to it. Without a nodelist
 * every node counts as listed.
 */
export function isUnlisted({ votes, nodeId, admitsUnlisted }: TotemSettings, id: NodeId): boolean {
  return !admitsUnlisted && votes?.has(nodeId) === true && !votes.has(id);
}

/** Tracks which nodes are missing from whose nodelist, from the joins of this membership round. */
export class Refusals {
  private readonly unlistedBy = new Map<NodeId, NodeSet>();

  /** Records this node's own join. The others may act on it even if a reload has changed the nodelist since. */
  recordOwn(me: NodeId, unlisted: NodeSet): void {
    if (unlisted.length > 0) this.unlistedBy.set(me, unlisted);
  }

  /** Records another node's join. */
  record(from: NodeId, unlisted: NodeSet = []): void {
    // Forged node ids must not exhaust the memory.
    if (this.unlistedBy.size >= MAX_NODES) this.unlistedBy.clear();
    if (unlisted.length === 0) this.unlistedBy.delete(from);
    else this.unlistedBy.set(from, unlisted);
  }

  has(unlisted: NodeId, by: NodeId): boolean {
    return this.unlistedBy.get(by)?.includes(unlisted) === true;
  }

  /** The nodes that some nodelist lacks. */
  get unlisted(): ReadonlySet<NodeId> {
    return new Set([...this.unlistedBy.values()].flat());
  }

  /**
   * Ends the round. Returns a refusal for each node that is excluded from the new ring, preferring those that involve
   * `me`.
   */
  ringFormed(members: NodeSet, me: NodeId): ReadonlyMap<NodeId, Refusal> {
    const outside = new Map<NodeId, Refusal>();
    for (const [by, unlisted] of this.unlistedBy) {
      const isMember = members.includes(by);
      for (const id of unlisted) {
        const out = isMember ? id : by;
        if (members.includes(id) !== isMember && !outside.get(out)?.includes(me)) outside.set(out, [id, by]);
      }
    }
    this.unlistedBy.clear();
    return outside;
  }
}

/** Logs the nodes that nodelists exclude from the installed ring. Returns the backoff of each, in token timeouts. */
export function settleRefusals({
  exclusions,
  membership,
  ports,
  me,
}: RingContext): ReadonlyMap<NodeId, number> {
  const waits = new Map<NodeId, number>();
  for (const [out, [id, by]] of exclusions.refusals.ringFormed(membership.newMembers, me)) {
    ports.log.warn(
      `node ${id} is not in the nodelist of node ${by}: the ring continues without node ${out}. Give all nodes the same corosync.conf`,
    );
    waits.set(out, by === me ? 0 : id === me ? UNLISTED_BACKOFF_TIMEOUTS : BYSTANDER_BACKOFF_TIMEOUTS);
  }
  return waits;
}

/** Where unlisted nodes are admitted, they have no vote. */
export function votesOf({ votes, admitsUnlisted }: TotemSettings, id: NodeId): number {
  return votes?.get(id) ?? (admitsUnlisted ? 0 : 1);
}
