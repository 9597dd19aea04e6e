import type { Clock, Database, Logger, NodeId, Storage, Timer, Timers } from '@coterie/contract';
import type { ClusterState } from '../engines/cluster-state.js';
import { holdersAmong, NonVoters, type Sighting } from './non-voters.js';

export interface ForgottenLeasesPorts {
  readonly state: Pick<
    ClusterState,
    'nodeId' | 'view' | 'verdict' | 'foundQuorate' | 'quorateIn' | 'isWithheld' | 'withhold' | 'onSet'
  >;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly storage: Pick<Storage, 'read' | 'save'>;
  readonly log: Logger;
  /** Whether other members may know of non-voters that this node's nodelist lacks. */
  readonly hasUnlisted: boolean;
  /** Returns the votes of the nodes in the nodelist. */
  votes(): ReadonlyMap<NodeId, number> | undefined;
  /** Returns whether quorum needs more than half of these votes, without a tie-breaker, a device or similar rules. */
  byMajority(): boolean;
  /** Returns whether the rules can give quorum to fewer than half of these votes. */
  byMinority(): boolean;
  /** Returns the timeouts of the current ring, in milliseconds. A lease lasts for their sum. */
  timeouts(): { readonly token: number; readonly consensus: number };
}

/** What a member tells the others at the start of a synchronisation. In most rings, no member has anything to tell. */
export type LeaseReport =
  /** The sender has just started, and a lease that it has forgotten may last for this long. */
  | { readonly kind: 'started'; readonly milliseconds: number }
  /** The sender has been serving with these voters, and has not been paused. */
  | { readonly kind: 'serving'; readonly voters: readonly NodeId[] }
  /** What the sender knows about absent non-voters. */
  | { readonly kind: 'nonVoters'; readonly sightings: readonly Sighting[] };

/**
 * Returns whether votequorum's settings can give quorum to fewer than half of the nodelist's votes. A tie-breaker and
 * `two_node` need half of them.
 */
export function allowsMinority(database: Pick<Database, 'get'>): boolean {
  return ['last_man_standing', 'allow_downscale', 'device.model'].some(
    (name) => Number(database.get(`quorum.${name}`)?.value ?? 0) !== 0,
  );
}

/**
 * Waits for the leases that nodes have granted before they restarted. An absent node may still count on such a lease,
 * answer reads and keep its locks. So the engines get no quorum until the forgotten leases have run out, unless
 * {@link areHonoured} shows that the wait would protect nobody. docs/internals/protocol.md argues each of those cases
 * for each kind of quorum.
 */
export class ForgottenLeases {
  /** When this node started, or -Infinity once a ring has shown that nobody counts on a lease from before. */
  private startedAt: number;
  /** When this node's last long pause ended. */
  private resumedAt = -Infinity;
  /**
   * The voters of the last ring on which this node's engines had quorum, and when another ring replaced it. Undefined once
   * this node has lost quorum, or has installed a ring that lacks one of these voters.
   */
  private served: { readonly voters: readonly NodeId[]; endedAt: number } | undefined;
  private isSynchronised = false;
  private readonly nonVoters: NonVoters;
  /** The members that have said goodbye since the last ring was installed, and when they did. */
  private readonly goodbyes = new Map<NodeId, number>();
  /** The members of the current ring that have just started, and when the last lease that they may have granted ends. */
  private readonly started = new Set<NodeId>();
  private until = -Infinity;
  /** The other reports of the current ring, by their senders. */
  private readonly serving = new Map<NodeId, readonly NodeId[]>();
  private readonly sightings = new Map<NodeId, readonly Sighting[]>();
  private readonly timer: Timer;

  constructor(private readonly ports: ForgottenLeasesPorts) {
    const { state, clock, timers, storage, log } = ports;
    this.startedAt = clock.now();
    this.nonVoters = new NonVoters(state.nodeId, storage, log);
    this.timer = timers.timer(() => state.withhold(false));
    state.onSet(() => this.noteQuorum());
  }

