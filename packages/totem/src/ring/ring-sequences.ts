import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../wire/header.js';

/** The sequence of a new ring is higher by this than the highest one heard of (Totem §6.2). */
export const RING_SEQUENCE_STEP = 4;

/** The ring sequence cannot have grown by more than this since this node heard of it last: more is not believed at once. */
const MAX_JUMP = 2 ** 32;

/** How high ring sequences have become. A new ring needs one that no node has heard of. */
export class RingSequences {
  /** The sequence in the last join of each node. */
  private readonly joins = new Map<NodeId, number>();
  /** The highest ring sequence heard of since the last commit token, which sets it to that of its ring (token_ring_id_seq). */
  highest: number;
  /** When {@link highest} was last raised towards a claim that is not believed, milliseconds of the clock. */
  private raisedAt = -Infinity;
  /** By how much it was raised then. */
  private step = 0;

  constructor(highest: number) {
    this.highest = highest;
  }

  /**
   * Can another node have got to this sequence? A forger's number is not stored, and does not part the nodes for good
   * either: forged joins, each within the limit, may have taken some nodes further ahead than the others believe. The
   * others catch up by one step in each `interval`, and every step is twice as long as the last one while the claims continue.
   * @param interval milliseconds
   */
  believes(claimed: number, now: number, interval: number): boolean {
    if (claimed <= this.highest + MAX_JUMP) return true;
    const since = now - this.raisedAt;
    if (since >= interval) {
      this.raisedAt = now;
      this.step = since < 2 * interval ? 2 * this.step : MAX_JUMP;
      // A step beyond the claim would use up numbers for nothing.
      this.highest = Math.min(this.highest + this.step, claimed);
    }
    return false;
  }

  heard(from: NodeId, sequence: number): void {
    // Nodes that do not exist must not fill the memory.
    if (this.joins.size > MAX_NODES) this.joins.clear();
    this.joins.set(from, sequence);
  }

  /** 0 if no join of this node has come. */
  lastOf(node: NodeId): number {
    return this.joins.get(node) ?? 0;
  }
}
