import type { NodeId, View } from '../ring.js';
import {
  Flag,
  Grade,
  INHERITED,
  compareHoldings,
  compareStamps,
  compareStandings,
  has,
  sameIdentity,
  type Holding,
  type Proxy,
  type Report,
  type Stamp,
  type Standing,
} from './standing.js';

/** Why a ring may begin an epoch. With `lost` and `forced` it does not know that it has the latest state. */
export type Ground = 'founded' | 'continued' | 'lost' | 'forced';

/** The member whose data all take over, and the last ring on which that had quorum. */
export interface Winner {
  readonly node: NodeId;
  readonly quorateIn: number;
}

/**
 * Decides whether one ring may accept writes, and who the voters are. It depends on the reports only, which all members get in the
 * same order, so all decide alike. test/model/succession.pml is a model of these rules.
 *
 * An epoch is writable when a majority of the voters has saved it. So any later majority of voters that remember knows of it, and
 * waits until a member has its state (Liskov and Cowling, Viewstamped Replication Revisited, 4.3).
 */
export class Succession {
  /** The latest that any member knows. Undefined: nobody knows of a state. */
  standing: Standing | undefined;
  /** The state that the members have or are getting. Undefined: none that was founded. */
  holding: Holding | undefined;
  /** Undefined: the ring has not begun an epoch. */
  ground: Ground | undefined;
  /** True: enough members have saved the epoch. */
  writable = false;
  /** True: a member runs a release without these rules, so the quorum provider alone decides. */
  readonly mixed: boolean;
  /** The members whose votes count. */
  readonly remembering = new Set<NodeId>();

  /** @param speakers the members that run the engine */
  constructor(
    readonly view: View,
    readonly reports: Map<NodeId, Report>,
    speakers: readonly NodeId[],
    winner: Winner | undefined,
  ) {
    this.mixed = speakers.some((node) => !reports.has(node));
    const standings = this.all.flatMap(({ standing }) => standing);
    this.holding = this.holdingOf(winner, best(standings, compareStandings));
    const own = (stamp: Stamp) => this.holding === undefined || sameIdentity(stamp, this.holding.stamp);
    const known = best(
      standings.filter(({ stamp }) => own(stamp)),
      compareStandings,
    );
    this.standing = known;
    if (known !== undefined) {
      for (const [node, report] of reports)
        if (
          has(report, Flag.remembers) &&
          report.standing.some(({ stamp }) => sameIdentity(stamp, known.stamp))
        )
          this.remembering.add(node);
      if (this.holding !== undefined && this.neverWritten(known))
        this.holding = { ...this.holding, stamp: known.stamp };
    }
    this.advance();
  }

  /** A later report of a member. */
  take(from: NodeId, report: Report): void {
    if (!this.reports.has(from)) return;
    this.reports.set(from, report);
    if (has(report, Flag.bequeaths) && this.remembering.delete(from) && this.writable) this.bequeath(from);
    this.advance();
  }

  /** The nodes that may have a later state and are not on the ring. Members of the last epoch may have it without being voters. */
  get absent(): readonly NodeId[] {
    const { voters = [], next = [], members = [] } = this.standing ?? {};
    const listed = this.all.flatMap((report) => report.listed);
    const all = new Set([
      ...voters,
      ...next,
      ...listed,
      ...(voters.length > 0 && this.hasLatest ? [] : members),
    ]);
    return [...all].filter((node) => !this.view.members.includes(node)).sort((a, b) => a - b);
  }

  /** The members that have not saved the present step. */
  get unsaved(): readonly NodeId[] {
    const step = this.standing?.step ?? 0;
    return [...this.reports].filter(([, { saved }]) => saved < step).map(([node]) => node);
  }

  /** True: a member has the state of the latest epoch that is known. */
  get hasLatest(): boolean {
    const { holding, standing } = this;
    if (holding === undefined || standing === undefined) return false;
    return compareStamps(holding.stamp, standing.stamp) >= 0;
  }

  some(flag: number): boolean {
    return this.all.some((report) => has(report, flag));
  }

