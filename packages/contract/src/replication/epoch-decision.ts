import type { Peers } from '../ports/custody.js';
import type { NodeId, View } from '../ring.js';
import { delegated, renewed, represented } from './delegation.js';
import {
  BEFORE_EPOCHS,
  Origin,
  best,
  compareConfigs,
  compareEpochs,
  compareVersions,
  isRolledOut,
  sameHistory,
  withoutMessageCount,
  type EpochConfig,
  type EpochId,
  type StateVersion,
} from './epoch.js';
import { meetsEachMajority, most, mostVoters } from './majority.js';
import { Flag, allHave, has, longestList, type Report } from './report.js';

// With discovery, spares may be the first voters of an engine, although their node ids are only temporary. These rules
// apply if all ring members that run the engine report that they use discovery:
// - A vote moves with its process. Suppose that a spare with the id 1001 founds an engine's state, and then takes over
//   the id 3. The set of voters still contains the old id. The process names that id in its report, and keeps casting
//   the vote of id 1001 until the set of voters contains the new id instead. The process loses that vote if it misses
//   an epoch, or if an epoch includes another process with the id 1001.
// - The ring does not wait for a spare that discovery has dropped. Discovery keeps each replica on a list until the
//   replica leaves, or has been silent for five seconds. Once all replicas on that list are on the ring, the ring can
//   begin an epoch without waiting for any other process. A process that takes over another id stays on the list
//   throughout, under one of its two ids.
// - Neither does the ring wait for a voter that discovery has dropped, even if a replica without the engine has taken
//   over that voter's id. Such a replica has no state folder, so it cannot have the engine's state.
// - A replica that may be cut off drops no spare. If a replica hears fewer than half of the voters and knows of no
//   quorate ring, it cannot conclude that a silent spare has gone. The replica keeps all spares on its list until five
//   seconds after that condition has ended.
// - A spare that was separated from a majority of the listed nodes loses its vote, because those nodes may have dropped
//   it from their lists. Its vote counts again when an epoch has readmitted it.
// - The rollout of an engine is incomplete until each listed node has run that engine. During that time, the spares
//   count wherever a rule for beginning an epoch requires all nodes.
// - A history with an incomplete rollout can lose to another history that contains writes, whatever the ranking says.
//   The ring chooses the other history if that history's rollout is complete, or if its last epoch is the later of the
//   two. Epochs are numbered by ring sequences, so this comparison does not depend on a clock.
// - During a rollout, a ring in which no member's vote counts waits for the other nodes of the history's last epoch,
//   because they may have continued without it. It does not wait for a node that has delegated its vote. The wait lasts
//   only while a process of that epoch is on the ring. Once those processes have been replaced, the ring continues and
//   logs that data may have been lost.

/** Why a ring begins an epoch. `reset`: the latest state was in memory only, and is gone. */
export type StartReason = 'founded' | 'continued' | 'reset' | 'forced';

/** The facts that all members share at the end of a synchronisation. */
export interface Round extends Peers {
  readonly view: View;
  /** The members that run the engine. */
  readonly speakers: readonly NodeId[];
  readonly reports: Map<NodeId, Report>;
  /** The member whose state all adopt. Undefined if all already have the same state. */
  readonly winner: { readonly node: NodeId; readonly quorateIn: number } | undefined;
}

/**
 * Decides whether one ring may accept writes, and who the voters are. It depends on the reports only, which all members
 * get in the same order, so all reach the same decision. docs/internals/replication.md explains the rules, and
 * test/survival/simulation/model/ checks them.
 *
 * An epoch is writable when a majority of the voters has saved it. So any later majority knows of it, and waits until a
 * member has its state (Liskov and Cowling, Viewstamped Replication Revisited, 4.2 and 4.3).
 */
export class EpochDecision {
  /** The latest configuration that any member knows. Undefined if none knows one. */
  config: EpochConfig | undefined;
  /** The version of the state that the members have or are receiving. Undefined for an empty state. */
  version: StateVersion | undefined;
  /** The value of {@link version} before this ring's epoch began. */
  readonly source: StateVersion | undefined;
  /** Why the ring began an epoch. Undefined until it has. */
  reason: StartReason | undefined;
  /** Whether enough members have saved the epoch. */
  writable = false;
  /** The members whose votes count. The others are learners. */
  readonly voting = new Set<NodeId>();
  /** For each former id whose vote a member still casts after it has moved to another id: that member. */
  readonly moved = new Map<NodeId, NodeId>();
  readonly reports: Map<NodeId, Report>;
  private catchingUp = false;