  /** Called when a ring is installed. Returns what this node has to tell the other members. */
  begin(): readonly LeaseReport[] {
    const { state } = this.ports;
    this.isSynchronised = false;
    this.started.clear();
    this.serving.clear();
    this.sightings.clear();
    this.until = -Infinity;
    this.timer.stop();
    state.withhold(false);
    // Without a nodelist, nothing shows which nodes vote, or which are absent.
    if (this.votes.size === 0) return [];
    this.noteRing();
    const reports = [...this.reportStart(), ...this.reportService(), ...this.reportNonVoters()];
    for (const report of reports) this.record(state.nodeId, report);
    return reports;
  }

  /** Records what {@link begin} has returned on a member. All reports arrive before the verdict on quorum. */
  record(from: NodeId, report: LeaseReport): void {
    const { state, clock } = this.ports;
    const now = clock.now();
    if (report.kind === 'serving') this.serving.set(from, report.voters);
    else if (report.kind === 'nonVoters') this.sightings.set(from, report.sightings);
    else {
      this.started.add(from);
      this.until = Math.max(this.until, now + Math.min(report.milliseconds, this.lease));
    }
    // A later report can begin the wait, or make it needless.
    const waits = now < this.until && !this.areHonoured;
    state.withhold(waits);
    if (waits) this.timer.start(this.until - now);
    else this.timer.stop();
  }

  synchronised(): void {
    const { state, clock, log } = this.ports;
    this.isSynchronised = true;
    if (this.areHonoured) this.startedAt = -Infinity;
    else if (this.timer.running && state.verdict)
      log.info(
        `quorum depends on node ${[...this.started].join(', ')}, which has just started, so the engines wait ` +
          `${Math.ceil(this.until - clock.now())} ms for the lease of the absent node ${[...this.absentVoters, ...this.absentHolders].join(', ')} to end`,
      );
    this.noteQuorum();
  }

  /** Called when this process has not run for so many milliseconds. */
  paused(milliseconds: number): void {
    if (milliseconds > this.ports.timeouts().token / 2) this.resumedAt = this.ports.clock.now();
  }

  /** Called for each join. A node says goodbye only when it has ended, or has given up its quorum. */
  joinHeard(from: NodeId, isGoodbye: boolean): void {
    if (isGoodbye && this.isMember(from)) this.goodbyes.set(from, this.ports.clock.now());
    else this.goodbyes.delete(from);
  }

  /** Whether no absent node can count on a forgotten lease, as far as leases can protect it at all. */
  private get areHonoured(): boolean {
    const remembers = (id: NodeId): boolean => this.isMember(id) && !this.started.has(id);
    // Each quorate ring included one of the members that remember, and that member has waited for the absent nodes.
    if (this.areInEachQuorum(remembers)) return true;
    // The members that were serving have waited for all earlier leases, and have had quorum ever since. A later ring
    // without them would have been a second quorate ring. The new members only add to a quorum that was in use anyway.
    const vouches = (id: NodeId): boolean => this.serving.has(id);
    if ([...this.serving.values()].some((voters) => voters.length > 0 && voters.every(vouches))) return true;
    // A member holds no lease of an earlier ring. So only absent nodes matter, but a non-voter does as much as a voter.
    if (this.absentVoters.length > 0) return false;
    // If quorum needs a majority, half of the votes are enough to be part of each quorate ring.
    return this.absentHolders.length === 0 || (this.balanceOf(remembers) === 0 && this.ports.byMajority());
  }

  private reportStart(): LeaseReport[] {
    const milliseconds = this.forgottenFor;
    const mayBeAbsent =
      this.ports.hasUnlisted ||
      this.absentListed.length > 0 ||
      this.nonVoters.all.some(({ node, mayHold }) => mayHold && !this.isMember(node));
    return milliseconds > 0 && mayBeAbsent ? [{ kind: 'started', milliseconds }] : [];
  }

