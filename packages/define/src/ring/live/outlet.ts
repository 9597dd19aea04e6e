import type { Client } from '@coterie/contract';
import { EventId, REPEATED_ANSWER, WatchResult } from '../../wire/index.js';

/** Turns end after one whole round in which the client has not fallen behind. */
const ROUNDS_AFTER_OVERFLOW = 2;

export interface Recipient {
  readonly number: number;
  readonly readsRepeats: boolean;
}

/**
 * The connection that the live queries of one client share, such as all HTTP streams of a node. If their results do not
 * all fit, they take turns in rounds. Otherwise each write would let the same ones fill the connection again.
 */
export class Outlet<S extends Recipient> {
  private readonly subscribers = new Map<number, S>();
  /** The subscribers that were passed over, the oldest first, and whether a round has called them up since. */
  private readonly overdue = new Map<S, boolean>();
  /** The oldest one of a round is served in any case. Faster queries could always get ahead of a slow one. */
  private oldest: S | undefined;
  private roundsLeft = 0;
  /** The digest of the last result that was sent, which the client still holds. */
  private lastDigest: string | undefined;

  constructor(readonly client: Client) {}

  get all(): Iterable<S> {
    return this.subscribers.values();
  }

  get(number: number): S | undefined {
    return this.subscribers.get(number);
  }

  add(subscriber: S): void {
    this.subscribers.set(subscriber.number, subscriber);
  }

  delete(subscriber: S): void {
    this.endTurn(subscriber);
    this.subscribers.delete(subscriber.number);
    // A client without live queries frees its last result.
    if (this.subscribers.size === 0) this.lastDigest = undefined;
  }

  hasRoomFor(subscriber: S): boolean {
    return !this.client.behind || subscriber === this.oldest;
  }

  /** Whether a run for this subscriber may begin now. */
  admits(subscriber: S): boolean {
    const takesTurns = this.roundsLeft > 0 && this.overdue.size > 0;
    return this.hasRoomFor(subscriber) && (!takesTurns || this.overdue.get(subscriber) === true);
  }

  /** Makes the subscriber wait for the next round. If it has been waiting already, it keeps its place. */
  passOver(subscriber: S): void {
    this.overdue.set(subscriber, false);
    if (this.client.behind) this.roundsLeft = ROUNDS_AFTER_OVERFLOW;
  }

  /** Called when the subscriber is up to date, or waits for something other than the client. */
  endTurn(subscriber: S): void {
    this.overdue.delete(subscriber);
    if (subscriber === this.oldest) this.oldest = undefined;
  }

  /** Returns the subscribers that have been waiting, in the order in which their queries should run. */
  beginRound(): S[] {
    const waiting = [...this.overdue.keys()];
    for (const subscriber of waiting) this.overdue.set(subscriber, true);
    this.oldest = waiting[0];
    if (this.roundsLeft > 0) this.roundsLeft--;
    return waiting;
  }

  sendResult({ number, readsRepeats }: S, answer: string, digest: string): void {
    const isRepeat = readsRepeats && digest === this.lastDigest;
    this.lastDigest = digest;
    this.send(number, isRepeat ? REPEATED_ANSWER : answer);
  }

  sendFailure(number: number, answer: string): void {
    this.send(number, answer);
  }

  private send(watch: number, answer: string): void {
    this.client.dispatch(EventId.watched, WatchResult, { watch, answer });
  }
}