  /** Do these members, with their proxies, have a majority of the voters, and of the next ones? */
  isMajority(nodes: ReadonlySet<NodeId>): boolean {
    const { voters = [], next = [], proxies = [] } = this.standing ?? {};
    const acts = ({ heir, seat, life }: Proxy) => {
      const back = this.reports.get(seat);
      return nodes.has(heir) && (life === 0 || (back?.life === life && !has(back, Flag.bequeaths)));
    };
    const votes = (voter: NodeId) =>
      nodes.has(voter) || this.isBystander(voter) || proxies.some((one) => one.seat === voter && acts(one));
    return most(voters, votes) && (next.length === 0 || most(next, votes));
  }

  private get all(): readonly Report[] {
    return [...this.reports.values()];
  }

  /** A member without the engine, such as a corosync node, votes as a quorum device does. */
  private isBystander(node: NodeId): boolean {
    return this.view.members.includes(node) && !this.reports.has(node);
  }

  private holdingOf(winner: Winner | undefined, known: Standing | undefined): Holding | undefined {
    if (winner !== undefined && !this.reports.has(winner.node) && winner.quorateIn > 0) {
      const stamp = { ...(known?.stamp ?? INHERITED), epoch: winner.quorateIn };
      return { stamp, grade: Grade.live, position: 0 };
    }
    // A later state than the winner's was never written to, so the winner's data stands for it.
    const [won] = this.reports.get(winner?.node ?? 0)?.holding ?? [];
    const holdings = this.all.flatMap(({ holding }) => holding);
    return best(
      holdings.filter(({ stamp }) => won === undefined || sameIdentity(stamp, won.stamp)),
      compareHoldings,
    );
  }

  /**
   * A write is acknowledged when all members have it. So there was none in an epoch that one of its members has never seen begin,
   * and the state with which it began is still the latest.
   */
  private neverWritten({ stamp, members, source }: Standing): boolean {
    if (compareStamps(this.holding!.stamp, stamp) >= 0 || this.holding!.stamp.epoch < source) return false;
    return members.some((node) => {
      const report = this.reports.get(node);
      if (report === undefined || !this.remembering.has(node) || !has(report, Flag.unbroken)) return false;
      return compareStamps(report.standing[0]!.stamp, stamp) < 0;
    });
  }

  private advance(): void {
    if (this.ground === undefined) {
      this.ground = this.some(Flag.quorate) ? this.findGround() : undefined;
      if (this.ground === undefined) return;
      this.begin(this.ground);
    }
    const confirmed = this.confirmed();
    if (!this.writable && (confirmed || this.mixed)) {
      this.writable = true;
      this.rememberAll();
    }
    if (confirmed) this.changeVoters();
  }

  private findGround(): Ground | undefined {
    const { standing, holding, hasLatest, remembering } = this;
    if (this.mixed) return standing === undefined ? 'founded' : 'continued';
    const impatient = this.all.every((report) => has(report, Flag.impatient));
    const everybody = this.absent.length === 0;
    const trusted = this.reliesOnProvider(standing?.voters ?? this.longestList);
    // The files may be repaired, or restored from a backup.
    if (this.some(Flag.damaged) && holding === undefined)
      return this.some(Flag.forces) ? 'forced' : undefined;
    if (standing === undefined) {
      const majority = most(this.longestList, (node) => this.view.members.includes(node));
      if (everybody || (impatient && (majority || trusted) && holding === undefined)) return 'founded';
      return this.some(Flag.forces) ? 'forced' : undefined;
    }
    if (everybody) return hasLatest ? 'continued' : 'lost';
    if (this.isMajority(remembering) || (trusted && remembering.size > 0)) {
      // An absent node may still have in its memory what was not on the disks.
      if (hasLatest && (holding!.grade !== Grade.partlyRestored || impatient)) return 'continued';
      const gone = trusted && standing.members.every((node) => this.view.members.includes(node));
      if (impatient && (gone || !this.some(Flag.used))) return 'lost';
    }
    return this.some(Flag.forces) ? 'forced' : undefined;
  }

  private reliesOnProvider(voters: readonly NodeId[]): boolean {
    const lenient = this.all.some((report) => has(report, Flag.quorate) && has(report, Flag.lenient));
    return lenient && !most(voters, (node) => this.view.members.includes(node));
  }

  private get longestList(): readonly NodeId[] {
    return best(this.all, (a, b) => a.listed.length - b.listed.length)?.listed ?? [];
  }

