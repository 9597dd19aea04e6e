import type { NodeId } from '@coterie/sdk';
import type { TotemSettings } from '../settings.js';
import { MAX_NODES } from '../wire/header.js';
import type { NodeSet } from './node-set.js';

/** A node, and another one whose nodelist does not have it. */
export type Refusal = readonly [unlisted: NodeId, by: NodeId];

/** Is the node missing in this node's nodelist? Then no token can go there. Without a nodelist every node counts as listed. */
export function isUnlisted({ votes, nodeId }: TotemSettings, id: NodeId): boolean {
  return votes?.has(nodeId) === true && !votes.has(id);
}

/** Which nodes do not list which others, as far as the joins of this membership round tell. */
export class Refusals {
  private readonly unlistedBy = new Map<NodeId, NodeSet>();

  /** Notes a join, this node's own too. */
  heard(from: NodeId, unlisted: NodeSet = []): void {
    // Nodes that do not exist must not fill the memory.
    if (this.unlistedBy.size >= MAX_NODES) this.unlistedBy.clear();
    if (unlisted.length === 0) this.unlistedBy.delete(from);
    else this.unlistedBy.set(from, unlisted);
  }

  has(unlisted: NodeId, by: NodeId): boolean {
    return this.unlistedBy.get(by)?.includes(unlisted) === true;
  }

  /** Ends the round. @returns the refusals that have kept a node out of the new ring, by that node */
  ringFormed(members: NodeSet): ReadonlyMap<NodeId, Refusal> {
    const outside = new Map<NodeId, Refusal>();
    for (const [by, unlisted] of this.unlistedBy) {
      const isMember = members.includes(by);
      for (const id of unlisted)
        if (members.includes(id) !== isMember) outside.set(isMember ? id : by, [id, by]);
    }
    this.unlistedBy.clear();
    return outside;
  }
}
