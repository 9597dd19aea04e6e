import type { Client, Clients, Counters, Session, Sessions } from '@coterie/sdk';
import type { Claim } from './lock-table.js';
import { Denied, DeniedReason, Flag, Granted, LockEvent, Lost, LostReason, Wanted } from './wire.js';

/** What a program of this node wants, and what it was told. */
interface LockRequest {
  readonly name: string;
  readonly flags: number;
  /** The program's turn has come, according to this node. */
  claim: Claim | undefined;
  /** All members know that the program's turn has come. */
  agreed: boolean;
  /** The fencing token, if the program was told that it has the lock. */
  told: bigint | undefined;
}

/** The requests of one program, by their numbers. */
class LockRequests extends Map<number, LockRequest> {
  /** The highest number that the program has used. */
  last = 0;

  constructor(readonly owner: Session) {
    super();
  }
}

/** A program of this node does not have a lock any more, or does not get it, and the members have yet to hear it. */
export interface GivenUp {
  readonly owner: Session;
  readonly number: number;
  readonly name: string;
  /** If the lock was taken with `keep`, it becomes an orphan. */
  readonly keep: boolean;
  /** The `signal` of the claim, if the program had the lock. */
  readonly signal?: bigint | undefined;
}

/** Tells the programs of this node what happens to their claims. */
export class Programs {
  /** How often programs of this node have got a lock, and how often they have lost one. */
  private readonly grants;
  private readonly losses;

  /**
   * @param counts true: what this node knows about a lock is what counts in the cluster
   * @param next the claim that gets a lock next
   */
  constructor(
    private readonly clients: Clients,
    private readonly sessions: Sessions,
    counters: Counters,
    private readonly counts: (name: string) => boolean,
    private readonly next: (name: string) => Claim | undefined,
  ) {
    this.grants = counters.counter('grants');
    this.losses = counters.counter('losses');
  }

  /** The number of locks that the program has or waits for. */
  size(client: Client): number {
    return requestsOf(client)?.size ?? 0;
  }

  /** Returns the session of the program. Returns undefined if it has used this number before, or a higher one. */
  add(client: Client, number: number, name: string, flags: number): Session | undefined {
    const requests = requestsOf(client) ?? new LockRequests(this.sessions.of(client));
    client.state = requests;
    if (number <= requests.last) return undefined;
    requests.last = number;
    requests.set(number, { name, flags, claim: undefined, agreed: false, told: undefined });
    return requests.owner;
  }

  /** Releases a lock, or withdraws the request for it. Returns undefined if there is no such request. */
  release(client: Client, number: number, keep: boolean): GivenUp | undefined {
    const requests = requestsOf(client);
    const request = requests?.get(number);
    if (requests === undefined || request === undefined) return undefined;
    requests.delete(number);
    return { owner: requests.owner, number, name: request.name, keep };
  }

  /** A program may be told later that it has the lock: see {@link agreed}. */
  granted(claim: Claim): void {
    const request = this.find(claim)?.request;
    if (request !== undefined) request.claim = claim;
  }

  /** All members know about the grant. */
  agreed(claim: Claim): void {
    const found = this.find(claim);
    if (found === undefined) return;
    found.request.agreed = true;
    this.tell(found.client, claim.number, found.request);
  }

  /** All members know about all grants. */
  agreedAll(): void {
    for (const [client, number, request] of this.requests()) {
      request.agreed = request.claim !== undefined;
      this.tell(client, number, request);
    }
  }

  /** This partition has quorum again, or a lock-delay is over. */
  tellAll(): void {
    for (const [client, number, request] of this.requests()) this.tell(client, number, request);
  }

  denied(claim: Claim, reason: number): void {
    const client = this.find(claim)?.client;
    if (client !== undefined) this.deny(client, claim.number, reason);
  }

  stolen(claim: Claim): void {
    const client = this.find(claim)?.client;
    if (client !== undefined) this.lose(client, claim.number, LostReason.stolen);
  }

  wanted(holder: Claim, { mode, signal }: Claim): void {
    const found = this.find(holder);
    if (found?.request.told !== undefined)
      found.client.dispatch(LockEvent.wanted, Wanted, { number: holder.number, signal, mode });
  }

  /**
   * There is no quorum: takes the locks away from all programs. Those that wait continue waiting, unless they want the
   * lock at once or not at all.
   */
  giveUp(): readonly GivenUp[] {
    const all: GivenUp[] = [];
    for (const [client, number, { name, flags, told, claim }, owner] of this.requests()) {
      const had = told !== undefined;
      if (had) this.lose(client, number, LostReason.noQuorum);
      else if ((flags & Flag.ifAvailable) !== 0) this.deny(client, number, DeniedReason.noQuorum);
      else continue;
      all.push({ owner, number, name, keep: had, signal: claim?.signal });
    }
    return all;
  }

  /**
   * Asks these programs to release the locks that they hold, and returns the claims for which they still wait. Such a
   * program keeps waiting until its connection ends, unless it wants the lock at once or not at all.
   */
  recall(isAsked: (client: Client) => boolean): readonly GivenUp[] {
    const waiting: GivenUp[] = [];
    for (const [client, number, { name, flags, told }, owner] of this.requests()) {
      if (!isAsked(client)) continue;
      if (told !== undefined) {
        client.dispatch(LockEvent.lost, Lost, { number, reason: LostReason.stopping });
        continue;
      }
      if ((flags & Flag.ifAvailable) !== 0) this.deny(client, number, DeniedReason.noQuorum);
      else requestsOf(client)?.delete(number);
      waiting.push({ owner, number, name, keep: false });
    }
    return waiting;
  }

  private tell(client: Client, number: number, request: LockRequest): void {
    const { claim, agreed, told, name } = request;
    if (claim === undefined || !agreed || told === claim.fence || !this.counts(name)) return;
    const { fence } = claim;
    request.told = fence;
    if (told !== undefined) return void client.dispatch(LockEvent.renumbered, Granted, { number, fence });
    this.grants.value++;
    client.dispatch(LockEvent.granted, Granted, { number, fence });
    const next = this.next(name);
    if (next !== undefined) this.wanted(claim, next);
  }

  private deny(client: Client, number: number, reason: number): void {
    requestsOf(client)?.delete(number);
    client.dispatch(LockEvent.denied, Denied, { number, reason });
  }

  private lose(client: Client, number: number, reason: number): void {
    this.losses.value++;
    requestsOf(client)?.delete(number);
    client.dispatch(LockEvent.lost, Lost, { number, reason });
  }

  private find({ owner, number }: Claim): { client: Client; request: LockRequest } | undefined {
    const client = this.sessions.client(owner);
    const request = client && requestsOf(client)?.get(number);
    return client === undefined || request === undefined ? undefined : { client, request };
  }

  /** A copy, because a program can be disconnected when it is told something. */
  private requests(): (readonly [Client, number, LockRequest, Session])[] {
    return [...this.clients].flatMap((client) => {
      const requests = requestsOf(client);
      if (requests === undefined) return [];
      return Array.from(requests, ([number, request]) => [client, number, request, requests.owner] as const);
    });
  }
}

function requestsOf({ state }: Client): LockRequests | undefined {
  return state as LockRequests | undefined;
}