  private begin(ground: Ground): void {
    const { standing: last, holding, view } = this;
    const forcing = this.all.find((report) => has(report, Flag.forces));
    const kept = ground === 'forced' ? undefined : last;
    const voters = kept?.voters ?? forcing?.listed ?? this.longestList;
    const breaks = ground === 'lost' || ground === 'forced';
    const before = (this.hasLatest ? holding : last)?.stamp ?? holding?.stamp ?? this.newIdentity();
    const source = holding?.stamp.epoch ?? 0;
    const stamp = {
      ...before,
      generation: before.generation + Number(breaks),
      epoch: Math.max(view.ring.sequence, before.epoch + 1),
    };
    this.standing = {
      stamp,
      source,
      fork: breaks ? source : (last?.fork ?? 0),
      step: 1,
      minority: Number(this.reliesOnProvider(voters)),
      members: [...this.reports.keys()],
      voters,
      next: kept?.next ?? [],
      proxies: kept?.proxies.flatMap((proxy) => this.renewed(proxy)) ?? [],
    };
    this.holding = { stamp, grade: Grade.live, position: 0 };
    // Otherwise a node that is back votes only when the epoch is confirmed: until then its heir may still vote for it elsewhere.
    if (kept === undefined) this.rememberAll();
  }

  private newIdentity(): Stamp {
    if (this.mixed) return INHERITED;
    // The median: one wrong clock must not decide which of two states is older.
    const clocks = this.all.map(({ wall }) => wall).sort((a, b) => a - b);
    const founded = Math.max(INHERITED.founded + 1, clocks[clocks.length >> 1]!);
    return { ...INHERITED, founded, nonce: this.all[0]!.life };
  }

  private renewed(proxy: Proxy): readonly Proxy[] {
    const back = this.reports.get(proxy.seat);
    if (back === undefined || has(back, Flag.bequeaths)) return [proxy];
    return this.remembering.has(proxy.seat) ? [] : [{ ...proxy, life: back.life }];
  }

  private rememberAll(): void {
    for (const [node, report] of this.reports) if (!has(report, Flag.bequeaths)) this.remembering.add(node);
  }

  private confirmed(): boolean {
    const { unsaved, remembering } = this;
    return (
      unsaved.length === 0 || this.isMajority(new Set([...remembering].filter((id) => !unsaved.includes(id))))
    );
  }

  /** Joint consensus (Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm, 6). */
  private changeVoters(): void {
    const { voters, next, proxies } = this.standing!;
    if (next.length > 0)
      return this.step({
        voters: next,
        next: [],
        proxies: proxies.filter(({ seat }) => next.includes(seat)),
      });
    // During a rollout both lists may have their majority. The voters stay until theirs has lost it.
    if (this.isSupported(voters)) return;
    const wanted = this.all.find(({ listed }) => this.isSupported(listed));
    if (wanted !== undefined) this.step({ next: wanted.listed });
  }

  /** Is a majority of these nodes here, and configured with exactly this list? */
  private isSupported(list: readonly NodeId[]): boolean {
    const text = list.join();
    return most(
      list,
      (node) =>
        this.isBystander(node) ||
        (this.remembering.has(node) && this.reports.get(node)!.listed.join() === text),
    );
  }

  /** One heir only: two could each use the vote, on different rings. */
  private bequeath(leaver: NodeId): void {
    const staying = [...this.remembering].filter((node) => !has(this.reports.get(node)!, Flag.leaving));
    if (staying.length === 0) return;
    const heir = Math.min(...staying);
    const { voters, next, proxies } = this.standing!;
    const passed = proxies
      .filter(({ seat }) => seat !== leaver)
      .map((proxy) => (proxy.heir === leaver ? { ...proxy, heir } : proxy));
    const own = voters.includes(leaver) || next.includes(leaver) ? [{ seat: leaver, heir, life: 0 }] : [];
    this.step({ proxies: [...passed, ...own] });
  }

  private step(change: Partial<Standing>): void {
    this.standing = { ...this.standing!, ...change, step: this.standing!.step + 1 };
  }
}

function most(nodes: readonly NodeId[], counts: (node: NodeId) => boolean): boolean {
  return 2 * nodes.filter(counts).length > nodes.length;
}

/** The first of those that no other one beats. */
function best<T>(all: readonly T[], compare: (a: T, b: T) => number): T | undefined {
  return all.reduce<T | undefined>((a, b) => (a === undefined || compare(b, a) > 0 ? b : a), undefined);
}
