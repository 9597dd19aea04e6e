import type { Client, FailureTimeouts, Timer, Timers } from '@coterie/sdk';
import { Heartbeat, LockEvent } from './wire.js';

/** Heartbeats in the time after which a program gives up its locks. */
const PER_TIMEOUT = 8;

/**
 * Shows programs that this daemon still runs. These are events and not answers, because a request may wait behind one
 * that flow control holds back.
 */
export class Heartbeats {
  /** The programs that have asked, with the timeout that each was told last. */
  private readonly told = new Map<Client, number>();
  private readonly timer: Timer;

  constructor(
    timers: Timers,
    private readonly timeouts: () => FailureTimeouts,
    private readonly hasClaims: (client: Client) => boolean,
  ) {
    this.timer = timers.timer(() => this.beat());
  }

  /**
   * The others give up a silent node after `token` plus `consensus`. If a join begins the round, corosync nodes and
   * rings without a quorum provider wait only for `consensus`.
   */
  get terms(): Heartbeat {
    const { token, consensus } = this.timeouts();
    return { timeout: Math.floor(consensus), grace: Math.floor(token / 2) };
  }

  add(client: Client): void {
    const { timeout } = this.terms;
    this.told.set(client, timeout);
    if (!this.timer.running) this.timer.start(Math.ceil(timeout / PER_TIMEOUT));
  }

  has(client: Client): boolean {
    return this.told.has(client);
  }

  delete(client: Client): void {
    this.told.delete(client);
  }

  /** Also for a new ring, which may have shorter timeouts. */
  beat(): void {
    if (this.told.size === 0) return;
    const { terms } = this;
    this.timer.start(Math.ceil(terms.timeout / PER_TIMEOUT));
    for (const [client, timeout] of this.told) {
      if (client.behind || (timeout === terms.timeout && !this.hasClaims(client))) continue;
      this.told.set(client, terms.timeout);
      client.dispatch(LockEvent.heartbeat, Heartbeat, terms);
    }
  }
}
