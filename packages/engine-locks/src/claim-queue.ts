/** The position of a claim in its {@link ClaimQueue}. */
export interface Place<C> {
  readonly claim: C;
  readonly queue: ClaimQueue<C>;
  held: boolean;
  previous: Place<C> | undefined;
  next: Place<C> | undefined;
}

/**
 * The claims on one lock: first its holders, then the waiters in order of arrival. A linked list, so each change is
 * O(1).
 */
export class ClaimQueue<C> {
  first: Place<C> | undefined;
  firstWaiter: Place<C> | undefined;
  holders = 0;
  waiters = 0;
  /** Undefined if the lock has never had one. */
  orphans: Set<Place<C>> | undefined;
  private last: Place<C> | undefined;

  /** @param rank its position among all queues */
  constructor(
    readonly name: string,
    readonly rank: number,
  ) {}

  /** Adds a waiter after all others. */
  append(claim: C): Place<C> {
    const place = this.link(claim, this.last, undefined);
    this.firstWaiter ??= place;
    return place;
  }

  /** Adds a waiter before all others. The lock must have no holder. */
  prepend(claim: C): Place<C> {
    return (this.firstWaiter = this.link(claim, undefined, this.first));
  }

  /** Makes the first waiter a holder. */
  advance(): void {
    const place = this.firstWaiter!;
    place.held = true;
    this.firstWaiter = place.next;
    this.waiters--;
    this.holders++;
  }

  delete(place: Place<C>): void {
    const { previous, next } = place;
    if (previous === undefined) this.first = next;
    else previous.next = next;
    if (next === undefined) this.last = previous;
    else next.previous = previous;
    if (this.firstWaiter === place) this.firstWaiter = next;
    if (place.held) this.holders--;
    else this.waiters--;
    this.orphans?.delete(place);
  }

  *claims(): Generator<C, void> {
    for (let place = this.first; place !== undefined; place = place.next) yield place.claim;
  }

  *held(): Generator<C, void> {
    for (let place = this.first; place?.held === true; place = place.next) yield place.claim;
  }

  private link(claim: C, previous: Place<C> | undefined, next: Place<C> | undefined): Place<C> {
    const place: Place<C> = { claim, queue: this, held: false, previous, next };
    if (previous === undefined) this.first = place;
    else previous.next = place;
    if (next === undefined) this.last = place;
    else next.previous = place;
    this.waiters++;
    return place;
  }
}
