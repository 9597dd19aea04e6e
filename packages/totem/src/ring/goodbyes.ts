import type { NodeId } from '@coterie/sdk';
import { MAX_NODES } from '../wire/header.js';
import { encodeCrashLeave, type Join } from '../wire/join.js';
import type { RingContext } from './context.js';

/** The LEAVEs that transports send for dead daemons: this node prepares its own, and judges those of the others. */
export class Goodbyes {
  /** The ring sequence in the last join of each node. */
  private readonly sequences = new Map<NodeId, number>();

  constructor(private readonly r: RingContext) {}

  /** Call this only when the disk holds the ring sequence: the next daemon then starts above that of the goodbye. */
  prepare(): void {
    const { me, ring, membership, ports } = this.r;
    const alone = membership.newMembers.length < 2;
    ports.transport.prepareGoodbye?.(alone ? undefined : encodeCrashLeave(me, ring.sequence));
  }

  /** This node has sent its LEAVE itself. */
  cancel(): void {
    this.r.ports.transport.prepareGoodbye?.(undefined);
  }

  /** Takes note of a join. False for a stale goodbye: its node has left the ring already, or its next daemon has been heard. */
  admits({ nodeId, systemFrom: from, ringSequence, crashed }: Join): boolean {
    const { sequences } = this;
    if (crashed) {
      const { membership, oldRing } = this.r;
      const oldest = Math.max(
        sequences.get(from) ?? 0,
        membership.members.includes(from) ? oldRing.sequence : 0,
      );
      return membership.proc.includes(from) && ringSequence >= oldest;
    }
    // Nodes that do not exist must not fill the memory.
    if (sequences.size > MAX_NODES) sequences.clear();
    if (nodeId !== 0) sequences.set(from, ringSequence);
    return true;
  }
}