  constructor(readonly round: Round) {
    this.reports = round.reports;
    let version = this.winningVersion();
    const configs = this.all.flatMap(({ config }) => config);
    const own = configs.filter(({ id }) => version === undefined || sameHistory(id, version.id));
    const config = (this.config = best(own, compareConfigs));
    for (const [node, report] of this.reports) {
      const [known, former] = [report.config[0]?.id, report.formerId];
      if (!sameHistory(known, config?.id)) continue;
      if (has(report, Flag.votes)) this.voting.add(node);
      // An epoch that the member has missed may have admitted another process under its former id.
      if (former !== undefined && compareEpochs(known!, config!.id) === 0 && this.every(Flag.discovers))
        this.moved.set(former, node);
    }
    if (config && version && this.neverWritten(config, version))
      version = { ...withoutMessageCount(version), id: config.id };
    this.source = this.version = version;
    this.advance();
  }

  /** Applies a report that a member sends after the synchronisation. */
  take(from: NodeId, report: Report): void {
    if (!this.reports.has(from)) return;
    this.reports.set(from, report);
    if (has(report, Flag.delegates) && this.voting.delete(from) && this.writable) {
      const staying = [...this.voting].filter((node) => !this.says(node, Flag.leaving));
      const voters = staying.filter((node) => this.isVoter(node));
      const delegate = Math.min(...(voters.length > 0 ? voters : staying));
      if (staying.length > 0) this.step({ delegations: delegated(this.config!, from, delegate) });
    }
    this.advance();
  }

  /** The absent nodes that may have a later state. Members of the last epoch may have it without being voters. */
  get absent(): readonly NodeId[] {
    const { view, suspended } = this.round;
    const holders = this.every(Flag.givesUpVoters) ? suspended : view.members;
    return this.every(Flag.allPresent) ? this.missed.filter((node) => holders.includes(node)) : this.missed;
  }

  /** The {@link absent} nodes, and those that discovery has given up. */
  get missed(): readonly NodeId[] {
    const { voters = [], next = [] } = this.config ?? {};
    const listed = this.all.flatMap((report) => report.listed);
    const holders = voters.length > 0 && this.hasLastEpoch ? [] : this.lastMembers;
    const all = new Set([...voters, ...next, ...listed, ...holders]);
    return [...all].filter((node) => !this.isPresent(node)).sort((a, b) => a - b);
  }

  /** Whether to wait for a spare that discovery lists but the ring lacks. During a rollout, it may have the only state. */
  get awaitsSpares(): boolean {
    if (!this.every(Flag.discovers) || this.every(Flag.allPresent)) return false;
    return !isRolledOut(this.config, longestList(this.reports));
  }

  /** The members whose processes were in the epoch of the ring's state. */
  get returned(): readonly NodeId[] {
    return this.peers.flatMap(([node, report]) => (has(report, Flag.tookPart) ? node : []));
  }

  /**
   * Whether a member of the last epoch may have continued without the members of this ring. A member that still votes
   * would know of that, and a voter that has delegated its vote has stopped. The members are counted instead of looked
   * up, because discovery gives their ids to other processes. After the rollout, a ring has no vote only when all voters
   * have been replaced, which ordinary deploys do.
   */
  get mayHaveMissedEpochs(): boolean {
    const { voting, config, reports } = this;
    if (!this.every(Flag.discovers) || voting.size > 0 || isRolledOut(config, longestList(reports)))
      return false;
    const { members = [], delegations = [] } = this.peers[0]?.[1].config[0] ?? {};
    const running = members.filter(
      (node) => !delegations.some((each) => each.voter === node && !each.incarnation),
    );
    return this.returned.length < running.length;
  }

  /**
   * Whether to wait for a replica that may have continued while these members were cut off. The wait ends with the
   * processes that were cut off, so that a platform can end it by replacing them.
   */
  get awaitsLaterEpoch(): boolean {
    return this.every(Flag.awaitsLaterEpoch) && this.mayHaveMissedEpochs && this.returned.length > 0;
  }

  /** The members that have not saved the current configuration step. */
  get unsaved(): readonly NodeId[] {
    const step = this.config?.step ?? 0;
    return [...this.reports].filter(([, { saved }]) => saved < step).map(([node]) => node);
  }

  /** Whether a member without a vote of its own can make a minority of the voters quorate. */
  get hasWitness(): boolean {
    return this.round.corosync.length > 0;
  }

