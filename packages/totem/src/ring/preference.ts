import type { NodeId } from '@coterie/contract';
import type { RingContext } from './context.js';
import type { NodeSet } from './node-set.js';
import { union } from './node-set.js';

/** Decides who stays when not all nodes can be in the next ring. */
export class Preference {
  private readonly votes: ReadonlyMap<NodeId, number>;
  /** The ring that this node comes from, if it has the majority. It never loses a member to a node that comes. */
  private readonly staying: NodeSet;

  constructor({ settings, membership: { members, proc } }: RingContext) {
    this.votes = settings.votes ?? new Map();
    const all = union(union(members, proc), [...this.votes.keys()]);
    this.staying = 2 * this.sum(members) > this.sum(all) ? members : [];
  }

  /** This node comes from a ring with the majority. */
  get isCertain(): boolean {
    return this.staying.length > 0;
  }

  /**
   * Negative: the first one goes. Votes decide, then the lower id.
   * @param others what counts more than votes, in the same way
   */
  compare(a: NodeId, b: NodeId, others = 0): number {
    return this.stays(a) - this.stays(b) || others || this.votesOf(a) - this.votesOf(b) || b - a;
  }

  private stays(id: NodeId): number {
    return this.staying.includes(id) ? 1 : 0;
  }

  private votesOf(id: NodeId): number {
    return this.votes.get(id) ?? 1;
  }

  private sum(nodes: NodeSet): number {
    return nodes.reduce((sum, id) => sum + this.votesOf(id), 0);
  }
}
