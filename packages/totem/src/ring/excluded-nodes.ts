import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../wire/header.js';
import type { Join } from '../wire/join.js';
import type { NodeSet } from './node-set.js';

/** A node that is silent for so many token timeouts is no longer there. */
const MAX_SILENT_TIMEOUTS = 4;

/** A node that the ring had to leave out. */
interface Excluded {
  /** The member with which it has no connection. */
  readonly by: NodeId;
  /** When this node heard it first and last since then, milliseconds of the clock. */
  first: number;
  last: number;
}

/** Notices nodes that this one hears, but that are not in its ring because another member does not reach them. */
export class ExcludedNodes {
  /** Maps each node that was declared failed in this round to the node that declared it so, and the reverse. */
  private readonly parted = new Map<NodeId, NodeId>();
  private outside = new Map<NodeId, Excluded>();

  /** Records the failed list of a join. The first node that names a failure has detected it, and the others repeat it. */
  joined({ nodeId, systemFrom, failed }: Join): void {
    if (nodeId === 0 || this.parted.size >= MAX_NODES) return;
    for (const id of failed) {
      if (this.parted.has(id)) continue;
      this.parted.set(id, systemFrom);
      if (!this.parted.has(systemFrom)) this.parted.set(systemFrom, id);
    }
  }

  /** Two nodes do not reach each other. */
  apart(one: NodeId, other: NodeId): void {
    this.parted.set(one, other);
    this.parted.set(other, one);
  }

  ringFormed(members: NodeSet): void {
    const before = this.outside;
    this.outside = new Map();
    for (const [id, by] of this.parted) {
      if (members.includes(id) || !members.includes(by)) continue;
      const known = before.get(id);
      this.outside.set(id, known?.by === by ? known : { by, first: NaN, last: NaN });
    }
    this.parted.clear();
  }

  /** A packet of a node has come that is not in this ring. */
  heard(from: NodeId, now: number): void {
    const node = this.outside.get(from);
    if (node === undefined) return;
    if (Number.isNaN(node.first)) node.first = now;
    node.last = now;
  }

  /** Those that have been heard for a token timeout or longer. For shorter times, they may just be about to join. */
  present(now: number, token: number): (readonly [id: NodeId, by: NodeId])[] {
    const present: (readonly [id: NodeId, by: NodeId])[] = [];
    for (const [id, { by, first, last }] of this.outside)
      if (last - first >= token && now - last < MAX_SILENT_TIMEOUTS * token) present.push([id, by]);
    return present;
  }
}