  /** Whether most of the next voters are new, and could not yet continue without the current voters. */
  get awaitsNewVoters(): boolean {
    const { next = [] } = this.config ?? {};
    return next.length > 0 ? this.needsCatchUp(next) : this.catchingUp;
  }

  /** Whether the invariants are asserted. They do not hold while a member runs without epochs. */
  get isChecked(): boolean {
    return true;
  }

  /** Whether the quorum provider alone decides if the ring is writable. */
  get withoutEpochs(): boolean {
    return false;
  }

  /**
   * Returns the version of a member's state after `messages` messages on this ring. The next epoch may acknowledge the
   * last of them, so the members that it leaves out must not drop them when they meet.
   */
  versionAfter(messages: number): StateVersion | undefined {
    // That case needs three members. The two halves of a smaller cluster are ranked by their logs.
    if (this.reason === undefined || this.reports.size < 3) return this.version;
    return { ...this.version!, position: messages };
  }

  some(flag: number): boolean {
    return this.all.some((report) => has(report, flag));
  }

  /** Whether a node is a voter, or about to become one. */
  isVoter(node: NodeId): boolean {
    const { voters = [], next = [] } = this.config ?? {};
    return (
      voters.includes(node) || next.includes(node) || this.reports.get(node)?.listed.includes(node) === true
    );
  }

  says(node: NodeId, flag: number): boolean {
    return has(this.reports.get(node), flag);
  }

  /** Whether `nodes` hold a majority of the votes, including those delegated to them. */
  isMajority(nodes: ReadonlySet<NodeId>): boolean {
    if (this.config === undefined) return false;
    const more = represented(this.config, nodes, this.reports);
    return mostVoters(this.config, (voter) => nodes.has(voter) || more.includes(voter));
  }

  protected get all(): readonly Report[] {
    return [...this.reports.values()];
  }

  /**
   * The members of the last epoch, without non-voters that are known to have stopped. Without a state, nothing shows
   * which of several histories is the cluster's, so the members of each count.
   */
  protected get lastMembers(): readonly NodeId[] {
    const { config, version } = this;
    const known = version === undefined ? this.all.flatMap((report) => report.config) : [];
    const others = known.filter(({ id }) => !sameHistory(id, config?.id));
    const own = config?.members.filter((node) => this.isVoter(node) || !this.haveNonVotersLeft(config));
    return [...(own ?? []), ...others.flatMap(({ members }) => members)];
  }

  get hasLastEpoch(): boolean {
    const { version, config } = this;
    return version !== undefined && config !== undefined && compareEpochs(version.id, config.id) >= 0;
  }

  /** A member that does not run the engine counts as absent, unless it cannot have the engine's state. */
  protected isPresent(node: NodeId): boolean {
    const { view, corosync, suspended } = this.round;
    if (this.reports.has(node) || this.moved.has(node) || corosync.includes(node)) return true;
    const { voters = [], next = [] } = this.config ?? {};
    return view.members.includes(node) && ![suspended, voters, next].some((nodes) => nodes.includes(node));
  }

  /** A later version than the winner's was never written to, so the winner's state stands for it. */
  protected winningVersion(): StateVersion | undefined {
    const won = this.reports.get(this.round.winner?.node ?? 0)?.version[0];
    const versions = this.all.flatMap(({ version }) => version);
    const own = versions.filter(({ id }) => won === undefined || sameHistory(id, won.id));
    return best(own, compareVersions);
  }

  /** Returns why an epoch may begin, or undefined if the ring must wait for absent nodes or for an operator. */
  protected startReason(): StartReason | undefined {
    const { config, version, voting } = this;
    const everybody = this.absent.length === 0 && (config === undefined || !this.awaitsSpares);
    const timedOut = this.every(Flag.timedOut);
    const durable = this.some(Flag.durable);
    const listed = longestList(this.reports);
    const trusted = this.reliesOnProvider(config?.voters ?? listed);
    // With a restore, an operator has chosen the state.
    if (everybody && this.some(Flag.restored)) return 'continued';
    if (config === undefined) {
      if (durable && !most(listed, (node) => this.says(node, Flag.stored))) return undefined;
      const enough = trusted || most(listed, (node) => this.isPresent(node));
      const mayFound = everybody || (timedOut && enough && version === undefined);
      return mayFound && (timedOut || !this.awaitsSpares) ? 'founded' : undefined;
    }
    if (durable && this.mayBeForeign(config, listed)) return undefined;
    const knowsLastEpoch =
      this.isMajority(this.votesOf([...this.reports.keys()])) ||
      (trusted && voting.size > 0) ||
      (everybody && (!durable || meetsEachMajority(config, (node) => voting.has(node))));
    if (!knowsLastEpoch || this.awaitsLaterEpoch) return undefined;
    // An absent node may still have in its memory what was not on the disks.
    if (this.hasLastEpoch || (durable && this.hasAllCommits(config, everybody, trusted)))
      return everybody || timedOut || version!.origin !== Origin.partialDisk ? 'continued' : undefined;
    const gone = trusted && this.lastMembers.every((node) => this.isPresent(node));
    return !durable && (everybody || (timedOut && (gone || !this.some(Flag.used)))) ? 'reset' : undefined;
  }

