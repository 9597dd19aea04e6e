import { BySession, type RingId, type Session } from '@coterie/sdk';
import { ClaimQueue, type Place } from './claim-queue.js';
import { nextFence } from './fence.js';
import type { State } from './ring-messages.js';
import { DeniedReason, Flag, MOST_CLAIMS, Mode } from './wire.js';

/** A program has a lock or waits for it. */
export interface Claim {
  readonly name: string;
  readonly owner: Session;
  /** The process of the program. -1: unknown. */
  readonly pid: number;
  /** The number that the program has chosen. */
  readonly number: number;
  readonly signal: bigint;
  /** One of {@link Mode}. */
  readonly mode: number;
  /** Some of {@link Flag}. */
  readonly flags: number;
  /** The fencing token. 0: the program waits. */
  fence: bigint;
  /** Whether the program has died with the lock. */
  orphan: boolean;
}

/** What happens to claims. All members hear the same at the same place in the order. */
export interface ClaimListener {
  granted(claim: Claim): void;
  /** The claim is not in the table. `reason` is one of {@link DeniedReason}. */
  denied(claim: Claim, reason: number): void;
  /** Another program has taken the lock. */
  stolen(claim: Claim): void;
  /** `waiting` waits for a lock that `holder` has. */
  wanted(holder: Claim, waiting: Claim): void;
  /** The lock has another {@link LockTable.holder} than before. */
  changed(name: string): void;
}

type Queue = ClaimQueue<Claim>;

/**
 * Telling each holder of each waiter is quadratic. So above this number of holders, only this many waiters are
 * announced.
 */
const MAX_ANNOUNCED = 16;

/**
 * Who has which lock, and who waits: the state that all members share. It changes at the same places in the order with
 * the same arguments, so it must depend on nothing else. The cost of a change is proportional to the claims that it
 * affects.
 */
export class LockTable {
  /** The number of all claims. */
  size = 0;
  private last = 0n;
  private readonly queues = new Map<string, Queue>();
  private ranks = 0;
  /** The claims of each session by their numbers, orphans excepted. */
  private readonly owned = new BySession<Map<number, Place<Claim>>>();

  constructor(private readonly listener: ClaimListener) {}

  claim(claim: Claim, ring: RingId): void {
    const { name, flags, owner, number } = claim;
    // Only a faulty member sends a claim twice.
    if (this.owned.get(owner)?.has(number)) return;
    const reason = this.refusal(claim, this.queues.get(name));
    if (reason !== undefined) return this.listener.denied(claim, reason);
    const queue = this.queueOf(name);
    const holder = this.holder(name);
    if ((flags & Flag.steal) === 0) this.index(queue.append(claim));
    else {
      const stolen = [...queue.held()];
      while (queue.holders > 0) this.remove(queue.first!);
      this.index(queue.prepend(claim));
      for (const each of stolen) this.listener.stolen(each);
    }
    this.settle(queue, holder, ring);
    if (claim.fence > 0n || bothShared(queue.first!.claim, claim)) return;
    if (Math.min(queue.holders, queue.waiters) > MAX_ANNOUNCED) return;
    for (const each of queue.held()) this.listener.wanted(each, claim);
  }

  /** @param keep a lock that was taken with `keep` becomes an orphan */
  release(name: string, owner: Session, number: number, keep: boolean, ring: RingId): void {
    const place = this.owned.get(owner)?.get(number);
    if (place?.claim.name !== name) return;
    if (keep && becomesOrphan(place.claim)) this.abandon(place);
    else this.drop(place.queue, [place], ring);
  }

  /**
   * The sessions of some programs have ended. `ended` and `only` are the arguments of a listener of `Sessions.onEnd`.
   */
  end(ended: (session: Session) => boolean, ring: RingId, only?: Session): void {
    const gone = new Map<Queue, Place<Claim>[]>();
    for (const [, places] of this.owned.ended(ended, only))
      for (const place of places.values()) {
        if (becomesOrphan(place.claim)) this.abandon(place);
        else if (gone.has(place.queue)) gone.get(place.queue)!.push(place);
        else gone.set(place.queue, [place]);
      }
    // The order of the grants decides their fencing tokens, so all members must use that of the queues.
    for (const [queue, places] of [...gone].sort(([a], [b]) => a.rank - b.rank))
      this.drop(queue, places, ring);
  }

  /** Removes the orphans of a lock. */
  purge(name: string, ring: RingId): void {
    const queue = this.queues.get(name);
    if (queue?.orphans !== undefined) this.drop(queue, [...queue.orphans], ring);
  }