  private reportService(): LeaseReport[] {
    const { served, lease } = this;
    const now = this.ports.clock.now();
    if (served === undefined || this.forgottenFor > 0 || !this.isVoter(this.ports.state.nodeId)) return [];
    // A paused node keeps its verdict, although other nodes may have taken the quorum over and have granted leases. A
    // verdict is no more reliable after a long time in which no synchronisation has completed.
    if (now - this.resumedAt < lease || now - served.endedAt >= lease) return [];
    // The report is needless if the nodelist shows as much, or if no other node is on the ring.
    if (this.areInEachQuorum((id) => served.voters.includes(id))) return [];
    if (served.voters.length === this.ports.state.view.members.length) return [];
    return [{ kind: 'serving', voters: served.voters }];
  }

  private reportNonVoters(): LeaseReport[] {
    const sightings = this.nonVoters.all.filter(({ node }) => !this.isMember(node));
    // A voter without a record may have granted a lease to any listed non-voter, even after another voter saw it stop.
    if (this.forgottenFor > 0 && this.isVoter(this.ports.state.nodeId))
      for (const node of this.absentNonVoters)
        if (!sightings.some((each) => each.node === node))
          sightings.push({ node, mayHold: true, ring: Number.MAX_SAFE_INTEGER });
    return sightings.length > 0 ? [{ kind: 'nonVoters', sightings }] : [];
  }

  private noteRing(): void {
    const { state, clock } = this.ports;
    const { served, nonVoters } = this;
    const now = clock.now();
    if (served?.voters.every((id) => this.isMember(id))) served.endedAt = Math.min(served.endedAt, now);
    else this.served = undefined;
    // A goodbye ends the ring at once. An older one was a delayed packet, and its node has been evicted since.
    for (const [node, at] of this.goodbyes)
      if (now - at < this.ports.timeouts().token) nonVoters.stopped(node, state.quorateIn);
    this.goodbyes.clear();
    nonVoters.met(state.view, (id) => this.isVoter(id));
    nonVoters.save();
  }

  private noteQuorum(): void {
    const { state } = this.ports;
    const { nonVoters } = this;
    if (!state.verdict || (this.isSynchronised && state.isWithheld)) this.served = undefined;
    if (!this.isSynchronised || !state.foundQuorate || state.isWithheld) return;
    this.served = { voters: state.view.members.filter((id) => this.isVoter(id)), endedAt: Infinity };
    const known = [...nonVoters.all.map(({ node }) => node), ...this.absentNonVoters];
    nonVoters.outlasted(known.filter((id) => !this.isMember(id)));
    nonVoters.save();
  }

  /** The milliseconds for which a lease that this node has forgotten may still last. None is left with 0 or less. */
  private get forgottenFor(): number {
    return Math.ceil(this.startedAt + this.lease - this.ports.clock.now());
  }

  private get lease(): number {
    const { token, consensus } = this.ports.timeouts();
    return token + consensus;
  }

  private get votes(): ReadonlyMap<NodeId, number> {
    return this.ports.votes() ?? new Map();
  }

  /** Returns whether no ring can have had quorum without one of the selected nodes. */
  private areInEachQuorum(isSelected: (id: NodeId) => boolean): boolean {
    return this.balanceOf(isSelected) > 0 && !this.ports.byMinority();
  }

  /** Returns the votes of the selected nodes, minus the votes of all other listed nodes. */
  private balanceOf(isSelected: (id: NodeId) => boolean): number {
    return [...this.votes].reduce((sum, [id, votes]) => sum + (isSelected(id) ? votes : -votes), 0);
  }

  private isMember(id: NodeId): boolean {
    return this.ports.state.view.members.includes(id);
  }

  private isVoter(id: NodeId): boolean {
    return (this.votes.get(id) ?? 0) > 0;
  }

  private get absentListed(): NodeId[] {
    return [...this.votes.keys()].filter((id) => !this.isMember(id));
  }

  private get absentVoters(): NodeId[] {
    return this.absentListed.filter((id) => this.isVoter(id));
  }

  private get absentNonVoters(): NodeId[] {
    return this.absentListed.filter((id) => !this.isVoter(id));
  }

  /** The absent non-voters that may hold a lease, according to the reports of all members. */
  private get absentHolders(): NodeId[] {
    const holders = holdersAmong([...this.sightings.values()].flat());
    return holders.filter((id) => !this.isMember(id) && !this.isVoter(id));
  }
}
