import type { OrfToken } from '../wire/orf-token.js';
import type { RingContext } from './context.js';

/** A rotation proves that the members are near if it takes at most this long, or at most 1 ms for each member. */
const NEAR_MS = 10;
/** This many consecutive slow rotations without messages show that the members are no longer near. */
const SLOW_ROTATIONS = 8;
/** A ring counts as lossy for this long after a member has retransmitted a message. */
const LOSSY_MS = 30_000;
/** At the first visit without a message, the message may still be on its way, because it was sent after the token. */
const EARLY_MISS_COUNT = 2;

/**
 * Shortens the repair of packet loss between distant members. Totem counts its waits in rotations, which cost little
 * on a local network. On a distant ring they take so long that the next packet is lost before the last one has been
 * replaced. So while such a ring loses packets, its members request a message sooner, and send each token twice.
 */
export class LossRepair {
  /** The number of further slow rotations after which the ring counts as distant. */
  private nearFor = 0;
  private lossyUntil = -Infinity;
  /**
   * Whether the last synchronised ring had no corosync node. The value outlasts that ring, because heavy loss can break
   * a ring, and the next one needs the repair to form.
   */
  private isAllowed = false;

  constructor(private readonly r: RingContext) {}

  get isActive(): boolean {
    return this.nearFor === 0 && this.isAllowed && this.r.token.lastAt < this.lossyUntil;
  }

  /** The number of visits at which a message has to be missing before this node requests it. */
  get missCount(): number {
    const { missCountConst, adaptsMissCount } = this.r.settings;
    return adaptsMissCount && this.isActive ? EARLY_MISS_COUNT : missCountConst;
  }

  /** A near ring may have gained distant members. The rotations up to the end of the synchronisation decide that. */
  beginRing(): void {
    if (this.nearFor > 0) this.isAllowed = false;
    this.nearFor = 0;
  }

  /** Records a rotation without a hold. Load and lost tokens slow a local ring down too, so they must not count. */
  rotated(milliseconds: number, packets: number): void {
    const { membership, resend } = this.r;
    if (milliseconds <= Math.max(NEAR_MS, membership.newMembers.length)) this.nearFor = SLOW_ROTATIONS;
    else if (this.nearFor > 0 && packets === 0 && !resend.overdue) this.nearFor--;
  }

  /** Called when the token has arrived, while `lastSeq` still has its value from the previous visit. */
  visited({ fcc, seq }: OrfToken): void {
    const { token, state, groups, extended } = this.r;
    // The token counts all packets of the last rotation. Those that took no new sequence number were retransmissions.
    if (fcc > (seq - token.lastSeq) >>> 0) this.lossyUntil = token.lastAt + LOSSY_MS;
    if (state === 'operational' && !groups.synchronising) this.isAllowed = extended;
  }
}
