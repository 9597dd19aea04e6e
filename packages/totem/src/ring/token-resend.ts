import type { RingContext } from './context.js';

/** The token is retransmitted when a rotation exceeds twice the shortest recent one by this much. */
const SLACK_MS = 10;
/** This many consecutive retransmissions are quick. Further ones back off, up to `token_retransmit`. */
const QUICK_ATTEMPTS = 4;
/**
 * The shortest rotation is multiplied by this factor at each rotation, so that it follows a network that gets slower.
 */
const AGEING = 1.125;

/**
 * Schedules the retransmissions of the token. corosync waits `token_retransmit`, which is seconds in a large ring, so
 * one lossy node stalls all others. Receivers drop duplicate tokens, so a premature retransmission costs only one
 * packet.
 */
export class TokenResend {
  /** The shortest recent rotation without a hold, in milliseconds, or 0 before the first one. */
  shortest = 0;
  private attempts = 0;
  /** Whether the running timer has the full `token_retransmit`. */
  slow = true;

  constructor(private readonly r: RingContext) {}

  rotated(milliseconds: number): void {
    this.shortest = this.shortest === 0 ? milliseconds : Math.min(milliseconds, this.shortest * AGEING);
  }

  /** Whether the token has not returned within a rotation. */
  get overdue(): boolean {
    return this.attempts > 0;
  }

  /** Starts the short timer: the token should return within a rotation. */
  quickly(): void {
    this.attempts = 0;
    this.start();
  }

  /** Starts the long timer: the ring is idle, so the representative may hold the token. */
  slowly(): void {
    this.attempts = Infinity;
    this.start();
  }

  /** Restarts the timer after a retransmission. */
  again(): void {
    this.attempts++;
    this.start();
  }

  private start(): void {
    const { settings, timers } = this.r;
    const quick = SLACK_MS + Math.ceil(2 * this.shortest);
    const timeout =
      this.attempts < QUICK_ATTEMPTS ? quick : quick * 2 ** (this.attempts + 1 - QUICK_ATTEMPTS);
    this.slow = timeout >= settings.tokenRetransmit;
    timers.tokenRetransmit.start(this.slow ? settings.tokenRetransmit : timeout);
  }
}
