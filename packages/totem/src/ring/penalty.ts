/** One outage adds at most this much. However long it lasts, it costs the ring only one eviction. */
const MAX_OUTAGE_MS = 2000;
/** The same for a suspect. At heavy loss its links are down for seconds, which is no recovery. */
const MAX_SUSPECT_OUTAGE_MS = 10_000;
/** The suppress threshold, and the ceiling. Two outages stay below it. */
const LIMIT_MS = 2 * MAX_OUTAGE_MS + 50;
/** The reuse threshold. It is 40 s of decay below the limit, and a relapse is soon suppressed again. */
const REUSE_MS = LIMIT_MS - MAX_OUTAGE_MS;
/** The decay per millisecond. A node that misses less than this share of the pings is never suspected. */
const DECAY = 1 / 20;
/** A suspicion that has not reached the limit lasts this long. */
const MIN_SUSPICION_MS = 5000;
/** A suspect is worse than the healthy nodes by this factor. */
const CONTRAST = 4;
/** So many separate outages and misses within the last 32 pings are packet loss, and not a single failure. */
const LOSSY_OUTAGES = 3;
const LOSSY_MISSES = 6;

/**
 * For how many milliseconds another node has missed pings, across rings. This is the figure of merit of RFC 2439, with a
 * linear decay.
 */
export class Penalty {
  isSuspect = false;
  private value = 0;
  /** What the present outage has added. */
  private outage = 0;
  /** One bit for each of the last 32 pings, which is set if it was missed. The latest is the lowest. */
  private recent = 0;
  /** The same for the rounds in which its own pings arrived after a gap. At heavy loss, hardly any answer arrives. */
  private gaps = 0;
  /** Counts since the penalty was last zero. */
  private counts = { pings: 0, missed: 0, outages: 0 };

  /** Records a missed ping, which stands for this many milliseconds. */
  missed(milliseconds: number): void {
    const longest = this.isSuspect ? MAX_SUSPECT_OUTAGE_MS : MAX_OUTAGE_MS;
    const added = Math.max(0, Math.min(milliseconds, longest - this.outage));
    // A node that stays away is forgotten like one that is well.
    if (added < milliseconds) this.decay(milliseconds);
    this.outage += added;
    this.value = Math.min(LIMIT_MS, this.value + added);
    this.counts.pings++;
    this.counts.missed++;
    if ((this.recent & 1) === 0) this.counts.outages++;
    this.recent = (this.recent << 1) | 1;
    this.gaps <<= 1;
  }

  answered(milliseconds: number): void {
    this.counts.pings++;
    this.outage = 0;
    this.recent <<= 1;
    this.gaps <<= 1;
    this.decay(milliseconds);
  }

  pingSkipped(): void {
    this.gaps |= 1;
  }

  /** A node whose answers are all late stays in the ring, so its outage has no upper bound. */
  answeredLate(milliseconds: number): void {
    this.outage = Math.max(0, this.outage - milliseconds);
  }

  decay(milliseconds: number): void {
    this.value = Math.max(0, this.value - DECAY * milliseconds);
    if (this.value <= REUSE_MS) this.isSuspect = false;
    if (this.value === 0 && this.recent === 0) this.counts = { pings: 0, missed: 0, outages: 0 };
  }

  /** Records a time without pings, in which the ring has worked. */
  rested(milliseconds: number): void {
    this.recent = this.gaps = 0;
    this.decay(milliseconds);
  }

  suspect(): void {
    this.isSuspect = true;
    this.value = Math.max(this.value, REUSE_MS + DECAY * MIN_SUSPICION_MS);
  }

  /** The node has found by itself that it stalls the ring, in a way that pings do not show. */
  withdrew(): void {
    if (this.isSuspect) return;
    this.value = Math.min(LIMIT_MS, this.value + MAX_OUTAGE_MS);
    this.suspect();
  }

  /** An answer may have followed the ping that reached the limit. */
  get isAtLimit(): boolean {
    return this.value > 2 * MAX_OUTAGE_MS;
  }

  get isLossy(): boolean {
    const { recent, gaps } = this;
    const outages = Math.max(bitCount(recent & ~(recent >>> 1)), bitCount(gaps));
    return outages >= LOSSY_OUTAGES && bitCount(recent) >= LOSSY_MISSES;
  }

  /** Whether the ring can rely on this node in place of a suspect. A single outage does not change that. */
  get isTolerable(): boolean {
    return !this.isSuspect && this.value < (REUSE_MS + LIMIT_MS) / 2;
  }

  isFarBelow(other: Penalty): boolean {
    return (
      CONTRAST * this.value <= Math.max(other.value, REUSE_MS) &&
      CONTRAST * bitCount(this.recent) <= bitCount(other.recent)
    );
  }

  get evidence(): { readonly missedPercent: number; readonly outages: number } {
    const { pings, missed, outages } = this.counts;
    return { missedPercent: Math.ceil((100 * missed) / Math.max(1, pings)), outages };
  }
}

function bitCount(bits: number): number {
  let count = 0;
  for (; bits !== 0; bits &= bits - 1) count++;
  return count;
}
