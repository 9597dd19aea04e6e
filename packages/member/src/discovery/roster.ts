import type { NodeId } from '@coterie/sdk';
import { FIRST_SPARE, type Claim, type Phase, type Report } from './report.js';
import { awaitedBy, nextToLeave, successorAmong } from './turns.js';

// A voter that leaves can always transfer its id to a spare. Apart from such transfers, the replicas are cautious while
// no ring has quorum: they assign an id only when they have received an answer from every address that DNS lists,
// because a silent replica could be running behind a partition.

export const MAX_SPARES = 32;
export const MAX_SIZE = 15;

/** Milliseconds without a report after which a replica counts as silent. */
export const PEER_TIMEOUT_MS = 5000;
/** The time for which a report about quorum is believed. */
const REPORT_TTL_MS = 1500;
const MAX_PEERS = 256;

/** Why a replica gets no id, and the addresses concerned. */
export interface Wait {
  readonly cause: 'silent' | 'unlisted' | 'unconfirmed' | 'full';
  readonly addresses: readonly string[];
}

/**
 * One replica's part in the agreement on node ids. It does no input or output.
 *
 * All replicas keep the best claim to each id, and never return to a worse one: so a former holder that comes back has
 * no address in any list, and cannot vote. A claim counts when every replica that answers has it too. An id is taken
 * from a silent holder only beside a ring with quorum. Otherwise DNS has to say that the holder is gone, and everybody
 * that it lists has to answer, because the others could be behind a partition. A voter that leaves needs neither: it
 * transfers its id to one spare.
 */
export class Roster {
  /** The members of this replica's ring if that has quorum. */
  quorate: readonly NodeId[] = [];
  /** The addresses behind the name. Undefined if DNS does not answer, or lacks this replica. */
  listed: readonly string[] | undefined;
  /** The addresses of an answer that lacks this replica. They get reports, but prove nobody's absence. */
  outdated: readonly string[] = [];
  phase: Phase = 'stays';
  private readonly claims = new Map<NodeId, Claim>();
  /** The latest report from each address. */
  private readonly peers = new Map<string, { readonly report: Report; readonly at: number }>();
  private held: Claim | undefined;
  private wanted: Claim | undefined;
  /** The last claim that a leaving voter has made for this replica. */
  private offered: Claim | undefined;
  /** The claim of a spare that has moved up, until {@link vacate}. */
  private former: Claim | undefined;
  private lastStep: number;
  /** The end of this replica's last pause. The silence of a peer counts only from then. */
  private listeningSince: number;
  /** When this replica last knew of a ring with quorum. */
  private quorumAt = -Infinity;
  /** When this replica last heard fewer than half of the voters, which suggests that it was cut off itself. */
  private cutOffAt = -Infinity;

  constructor(
    private readonly replica: string,
    private readonly address: string,
    private readonly size: number,
    now: number,
  ) {
    this.listeningSince = this.lastStep = now;
  }

  /** This replica's node id; undefined if it has none, or has lost it. */
  get id(): NodeId | undefined {
    return this.held?.id;
  }

  get report(): Report {
    const { replica, address, quorate, phase, size } = this;
    const report = { replica, address, quorate, phase, size, claims: [...this.claims.values()] };
    return { ...report, turn: nextToLeave(report, this.present(this.lastStep)) };
  }

  /** The addresses to which this replica sends its report: those from DNS, of all holders, and of all that answer. */
  audience(now: number): readonly string[] {
    const holders = [...this.claims.values()]
      .filter(({ released }) => !released)
      .map(({ address }) => address);
    const all = new Set([...(this.listed ?? this.outdated), ...holders, ...this.answering(now)]);
    all.delete(this.address);
    return [...all];
  }

  /** The address of each id whose holder may still run. */
  addresses(now: number): ReadonlyMap<NodeId, string> {
    // A replica that returns can join a ring before it hears any report. If it had dropped the spares that it could not
    // hear, its engines would continue without the writes of those spares.
    const keepsSpares = now - this.cutOffAt <= PEER_TIMEOUT_MS;
    const present = [...this.claims.values()].filter((claim) =>
      claim.replica === this.replica
        ? claim.id === this.id
        : !this.hasEnded(claim, now) && (claim.id <= this.size || keepsSpares || !this.isSilent(claim, now)),
    );
    // A spare that moves up is listed as a spare until it vacates that id, and a former holder may have had the same
    // address.
    const best = present
      .sort((a, b) => Number(this.holderReports(b)) - Number(this.holderReports(a)) || b.id - a.id)
      .filter(({ address }, i) => present.findIndex((other) => other.address === address) === i);
    return new Map(best.sort((a, b) => a.id - b.id).map(({ id, address }) => [id, address]));
  }

