/** The largest penalty for one outage. However long it lasts, it costs the ring only one eviction. */
const MAX_OUTAGE_MS = 1500;
/** The largest penalty for one outage of a suspect, whose links may be down for seconds at heavy loss. */
const MAX_SUSPECT_OUTAGE_MS = 10_000;
/** The penalty at which a node becomes a suspect (the suppress threshold), and its ceiling. Two outages stay below it. */
const LIMIT_MS = 2 * MAX_OUTAGE_MS + 50;
/** The penalty at which a suspicion ends (the reuse threshold): after 40 s of decay, so that a relapse soon counts. */
const REUSE_MS = LIMIT_MS - 2000;
/** The decay per millisecond. A node that stalls the ring for less than this share of the time is never suspected. */
const DECAY = 1 / 20;
/** The shortest suspicion of a node that has withdrawn by itself. */
const MIN_SUSPICION_MS = 5000;
/** The factor by which a suspect is worse than the healthy nodes. */
const CONTRAST = 4;
/**
 * The mask of five missed pings in a row. A suspect is outside the ring and cannot stall it, so its further misses count
 * instead. Loss that is too light to stall a ring rarely has such runs.
 */
const RUN_OF_MISSES = 0b11111;
/** A node that misses at most this many of 32 pings counts as answering. Loss that can stall a ring causes more. */
const FEW_MISSES = 4;

/**
 * For how many milliseconds the ring has stalled while another node missed pings, across rings. This is the figure of
 * merit of RFC 2439, with a linear decay.
 */
export class Penalty {
  isSuspect = false;
  private value = 0;
  /** The penalty that the present outage has added. */
  private outage = 0;
  /** One bit for each of the last 32 pings, which is set if it was missed. The latest is the lowest. */
  private recent = 0;
  /** Counts since the penalty was last zero. */
  private counts = { pings: 0, missed: 0, outages: 0 };

  /** Records a missed ping, which stands for this many milliseconds. */
  missed(milliseconds: number, isStalled: boolean): void {
    const isHarmful = isStalled || (this.isSuspect && (this.recent & RUN_OF_MISSES) === RUN_OF_MISSES);
    const longest = this.isSuspect ? MAX_SUSPECT_OUTAGE_MS : MAX_OUTAGE_MS;
    const added = isHarmful ? Math.max(0, Math.min(milliseconds, longest - this.outage)) : 0;
    // A node that stays away is forgotten like one that is well.
    if (added < milliseconds) this.decay(milliseconds);
    this.outage += added;
    this.value = Math.min(LIMIT_MS, this.value + added);
    this.counts.pings++;
    this.counts.missed++;
    if ((this.recent & 1) === 0) this.counts.outages++;
    this.recent = (this.recent << 1) | 1;
  }

  /** Records an answered ping. A stall during which a node answers all pings is another node's fault, and exonerates it. */
  answered(milliseconds: number, isStalled: boolean): void {
    this.counts.pings++;
    this.outage = 0;
    this.recent <<= 1;
    this.decay(isStalled && this.recent === 0 ? milliseconds / DECAY : milliseconds);
  }

  /** Records a late answer. A node whose answers are all late stays in the ring, so its outage has no upper bound. */
  answeredLate(milliseconds: number): void {
    this.outage = Math.max(0, this.outage - milliseconds);
  }

  /** Records a time without pings, in which the ring has worked. */
  rested(milliseconds: number): void {
    this.recent = 0;
    this.decay(milliseconds);
  }

  /** Records that the node has withdrawn by itself, because it stalls the ring in a way that pings do not show. */
  withdrew(): void {
    if (this.isSuspect) return;
    this.isSuspect = true;
    const least = REUSE_MS + DECAY * MIN_SUSPICION_MS;
    this.value = Math.min(LIMIT_MS, Math.max(least, this.value + MAX_OUTAGE_MS));
  }

  /** Ends a suspicion at once if the node answers its pings again. Some penalty remains, so a relapse is suspected sooner. */
  pardon(): void {
    if (!this.isSuspect || this.recentMisses > FEW_MISSES) return;
    this.value = REUSE_MS;
    this.isSuspect = false;
  }

  /** Whether the penalty has reached the limit. An answer may have followed, so the test has a margin. */
  get isAtLimit(): boolean {
    return this.value > 2 * MAX_OUTAGE_MS;
  }

  /** Whether the ring can rely on this node in place of a suspect. A single outage does not change that. */
  get isTolerable(): boolean {
    return !this.isSuspect && this.value < (REUSE_MS + LIMIT_MS) / 2;
  }

  isFarBelow(other: Penalty): boolean {
    return (
      CONTRAST * this.value <= Math.max(other.value, REUSE_MS) &&
      CONTRAST * this.recentMisses <= other.recentMisses
    );
  }

  /** The number of missed pings among the last 32. */
  get recentMisses(): number {
    return bitCount(this.recent);
  }

  get evidence(): { readonly missedPercent: number; readonly outages: number } {
    const { pings, missed, outages } = this.counts;
    return { missedPercent: Math.ceil((100 * missed) / Math.max(1, pings)), outages };
  }

  private decay(milliseconds: number): void {
    this.value = Math.max(0, this.value - DECAY * milliseconds);
    if (this.value <= REUSE_MS) this.isSuspect = false;
    if (this.value === 0 && this.recent === 0) this.counts = { pings: 0, missed: 0, outages: 0 };
  }
}

function bitCount(bits: number): number {
  let count = 0;
  for (; bits !== 0; bits &= bits - 1) count++;
  return count;
}
