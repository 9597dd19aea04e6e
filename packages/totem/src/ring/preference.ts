import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '../settings.js';
import type { RingContext } from './context.js';
import type { NodeSet } from './node-set.js';
import { union } from './node-set.js';
import { votesOf } from './nodelists.js';

/** Ranks nodes when not all of them can be in the next ring. */
export class Preference {
  private readonly settings: TotemSettings;
  /** This node's previous ring, if it had the majority. None of its voters is excluded in favour of a joining node. */
  private readonly staying: NodeSet;

  constructor({ settings, membership: { members, proc } }: RingContext) {
    this.settings = settings;
    const all = union(union(members, proc), [...(settings.votes?.keys() ?? [])]);
    this.staying = 2 * this.sum(members) > this.sum(all) ? members : [];
  }

  /** Whether this node comes from a ring with the majority. */
  get isCertain(): boolean {
    return this.staying.length > 0;
  }

  /**
   * Returns a negative number if `a` is excluded. A non-voter is excluded before any voter. Otherwise more votes win,
   * and then the lower id.
   * @param others a comparison of the same kind that takes precedence over the votes
   */
  compare(a: NodeId, b: NodeId, others = 0): number {
    const votesOfA = votesOf(this.settings, a);
    const votesOfB = votesOf(this.settings, b);
    const byRole = Math.sign(votesOfA) - Math.sign(votesOfB);
    return byRole || this.stays(a) - this.stays(b) || others || votesOfA - votesOfB || b - a;
  }

  private stays(id: NodeId): number {
    return this.staying.includes(id) ? 1 : 0;
  }

  private sum(nodes: NodeSet): number {
    return nodes.reduce((sum, id) => sum + votesOf(this.settings, id), 0);
  }
}