  hear(report: Report, now: number): void {
    if (report.address === this.address) return;
    this.peers.delete(report.address);
    this.peers.set(report.address, { report, at: now });
    if (this.peers.size > MAX_PEERS) this.peers.delete(this.peers.keys().next().value!);
    const news = report.claims.filter((claim) => {
      const known = this.claims.get(claim.id);
      return known === undefined || outranks(claim, known);
    });
    for (const claim of news) this.claims.set(claim.id, claim);
    if (!this.isBestForItsId(this.held)) this.held = undefined;
    if (!this.isBestForItsId(this.wanted)) this.wanted = undefined;
    for (const claim of news) if (claim.replica === this.replica && !claim.released) this.answerOffer(claim);
  }

  /** Claims an id, or takes the one that it has claimed. Call it more often than once a second. */
  step(now: number, wall: number): void {
    const hasQuorum = this.rings(now).length > 0;
    // After a stall or a partition of this replica, old reports prove no silence: the peers get a new timeout.
    if (now - this.lastStep > REPORT_TTL_MS || (hasQuorum && !this.hadQuorum(now))) this.listeningSince = now;
    this.lastStep = now;
    if (hasQuorum) this.quorumAt = now;
    else if (2 * this.votersHeard(now) < this.size) this.cutOffAt = now;
    if (this.phase !== 'stays') {
      this.giveBack(this.wanted);
      this.wanted = undefined;
      return;
    }
    if (!this.isBestForItsId(this.offered) && this.obstacle(now) !== undefined) return;
    if (this.wanted === undefined) {
      const id = this.vacancy(now);
      if (id === undefined) return;
      const { replica, address } = this;
      const term = (this.claims.get(id)?.term ?? 0) + 1;
      this.wanted = { id, term, since: wall, replica, address, released: false };
      this.claims.set(id, this.wanted);
    }
    if (this.unconfirmed(this.wanted, now).length > 0) return;
    this.former ??= this.held;
    [this.held, this.wanted, this.offered] = [this.wanted, undefined, undefined];
  }

  /**
   * Gives back the id of a spare that has moved up. Its node has to have left: the others drop packets from an id that
   * is not listed.
   */
  vacate(): void {
    if (this.isBestForItsId(this.former)) this.giveBack(this.former);
    this.former = undefined;
    this.quorate = [];
  }

  /** Gives back all ids, and transfers that of a voter to a spare if there is one. */
  release(now: number, wall: number): void {
    const { held, size } = this;
    this.vacate();
    this.giveBack(held);
    this.giveBack(this.wanted);
    this.held = this.wanted = undefined;
    this.phase = 'gone';
    const successor = successorAmong(this.present(now));
    if (held === undefined || held.id > size || successor === undefined || !this.hadQuorum(now)) return;
    const { replica, address } = successor;
    this.claims.set(held.id, { ...held, term: held.term + 1, since: wall, replica, address });
  }

  /** Returns what this replica waits for before it leaves, or undefined if it may leave now. */
  turnObstacle(now: number): string | undefined {
    return this.hadQuorum(now) ? awaitedBy(this.report, this.present(now), this.size) : undefined;
  }

  /** Whether all voters are on this replica's ring, and exactly the listed replicas answer. A new one reports by itself. */
  isSettled(now: number): boolean {
    const answering = this.answering(now);
    return (
      this.quorate.filter((id) => id <= this.size).length === this.size &&
      this.listed?.length === answering.size &&
      this.listed.every((address) => answering.has(address))
    );
  }

  /** Returns why this replica has no id, or as a spare may not take a vote. */
  wait(now: number): Wait | undefined {
    const { id, wanted } = this;
    if (this.phase !== 'stays' || (id !== undefined && id <= this.size)) return undefined;
    const addresses = wanted === undefined ? [] : this.unconfirmed(wanted, now);
    if (addresses.length > 0) return { cause: 'unconfirmed', addresses };
    return this.obstacle(now) ?? (id === undefined ? { cause: 'full', addresses } : undefined);
  }

  /** Returns why this replica may not claim an id now, or undefined if it may. */
  private obstacle(now: number): Wait | undefined {
    if (this.rings(now).length > 0) return undefined;
    const answering = this.answering(now);
    const silent = (this.listed ?? this.outdated).filter((address) => !answering.has(address));
    if (silent.length > 0) return { cause: 'silent', addresses: silent };
    return this.listed === undefined ? { cause: 'unlisted', addresses: [this.address] } : undefined;
  }

