import type { RingContext } from './context.js';

/** Milliseconds that a rotation may take longer than twice the shortest recent one before the token is sent again. */
const SLACK = 10;
/** So many retransmissions in a row are quick. Further ones back off, up to `token_retransmit`. */
const QUICK_ATTEMPTS = 4;
/** With each rotation, the shortest one counts as so much longer, so that it follows a network that gets slower. */
const AGEING = 1.125;

/**
 * Times the retransmissions of the token. corosync waits `token_retransmit`, which is seconds in a large ring, so one lossy node
 * stalls all others. Receivers drop a token that comes twice, so a retransmission that comes too early costs one packet.
 */
export class TokenResend {
  /** Milliseconds of the shortest recent rotation in which the token was not held; 0 before the first one. */
  shortest = 0;
  private attempts = 0;
  /** The running timer has the whole `token_retransmit`. */
  slow = true;

  constructor(private readonly r: RingContext) {}

  rotated(milliseconds: number): void {
    this.shortest = this.shortest === 0 ? milliseconds : Math.min(milliseconds, this.shortest * AGEING);
  }

  /** The token has not come back within a rotation. */
  get overdue(): boolean {
    return this.attempts > 0;
  }

  /** The token should be back within a rotation. */
  quickly(): void {
    this.attempts = 0;
    this.start();
  }

  /** The ring is idle, so the representative may hold the token. */
  slowly(): void {
    this.attempts = Infinity;
    this.start();
  }

  /** The token was sent again. */
  again(): void {
    this.attempts++;
    this.start();
  }

  private start(): void {
    const { settings, timers } = this.r;
    const quick = SLACK + Math.ceil(2 * this.shortest);
    const timeout =
      this.attempts < QUICK_ATTEMPTS ? quick : quick * 2 ** (this.attempts + 1 - QUICK_ATTEMPTS);
    this.slow = timeout >= settings.tokenRetransmit;
    timers.tokenRetransmit.start(this.slow ? settings.tokenRetransmit : timeout);
  }
}
