/** A new ring's sequence exceeds the highest known one by this step (Totem §6.2). */
export const RING_SEQUENCE_STEP = 4;

/** The largest plausible increase of the ring sequence. A larger one is not accepted at once. */
const MAX_JUMP = 2 ** 32;

/** A ring sequence that is this far ahead indicates a restart, at which a node skips the 1,024 that it had reserved. */
const MIN_RESTART_JUMP = 256;

/** Tracks the highest ring sequence, because a new ring needs one that no node has seen. */
export class RingSequences {
  /**
   * The highest ring sequence seen since the last commit token, which resets it to that of its ring
   * (token_ring_id_seq).
   */
  highest: number;
  /** When {@link highest} was last raised towards an implausible claim. */
  private raisedAt = -Infinity;
  /** By how much it was raised then. */
  private step = 0;

  constructor(highest: number) {
    this.highest = highest;
  }

  /**
   * Returns whether this sequence is plausible, but so high that the disks of the members may lack it.
   * @param reserved a sequence that they have been asked to store
   */
  isJump(sequence: number, reserved = 0): boolean {
    const increase = sequence - Math.max(this.highest, reserved);
    return (
      Number.isSafeInteger(sequence) && increase >= MIN_RESTART_JUMP && sequence <= this.highest + MAX_JUMP
    );
  }

  /**
   * Returns whether another node can plausibly have reached this sequence. A forged number is not stored, and must not
   * separate the nodes permanently either: forged joins, each within the limit, may have advanced some nodes further
   * than the others accept. The others catch up by one step per `interval`, and the step doubles while the claims
   * continue.
   * @param interval in milliseconds
   */
  isPlausible(claimed: number, now: number, interval: number): boolean {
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
}
