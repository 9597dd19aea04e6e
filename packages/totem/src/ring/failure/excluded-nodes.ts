import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../../wire/header.js';
import type { Join } from '../../wire/join.js';
import type { NodeSet } from '../node-set.js';

/** The number of token timeouts after which a silent node is forgotten. */
const MAX_SILENT_TIMEOUTS = 4;

/** A node that the ring had to exclude. */
interface Excluded {
  /** The member with which it has no connection. */
  readonly by: NodeId;
  /** When its first and its last packet since then arrived. */
  first: number;
  last: number;
}

/** Tracks nodes whose packets arrive here, but which are not in the ring because another member cannot reach them. */
export class ExcludedNodes {
  /** Maps each node that was declared failed in this round to the node that declared it so, and the reverse. */
  private readonly conflicts = new Map<NodeId, NodeId>();
  private outside = new Map<NodeId, Excluded>();

  /**
   * Records the failed list of a join. The first node that names a failure has detected it, and the others repeat it.
   */
  joined({ nodeId, systemFrom, failed }: Join): void {
    if (nodeId === 0 || this.conflicts.size >= MAX_NODES) return;
    for (const id of failed) {
      if (this.conflicts.has(id)) continue;
      this.conflicts.set(id, systemFrom);
      if (!this.conflicts.has(systemFrom)) this.conflicts.set(systemFrom, id);
    }
  }

  /** Records that two nodes cannot reach each other. */
  recordConflict(one: NodeId, other: NodeId): void {
    this.conflicts.set(one, other);
    this.conflicts.set(other, one);
  }

  ringFormed(members: NodeSet): void {
    const before = this.outside;
    this.outside = new Map();
    for (const [id, by] of this.conflicts) {
      if (members.includes(id) || !members.includes(by)) continue;
      const known = before.get(id);
      this.outside.set(id, known?.by === by ? known : { by, first: NaN, last: NaN });
    }
    this.conflicts.clear();
  }

  /** Records a packet from a node that is not in this ring. */
  record(from: NodeId, now: number): void {
    const node = this.outside.get(from);
    if (node === undefined) return;
    if (Number.isNaN(node.first)) node.first = now;
    node.last = now;
  }

  /** The verdict was about the node's former process, and says nothing about its connections. */
  restarted(id: NodeId): void {
    this.outside.delete(id);
  }

  /** Returns the nodes that have been sending for at least a token timeout. The others may just be about to join. */
  present(now: number, token: number): (readonly [id: NodeId, by: NodeId])[] {
    const present: (readonly [id: NodeId, by: NodeId])[] = [];
    for (const [id, { by, first, last }] of this.outside)
      if (last - first >= token && now - last < MAX_SILENT_TIMEOUTS * token) present.push([id, by]);
    return present;
  }
}