  /** Takes the id that a leaving voter has transferred to this spare, or gives it back if it cannot use it. */
  private answerOffer(offer: Claim): void {
    const isFree = this.wanted === undefined && (this.id ?? FIRST_SPARE) > this.size;
    if (isFree && offer.id <= this.size) this.wanted = this.offered = offer;
    else this.giveBack(offer);
  }

  /** The addresses of the replicas that answer, and do not have this claim. */
  private unconfirmed(wanted: Claim, now: number): string[] {
    return this.present(now)
      .filter(({ claims }) => !claims.some((claim) => isSame(claim, wanted)))
      .map(({ address }) => address);
  }

  /** Returns whether quorum was reported recently. No replica reports it while a ring forms, which is no loss of quorum. */
  private hadQuorum(now: number): boolean {
    return now - this.quorumAt <= PEER_TIMEOUT_MS;
  }

  /** Counts the voters that answer, including this replica. */
  private votersHeard(now: number): number {
    const heard = [this.replica, ...this.present(now).map(({ replica }) => replica)];
    return [...this.claims.values()].filter(({ id, replica }) => id <= this.size && heard.includes(replica))
      .length;
  }

  private vacancy(now: number): NodeId | undefined {
    if (this.held !== undefined && this.held.id <= this.size) return undefined;
    const voters = Array.from({ length: this.size }, (_, i) => 1 + i);
    const spares =
      this.held === undefined ? Array.from({ length: MAX_SPARES }, (_, i) => FIRST_SPARE + i) : [];
    return [...voters, ...spares].find((id) => this.isVacant(id, now));
  }

  private isVacant(id: NodeId, now: number): boolean {
    const rings = this.rings(now);
    if (rings.some((members) => members.includes(id))) return false;
    const claim = this.claims.get(id);
    if (claim === undefined || this.hasEnded(claim, now)) return true;
    const heardAt = this.holderReports(claim) ? this.peers.get(claim.address)!.at : -Infinity;
    if (
      this.listed?.includes(claim.address) === false &&
      now - Math.max(heardAt, this.listeningSince) > REPORT_TTL_MS
    )
      return true;
    return rings.length > 0 && this.isSilent(claim, now);
  }

  /** A claim ends when its holder releases it, or when another process has its address. */
  private hasEnded({ released, address, replica }: Claim, now: number): boolean {
    if (address === this.address) return released || replica !== this.replica;
    const peer = this.peers.get(address);
    return (
      released || (peer !== undefined && peer.report.replica !== replica && now - peer.at <= REPORT_TTL_MS)
    );
  }

  /** Returns whether the claim is this replica's own, or the latest report from its address is its holder's. */
  private holderReports({ address, replica }: Claim): boolean {
    return replica === this.replica || this.peers.get(address)?.report.replica === replica;
  }

  private isSilent({ address }: Claim, now: number): boolean {
    return now - Math.max(this.peers.get(address)?.at ?? -Infinity, this.listeningSince) > PEER_TIMEOUT_MS;
  }

  /** The latest reports of the replicas that answer. */
  private live(now: number): Report[] {
    return [...this.peers.values()].filter(({ at }) => now - at <= REPORT_TTL_MS).map(({ report }) => report);
  }

  /** Returns the addresses of the replicas that answer, including this replica's own. */
  private answering(now: number): ReadonlySet<string> {
    return new Set([this.address, ...this.live(now).map(({ address }) => address)]);
  }

  /** Returns the reports of the live replicas, except those that have sent their last one. */
  private present(now: number): Report[] {
    return this.live(now).filter(({ phase }) => phase !== 'gone');
  }

  /** The rings with quorum that this replica knows of. */
  private rings(now: number): (readonly NodeId[])[] {
    return [this.quorate, ...this.live(now).map(({ quorate }) => quorate)].filter(({ length }) => length > 0);
  }

  private isBestForItsId(claim: Claim | undefined): boolean {
    return claim !== undefined && this.claims.get(claim.id) === claim;
  }

  private giveBack(claim: Claim | undefined): void {
    if (claim !== undefined) this.claims.set(claim.id, { ...claim, released: true });
  }
}

function isSame(one: Claim, other: Claim): boolean {
  return one.id === other.id && one.term === other.term && one.replica === other.replica;
}

/** Orders the claims to one id. The order is total, so that all replicas keep the same claim. */
function outranks(one: Claim, other: Claim): boolean {
  if (one.term !== other.term) return one.term > other.term;
  if (one.since !== other.since) return one.since < other.since;
  if (one.replica !== other.replica) return one.replica < other.replica;
  return one.released && !other.released;
}
