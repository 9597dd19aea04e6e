import { seqLt } from '../wire/sequence.js';

/** A rotation is slow if it takes so many milliseconds longer than twice the fastest one of this ring. */
const SLACK = 10;
/** Packets by which the window grows at a visit without loss, unless the rotations are fast. */
const PROBE = 1 / 4;

/**
 * Limits the packets of a visit while they overflow the queue of a slow link. corosync keeps sending whole bursts: the link then
 * carries fragments of frames that never complete, and the member behind it falls further and further back.
 *
 * Loss alone is no signal, because a smaller window would only waste a fast link. Neither is delay alone, because the token already
 * paces a link whose queue holds a burst. With both, the window halves; the link stays busy, as the rotation is mostly its queue.
 */
export class Congestion {
  private window = Infinity;
  /** Milliseconds. */
  private fastest = Infinity;
  /** Whether the last rotation with packets was slow. */
  private slow = false;
  /** The last two rotations with packets agree. A single one may have lost the token, or have had it ahead of its packets. */
  private confirmed = false;
  /** The token's sequence number at the end of the last visit, and of the one before it. */
  private last: number | undefined;
  private due: number | undefined;

  /** The token has come round without being held, while the ring has sent so many packets. */
  rotated(milliseconds: number, packets: number): void {
    this.fastest = Math.min(this.fastest, milliseconds);
    const slow = milliseconds > SLACK + 2 * this.fastest;
    this.confirmed = packets > 0 && slow === this.slow;
    if (packets > 0) this.slow = slow;
  }

  /** Adapts the window, once at each visit. Returns how many of the `allowed` packets may leave. */
  limit(allowed: number, aru: number): number {
    // Messages may leave behind the token, so only those of two visits ago must have arrived.
    const lost = this.due !== undefined && seqLt(aru, this.due);
    if (this.confirmed && !this.slow) this.window *= 2;
    else if (!lost) this.window += PROBE;
    else if (this.confirmed) this.window = Math.max(1, Math.min(this.window, allowed) / 2);
    return Math.min(allowed, Math.floor(this.window));
  }

  /** The visit ends with this sequence number in the token. */
  visited(seq: number): void {
    this.due = this.last;
    this.last = seq;
  }
}
