import type { KnetLinkSettings } from '@coterie/sdk';

/** The interval between pings while an urgently needed link comes up. */
const URGENT_INTERVAL_MS = 50;
/**
 * The same for a member that no link reaches. The ping interval grows with the cluster, and would delay a merge by
 * seconds.
 */
const SEARCH_INTERVAL_MS = 1000;
/** The share of the timeout after which an unanswered ping makes a link suspect. */
const SUSPECT_SHARE = 1 / 8;
const MIN_SUSPECT_MS = 20;
/**
 * The only link to a member stays up for this many timeouts. Packets sent meanwhile arrive as soon as the network is
 * back.
 */
const TIMEOUTS_OF_ONLY_LINK = 2;

/** Round trips in milliseconds. The mean is over the last `precision` samples, as in libknet. */
export class Latency {
  least = Infinity;
  largest = 0;
  mean = 0;
  samples = 0;

  add(sample: number, precision: number): void {
    if (sample < this.least) this.least = sample;
    if (sample > this.largest) this.largest = sample;
    this.mean = (this.mean * this.samples + sample) / (this.samples + 1);
    if (this.samples + 1 < precision) this.samples++;
  }
}

/** Decides by pings and pongs whether a link to a member works. */
export class Pings {
  up = false;
  /** Whether the link is up, but an answer is late. */
  doubtful = false;
  latency = new Latency();
  /**
   * Pings that left, those of them that were answered, however late, and pings of the member that arrived. Never reset.
   */
  readonly counts = { sent: 0, answered: 0, received: 0 };
  ups = 0;
  downs = 0;
  /** When the last ping left that was answered. */
  answered = -Infinity;
  /** When the last pong arrived; undefined if none ever has. */
  lastPong: number | undefined;
  private lastPing = -Infinity;
  /** When the oldest unanswered ping left. */
  waitingSince: number | undefined;
  /** The number of answers in a row while the link is down. */
  private pongs = 0;
  /** Whether the link was up before and has gone down. */
  private lost = false;

  constructor(public settings: KnetLinkSettings) {}

  /** Resets the state, because the member has restarted or has another address. */
  restart(): void {
    if (this.up) this.downs++;
    this.up = this.doubtful = this.lost = false;
    this.pongs = 0;
    this.lastPing = this.answered = -Infinity;
    this.lastPong = this.waitingSince = undefined;
  }

  /** When the next ping is due. @param alone whether the member has no other link that answers */
  due(alone: boolean): number {
    return this.lastPing + this.interval(alone);
  }

  /** When to call {@link judge}, if no ping is due before. */
  get judgement(): number {
    return this.up && !this.doubtful && this.waitingSince !== undefined
      ? this.waitingSince + this.grace
      : Infinity;
  }

  sent(now: number): void {
    this.counts.sent++;
    this.lastPing = now;
    this.waitingSince ??= now;
  }

  /**
   * Processes the answer to the ping of `sentAt`. Returns false if it is too old: after an outage, old answers arrive
   * all at once.
   */
  pongReceived(now: number, sentAt: number): boolean {
    const { pingTimeout, pingPrecision, pongCount } = this.settings;
    const took = now - sentAt;
    this.counts.answered++;
    if (!(took >= 0 && took <= pingTimeout)) return false;
    this.latency.add(took, pingPrecision);
    this.lastPong = now;
    if (sentAt > this.answered) this.answered = sentAt;
    if (this.lastPing <= sentAt) this.waitingSince = undefined;
    else if (this.waitingSince !== undefined && this.waitingSince <= sentAt)
      this.waitingSince = this.lastPing;
    if (!this.up && ++this.pongs > pongCount) this.goUp();
    return true;
  }

  /** Records data on the link. One pong is then enough to bring it up, as in libknet since 1.27. */
  dataReceived(): void {
    if (!this.up && this.pongs > 0) this.goUp();
  }

  /** Records a ping from the member. The member is alive, so this node pings it at once. */
  pingReceived(now: number, alone: boolean): void {
    this.counts.received++;
    if (!this.up && this.mayHurry(alone) && now - this.lastPing >= URGENT_INTERVAL_MS)
      this.lastPing = -Infinity;
  }

  /** Decides whether the link is up, down or doubtful now. */
  judge(now: number, alone: boolean): void {
    const silence = this.waitingSince === undefined ? 0 : now - this.waitingSince;
    const { pingTimeout } = this.settings;
    if (silence > pingTimeout) this.pongs = 0;
    if (this.up && silence > pingTimeout * (alone ? TIMEOUTS_OF_ONLY_LINK : 1)) {
      this.up = false;
      this.lost = true;
      this.downs++;
    }
    // This has to be the same sum as in `judgement`. A difference of times could be rounded to a little less, and the
    // check would be due forever.
    this.doubtful = this.up && this.waitingSince !== undefined && now >= this.waitingSince + this.grace;
  }

  /** Extends the deadlines by a time in which this process was paused. */
  excusePause(milliseconds: number): void {
    if (this.waitingSince !== undefined) this.waitingSince += milliseconds;
  }

  clearStatistics(): void {
    this.latency = new Latency();
    this.ups = this.downs = 0;
  }

  /** The time in milliseconds after which an answer is late. */
  get grace(): number {
    const { pingTimeout } = this.settings;
    return Math.max(MIN_SUSPECT_MS, pingTimeout * SUSPECT_SHARE, 3 * this.latency.mean);
  }

  private interval(alone: boolean): number {
    const { pingInterval, solePingInterval = pingInterval } = this.settings;
    if (this.up && alone && !this.doubtful) return solePingInterval;
    if (this.up) return this.doubtful ? Math.min(this.grace, pingInterval) : pingInterval;
    if (this.pongs > 0 && this.mayHurry(alone)) return Math.min(URGENT_INTERVAL_MS, pingInterval);
    return alone ? Math.min(SEARCH_INTERVAL_MS, pingInterval) : pingInterval;
  }

  /** Whether to ping more often. A lost link must prove itself for longer if other links are up, or it would flap. */
  private mayHurry(alone: boolean): boolean {
    return alone || !this.lost;
  }

  private goUp(): void {
    this.up = true;
    this.ups++;
    this.pongs = 0;
  }
}