  /**
   * Gives all grants new fencing tokens, because members that were apart may have seen higher ones than those of the
   * side whose state counts now.
   */
  renumber(ring: RingId): void {
    for (const queue of this.queues.values())
      for (const claim of queue.held()) claim.fence = this.last = nextFence(this.last, ring);
  }

  /** The claims on a lock, or on all of them, each lock's in their order. */
  *claims(name?: string): Generator<Claim, void> {
    if (name !== undefined) return yield* this.queues.get(name)?.claims() ?? [];
    for (const queue of this.queues.values()) yield* queue.claims();
  }

  /** The program that has the lock. If several share it, the one that has had it longest. */
  holder(name: string): Claim | undefined {
    const first = this.queues.get(name)?.first;
    return first?.held ? first.claim : undefined;
  }

  /** The claims that have been granted to these sessions. */
  *heldBy(sessions: (session: Session) => boolean): Generator<Claim, void> {
    for (const [, places] of this.owned.ended(sessions))
      for (const { claim } of places.values()) if (claim.fence > 0n) yield claim;
  }

  /** The program that gets the lock next. */
  next(name: string): Claim | undefined {
    return this.queues.get(name)?.firstWaiter?.claim;
  }

  hasOrphan(name: string): boolean {
    return (this.queues.get(name)?.orphans?.size ?? 0) > 0;
  }

  snapshot(): State {
    const entries = Array.from(this.claims(), (claim) => ({
      ...claim,
      orphan: claim.orphan ? 1 : 0,
      name: Buffer.from(claim.name),
    }));
    return { last: this.last, entries };
  }

  restore({ last, entries }: State): void {
    this.last = last;
    this.size = 0;
    this.queues.clear();
    this.owned.clear();
    for (const entry of entries) {
      const name = Buffer.from(entry.name).toString();
      const queue = this.queueOf(name);
      const place = queue.append({ ...entry, name, orphan: false });
      this.index(place);
      if (entry.fence > 0n) queue.advance();
      if (entry.orphan !== 0) this.abandon(place);
    }
  }

  private refusal(claim: Claim, queue: Queue | undefined): number | undefined {
    const { flags, name } = claim;
    if (this.size >= MOST_CLAIMS) return DeniedReason.tooMany;
    if (queue === undefined || (flags & Flag.steal) !== 0) return undefined;
    if ((flags & Flag.keep) !== 0 && this.hasOrphan(name)) return DeniedReason.orphan;
    const free = queue.waiters === 0 && bothShared(queue.first!.claim, claim);
    return (flags & Flag.ifAvailable) !== 0 && !free ? DeniedReason.taken : undefined;
  }

  private queueOf(name: string): Queue {
    let queue = this.queues.get(name);
    if (queue === undefined) this.queues.set(name, (queue = new ClaimQueue(name, this.ranks++)));
    return queue;
  }

  private index(place: Place<Claim>): void {
    const { owner, number } = place.claim;
    const places = this.owned.get(owner);
    if (places === undefined) this.owned.set(owner, new Map([[number, place]]));
    else places.set(number, place);
    this.size++;
  }

  private disown({ owner, number }: Claim): void {
    const places = this.owned.get(owner);
    if (places?.delete(number) && places.size === 0) this.owned.delete(owner);
  }

  private abandon(place: Place<Claim>): void {
    place.claim.orphan = true;
    (place.queue.orphans ??= new Set()).add(place);
    this.disown(place.claim);
  }

  private remove(place: Place<Claim>): void {
    place.queue.delete(place);
    if (!place.claim.orphan) this.disown(place.claim);
    this.size--;
  }

  /** Removes claims, and passes the lock on. */
  private drop(queue: Queue, places: readonly Place<Claim>[], ring: RingId): void {
    const holder = this.holder(queue.name);
    for (const place of places) this.remove(place);
    if (queue.first === undefined) this.queues.delete(queue.name);
    this.settle(queue, holder, ring);
  }

  /** Gives the lock to those whose turn has come. `holder` had it before the change. */
  private settle(queue: Queue, holder: Claim | undefined, ring: RingId): void {
    while (queue.firstWaiter !== undefined) {
      const { claim } = queue.firstWaiter;
      if (queue.holders > 0 && !bothShared(queue.first!.claim, claim)) break;
      claim.fence = this.last = nextFence(this.last, ring);
      queue.advance();
      this.listener.granted(claim);
    }
    if (this.holder(queue.name) !== holder) this.listener.changed(queue.name);
  }
}

function bothShared(one: Claim, other: Claim): boolean {
  return one.mode === Mode.shared && other.mode === Mode.shared;
}

function becomesOrphan({ fence, flags }: Claim): boolean {
  return fence > 0n && (flags & Flag.keep) !== 0;
}
