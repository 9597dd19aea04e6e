import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '../settings.js';
import { MAX_NODES } from '../wire/header.js';
import type { RingContext } from './context.js';
import type { NodeSet } from './node-set.js';

/**
 * Token timeouts until a member tries again with a node that a nodelist keeps out. The member at the other end of the refusal begins
 * as soon as it hears that node after a reload, so the others hardly need to. Only with multicast does it hear the node all along.
 */
const BYSTANDER_WAIT = 256;
const UNLISTED_WAIT = 16;

/** A node, and another one whose nodelist does not have it. */
export type Refusal = readonly [unlisted: NodeId, by: NodeId];

/** Is the node missing in this node's nodelist? Then no token can go there. Without a nodelist every node counts as listed. */
export function isUnlisted({ votes, nodeId, admitsUnlisted }: TotemSettings, id: NodeId): boolean {
  return !admitsUnlisted && votes?.has(nodeId) === true && !votes.has(id);
}

/** Which nodes do not list which others, as far as the joins of this membership round tell. */
export class Refusals {
  private readonly unlistedBy = new Map<NodeId, NodeSet>();

  /** Notes a join of this node. The others may go by it even if a reload has changed the nodelist since. */
  told(me: NodeId, unlisted: NodeSet): void {
    if (unlisted.length > 0) this.unlistedBy.set(me, unlisted);
  }

  /** Notes a join of another node. */
  heard(from: NodeId, unlisted: NodeSet = []): void {
    // Nodes that do not exist must not fill the memory.
    if (this.unlistedBy.size >= MAX_NODES) this.unlistedBy.clear();
    if (unlisted.length === 0) this.unlistedBy.delete(from);
    else this.unlistedBy.set(from, unlisted);
  }

  has(unlisted: NodeId, by: NodeId): boolean {
    return this.unlistedBy.get(by)?.includes(unlisted) === true;
  }

  /** Ends the round. @returns the refusals that have kept a node out of the new ring, by that node; one of `me` if there are several */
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

/** A ring is installed: names the nodes that nodelists keep out. @returns the token timeouts for which each of them does not end the ring */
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
    waits.set(out, by === me ? 0 : id === me ? UNLISTED_WAIT : BYSTANDER_WAIT);
  }
  return waits;
}

/** Where unlisted nodes are admitted, they have no vote. */
export function votesOf({ votes, admitsUnlisted }: TotemSettings, id: NodeId): number {
  return votes?.get(id) ?? (admitsUnlisted ? 0 : 1);
}