  protected reliesOnProvider(voters: readonly NodeId[]): boolean {
    const { view, corosync } = this.round;
    const lenient = this.all.some((report) => has(report, Flag.quorate) && has(report, Flag.lenient));
    const isHere = (node: NodeId): boolean => view.members.includes(node) && !corosync.includes(node);
    return (lenient || corosync.length > 0) && !most(voters, isHere);
  }

  protected firstVoters(listed: readonly NodeId[]): readonly NodeId[] {
    const running = listed.filter((node) => this.reports.has(node));
    if (running.length > 0) return running;
    // A rollout may bring a new engine to the non-voters first. Listed nodes without it could confirm no further epoch.
    const mayFollow = listed.some((node) => !this.round.corosync.includes(node));
    return mayFollow ? [...this.reports.keys()] : listed;
  }

  /** Joint consensus (Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm, 6). */
  protected changeVoters({ voters, next, step }: EpochConfig): void {
    // Members confirm a later step only when their disks have the state, which the first step cannot wait for.
    if (next.length > 0) return step === 1 ? this.step({}) : this.leaveJointConsensus();
    this.catchingUp = false;
    const { view, corosync, retired } = this.round;
    const isEligible = (node: NodeId): boolean =>
      this.voting.has(node) || (voters.includes(node) && !corosync.includes(node) && !retired.includes(node));
    const lists = new Map([...this.reports].map(([node, { listed }]) => [node, listed.join()]));
    let wanted: readonly NodeId[] | undefined;
    for (const [member, { listed }] of this.reports) {
      const target = listed.filter(isEligible);
      const agrees = (node: NodeId): boolean =>
        this.voting.has(node) && lists.get(node) === lists.get(member);
      if (!most(target, agrees) || !most(listed, (node) => view.members.includes(node))) continue;
      // During a rollout two nodelists may have their majority. The voters stay until theirs has lost it.
      if (target.join() === voters.join()) return;
      wanted ??= target;
    }
    if (wanted === undefined) return;
    this.catchingUp = this.needsCatchUp(wanted);
    if (!this.catchingUp) return this.step({ next: wanted });
    if (step === 1) this.step({});
    else if (most(wanted, (node) => (this.reports.get(node)?.saved ?? 0) > 1)) this.step({ next: wanted });
  }

  protected leaveJointConsensus(): void {
    const { next, delegations } = this.config!;
    this.catchingUp = false;
    this.step({
      voters: next,
      next: [],
      delegations: delegations.filter(({ voter }) => next.includes(voter)),
    });
  }

  protected step(change: Partial<EpochConfig>): void {
    this.config = { ...this.config!, ...change, step: this.config!.step + 1 };
  }

  protected forks(reason: StartReason): boolean {
    return reason === 'forced';
  }

  protected newHistory(): EpochId {
    // The median: one wrong clock must not decide which of two histories is older.
    const clocks = this.all.map(({ wall }) => wall).sort((a, b) => a - b);
    const founded = Math.max(BEFORE_EPOCHS.founded + 1, clocks[clocks.length >> 1]!);
    return { ...BEFORE_EPOCHS, founded, nonce: this.all[0]!.incarnation };
  }

  /** The members that know the epoch of the ring's state as their last one. */
  private get peers(): (readonly [NodeId, Report])[] {
    return [...this.reports].filter(([, { config }]) => config[0]?.id.epoch === this.source?.id.epoch);
  }

  private every(flag: number): boolean {
    return allHave(this.reports, flag);
  }

  /** Returns the ids for which these members vote, apart from delegations. */
  private votesOf(members: readonly NodeId[]): ReadonlySet<NodeId> {
    // If another process now votes under the former id, the member that has moved no longer casts that vote.
    const kept = [...this.moved].filter(([id, member]) => members.includes(member) && !this.voting.has(id));
    return new Set([...members.filter((node) => this.voting.has(node)), ...kept.map(([id]) => id)]);
  }

