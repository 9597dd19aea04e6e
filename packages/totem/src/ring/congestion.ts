import { seqLt } from '../wire/sequence.js';

/** A rotation is slow if it exceeds twice the fastest one of this ring by this much. */
const SLACK_MS = 10;
/** The additive increase of the window at a visit without loss, in packets, unless rotations are fast. */
const ADDITIVE_INCREASE = 1 / 4;

/**
 * Congestion control: limits the packets per token visit while they overflow the queue of a slow link. corosync keeps
 * sending whole bursts: the link then carries fragments of frames that never complete, and the member behind it falls
 * further and further back.
 *
 * Loss alone is no signal, because a smaller window would only waste a fast link. Neither is delay alone, because the
 * token already paces a link whose queue holds a burst. With both, the window halves; the link stays busy, as the
 * rotation is mostly its queue.
 */
export class Congestion {
  private window = Infinity;
  /** The shortest rotation of this ring, in milliseconds. */
  private fastest = Infinity;
  /** Whether the last rotation with packets was slow. */
  private slow = false;
  /**
   * Whether the last two rotations with packets agree. In a single one, the token may have been lost, or have overtaken
   * its packets.
   */
  private confirmed = false;
  /** The token's sequence number at the end of the last visit, and of the one before it. */
  private last: number | undefined;
  private due: number | undefined;

  /** Records a rotation in which the token was not held, and `packets` were sent. */
  rotated(milliseconds: number, packets: number): void {
    this.fastest = Math.min(this.fastest, milliseconds);
    const slow = milliseconds > SLACK_MS + 2 * this.fastest;
    this.confirmed = packets > 0 && slow === this.slow;
    if (packets > 0) this.slow = slow;
  }

  /** Adapts the window, once per token visit. Returns how many of the `allowed` packets may be sent. */
  limit(allowed: number, aru: number): number {
    // Messages may be sent after the token, so only those of two visits ago must have arrived.
    const lost = this.due !== undefined && seqLt(aru, this.due);
    if (this.confirmed && !this.slow) this.window *= 2;
    else if (!lost) this.window += ADDITIVE_INCREASE;
    else if (this.confirmed) this.window = Math.max(1, Math.min(this.window, allowed) / 2);
    return Math.min(allowed, Math.floor(this.window));
  }

  /** Records the token's sequence number at the end of a visit. */
  visited(seq: number): void {
    this.due = this.last;
    this.last = seq;
  }
}
