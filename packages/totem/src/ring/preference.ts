import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '../settings.js';
import type { RingContext } from './context.js';
import type { NodeSet } from './node-set.js';
import { union } from './node-set.js';
import { votesOf } from './nodelists.js';

/** Decides who stays when not all nodes can be in the next ring. */
export class Preference {
  private readonly settings: TotemSettings;
  /** The ring that this node comes from, if it has the majority. It never loses a voter to a node that comes. */
  private readonly staying: NodeSet;

  constructor({ settings, membership: { members, proc } }: RingContext) {
    this.settings = settings;
    const all = union(union(members, proc), [...(settings.votes?.keys() ?? [])]);
    this.staying = 2 * this.sum(members) > this.sum(all) ? members : [];
  }

  /** This node comes from a ring with the majority. */
  get isCertain(): boolean {
    return this.staying.length > 0;
  }

  /**
   * Returns a negative number if `a` is excluded. A non-voter goes before any voter. Otherwise more votes win, and then the lower id.
   * @param others what counts more than votes, in the same way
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
