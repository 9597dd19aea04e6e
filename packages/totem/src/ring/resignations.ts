import type { NodeId } from '@coterie/contract';
import type { NodeSet } from './node-set.js';

/**
 * For each member that has sent a join, the time by which it has resigned if this node continues without it. All times
 * are milliseconds of the monotonic clock.
 */
export class Resignations {
  private readonly deadlines = new Map<NodeId, number>();

  expect(id: NodeId, deadline: number): void {
    this.deadlines.set(id, deadline);
  }

  deadlineOf(id: NodeId): number {
    return this.deadlines.get(id) ?? -Infinity;
  }

  /** Returns whether the node had a deadline. */
  delete(id: NodeId): boolean {
    return this.deadlines.delete(id);
  }

  /** Returns whether a node outside `ring` may not have resigned yet. */
  arePending(ring: NodeSet, now: number): boolean {
    for (const [id, deadline] of this.deadlines) if (now < deadline && !ring.includes(id)) return true;
    return false;
  }

  /** The members of a new ring have new leases. Other deadlines also apply to later rings. */
  ringInstalled(members: NodeSet, now: number): void {
    for (const [id, deadline] of this.deadlines)
      if (now >= deadline || members.includes(id)) this.deadlines.delete(id);
  }
}