  private haveNonVotersLeft({ id }: EpochConfig): boolean {
    const witnesses = this.all.filter(
      ({ config: [own] }) => own !== undefined && compareEpochs(own.id, id) === 0,
    );
    const says = (flag: number): boolean => witnesses.some((report) => has(report, flag));
    return says(Flag.nonVotersLeft) && !says(Flag.nonVoterReturned);
  }

  /**
   * Whether the history may be that of a trial cluster, whose folder has a majority of its own voters. A member that is
   * not one of them, and cannot report its files, may have the real history. After a force, an operator has chosen this
   * history.
   */
  private mayBeForeign({ id, voters, next }: EpochConfig, listed: readonly NodeId[]): boolean {
    const hasStranger = this.round.suspended.some((node) => !voters.includes(node) && !next.includes(node));
    return hasStranger && id.generation === 0 && !most(listed, (node) => this.isPresent(node));
  }

  /**
   * Whether the new voters must save the state first. After a restart, new voters that have saved nothing would look
   * like voters that have lost their files.
   */
  private needsCatchUp(next: readonly NodeId[]): boolean {
    if (!this.some(Flag.durable)) return false;
    return !most(next, (node) => this.config!.voters.includes(node));
  }

  /** Whether each acknowledged durable write is in a member's store, although no store has seen the last epoch. */
  private hasAllCommits(config: EpochConfig, everybody: boolean, trusted: boolean): boolean {
    const votes = (node: NodeId): boolean => this.voting.has(node);
    if (this.version === undefined) return false;
    // No member of the last epoch has committed in it, so the state with which it began is the latest.
    const isSource = this.version.id.epoch >= config.source && config.members.every(votes);
    if (isSource && (everybody || config.minority === 1)) return true;
    const stores = (node: NodeId): boolean => votes(node) && this.says(node, Flag.stored);
    return config.minority === 0 && !trusted && meetsEachMajority(config, stores);
  }

  /**
   * Whether the epoch has no acknowledged write, so that the state with which it began is still the latest. An
   * acknowledgement needs all members, so that is the case if one of them never saw the epoch begin.
   */
  private neverWritten({ id, members, source }: EpochConfig, version: StateVersion): boolean {
    if (compareEpochs(version.id, id) >= 0 || version.id.epoch < source) return false;
    const missedIt = (node: NodeId): boolean => compareEpochs(this.reports.get(node)!.config[0]!.id, id) < 0;
    return members.some(
      (node) => this.voting.has(node) && this.says(node, Flag.uninterrupted) && missedIt(node),
    );
  }

  private advance(): void {
    if (this.reason === undefined) {
      if (!this.some(Flag.quorate)) return;
      this.reason = this.startReason() ?? (this.some(Flag.forces) ? 'forced' : undefined);
      if (this.reason === undefined) return;
      this.begin(this.reason);
    }
    const { unsaved } = this;
    const saved = this.votesOf([...this.reports.keys()].filter((node) => !unsaved.includes(node)));
    const confirmed = unsaved.length === 0 || this.isMajority(saved);
    if (!this.writable && (confirmed || this.withoutEpochs)) {
      this.writable = true;
      this.promoteLearners();
    }
    if (confirmed) this.changeVoters(this.config!);
  }

  private begin(reason: StartReason): void {
    const { config: last, version, reports } = this;
    const kept = reason === 'forced' ? undefined : last;
    const forcing = this.all.find((report) => has(report, Flag.forces));
    const voters = kept?.voters ?? this.firstVoters(forcing?.listed ?? longestList(reports));
    const before = (this.hasLastEpoch ? version : last)?.id ?? version?.id ?? this.newHistory();
    const source = version?.id.epoch ?? 0;
    const id = {
      ...before,
      generation: before.generation + Number(this.forks(reason)),
      epoch: Math.max(this.round.view.ring.sequence, before.epoch + 1),
    };
    this.config = {
      id,
      source,
      fork: this.forks(reason) ? source : (last?.fork ?? 0),
      step: 1,
      minority: Number(this.reliesOnProvider(voters)),
      members: [...reports.keys()],
      voters,
      next: kept?.next ?? [],
      delegations: kept ? renewed(kept, this.voting, reports) : [],
    };
    this.version = { id, origin: Origin.memory, position: 0 };
    // Otherwise a returning node votes only once the epoch is confirmed: until then its delegate may still vote for it
    // on another ring.
    if (kept === undefined) this.promoteLearners();
  }

  private promoteLearners(): void {
    for (const [node, report] of this.reports) if (!has(report, Flag.delegates)) this.voting.add(node);
  }
}
