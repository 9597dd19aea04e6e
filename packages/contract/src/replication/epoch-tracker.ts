import type { Cluster, SyncDelivery } from '../ports/cluster.js';
import type { Custodian, Custody, Peers } from '../ports/custody.js';
import type { Timer } from '../ports/runtime.js';
import { sameRing, type NodeId, type View } from '../ring.js';
import type { Ballots, Outcome } from './election.js';
import { EpochDecision, type Round } from './epoch-decision.js';
import { fileOf, hardStateOf, type HardState } from './epoch-file.js';
import { Origin, withoutMessageCount } from './epoch.js';
import { lossOf, verdictOf, verdictOfConflict, type Verdict } from './explanations.js';
import { HandOver } from './hand-over.js';
import { assertConfirmed, assertKeepsCommit } from './invariants.js';
import { RingLog, unknownLog } from './log-summary.js';
import { most } from './majority.js';
import { MixedDecision } from './mixed-decision.js';
import { NodeState, type Knowledge } from './node-state.js';
import { giveUp, preserve, type Disk, type Transfer } from './replacement.js';
import { CURRENT_RULES, Flag, REPORT, Report, flagsOf, has } from './report.js';
import { syncDelivery } from './sync-delivery.js';

/** How long requests wait for the members to save a new epoch before they are refused. */
const DISK_TIMEOUT_MS = 5000;
const SAVE_RETRY_MS = 1000;
const SEND_RETRY_MS = 10;
/** When all nodes are stopped together, the last voter waits up to this long to hear that the non-voters leave too. */
const NON_VOTER_GRACE_MS = 3000;
/** A change of one of these flags triggers another report. */
const REPORTED =
  Flag.quorate | Flag.lenient | Flag.timedOut | Flag.forces | Flag.leaving | Flag.delegates | Flag.allPresent;
const NO_PEERS: Peers = { corosync: [], suspended: [], retired: [] };

/** The state that a node carries over when it rejoins under another id. */
interface Carried extends Knowledge {
  /** The encoded state. Undefined if it has never changed. */
  readonly parts: readonly Uint8Array[] | undefined;
  readonly wire: number;
  readonly time: number;
}

/**
 * One node's side of an engine's epoch protocol. It reports its {@link NodeState} to the members, applies their {@link
 * EpochDecision}, and informs the executive whether the engine may accept writes.
 */
export class EpochTracker implements Custodian, Ballots {
  readonly delivery: SyncDelivery = syncDelivery(REPORT, Report, (message, from) =>
    this.reported(message, from),
  );
  readonly node: Readonly<NodeState>;
  /** The log of the state that this node has or is receiving. */
  log: RingLog;
  /** The stored state. Undefined if the state is not durable. */
  disk: Disk | undefined;
  /** The members whose version of the engine is not durable. They never send disk reports. */
  volatile: readonly NodeId[] = [];
  /** The reports of the synchronisation in progress. */
  reports = new Map<NodeId, Report>();
  /** The decision for the last synchronised ring. Undefined if that ring has ended, or has excluded this node. */
  decision: EpochDecision | undefined;
  private view: View | undefined;
  private cluster!: Cluster;
  /** The executive's port for votes and epochs. Undefined if the engine has no epochs. */
  private custody: Custody | undefined;
  private incarnation = 0;
  private timedOut = false;
  private forces = false;
  private exclusion: 'none' | 'excluded' | 'givingUp' = 'none';
  private leaving: HandOver | undefined;
  private wasWithoutEpochs = false;
  /** The number of messages since the last {@link countWrites}, not counting housekeeping. */
  private writes = 0;
  /**
   * The number of messages delivered in the ring's regular configuration. Those of the transitional one may follow a
   * gap.
   */
  private messages = 0;
  /** Whether the state has changed on a ring without a majority, and no majority has adopted it since. */
  private changedInMinority = false;
  /** A summary of the last report sent on this ring, to suppress duplicates. */
  private sent = '';
  /** The hard state that is saved or being saved. `saved` is the last step of this ring's epoch that is on disk. */
  private filed: HardState | undefined;
  private saved = 0;
  private timers!: Readonly<Record<'founding' | 'disks' | 'retry' | 'writes' | 'exclusion' | 'grace', Timer>>;
  /** The number of {@link saveAtOnce} calls in flight. */
  private savesInFlight = 0;
  private disksAreLate = false;

  constructor(
    private readonly transfer: Transfer,
    private readonly options: {
      readonly ephemeral?: boolean;
      readonly onDemand?: boolean;
      readonly recoversOmitted?: boolean;
    },
  ) {
    this.node = new NodeState(options.ephemeral ?? false);
    this.log = this.node.log;
  }

  get voters(): readonly NodeId[] {
    return this.node.config?.voters ?? [];
  }

  get votes(): boolean {
    return this.node.votes && this.voters.includes(this.cluster.nodeId);
  }

  get dormant(): boolean {
    const { options, node, transfer, decision } = this;
    return (
      options.onDemand === true && !node.used && !transfer.changed() && decision?.some(Flag.used) !== true
    );
  }

  get durable(): boolean {
    return this.node.durable;
  }

  get writable(): boolean {
    return this.custody === undefined || this.decision?.writable === true;
  }

  /** The members of the ring that take part. */
  get members(): readonly NodeId[] {
    return this.decision?.round.speakers ?? this.custody?.speakers ?? this.cluster.view.members;
  }

  /** Like `Cluster.quorateIn`, but ignores rings that had quorum and were not writable. */
  get quorateIn(): number {
    const byProvider = this.custody === undefined || this.wasWithoutEpochs;
    return (byProvider ? this.cluster.quorateIn : this.node.version?.id.epoch) ?? 0;
  }

  get matchesLogs(): boolean {
    return this.custody?.recovery.peers !== undefined;
  }

  /**
   * @param governed whether the state needs epochs. A merged state does not: it loses nothing, whichever side writes
   */
  connect(cluster: Cluster, governed: boolean): void {
    this.cluster = cluster;
    const custody = governed ? cluster.agreement?.custody : undefined;
    if (custody === undefined) return governed ? cluster.agreement?.requireProvider?.() : undefined;
    this.custody = custody;
    this.incarnation = custody.nonce();
    const after = (expired: () => unknown): Timer =>
      custody.timer(() => {
        expired();
        this.changed();
      });
    this.timers = {
      founding: after(() => (this.timedOut = true)),
      disks: after(() => (this.disksAreLate = true)),
      retry: after(() => undefined),
      writes: after(() => this.countWrites()),
      exclusion: after(() => this.exclusion === 'excluded' && this.saveExclusion()),
      grace: after(() => undefined),
    };
    const file = custody.load() ?? new Uint8Array();
    const state = hardStateOf(file);
    if (state !== undefined) this.node.recover(state);
    else if (file.length > 0)
      custody.lost(
        'the file with its voters is damaged: this node does not vote until it has joined the others',
      );
    custody.follow(this);
  }

  export(): Carried | undefined {
    const { node, transfer, cluster } = this;
    this.countWrites();
    if (node.version === undefined) return undefined;
    const parts = transfer.changed() ? [...transfer.copy()] : undefined;
    // A member that has stayed on the ring may have delivered more.
    const version = { ...withoutMessageCount(node.version), origin: Origin.disk };
    return {
      config: node.config,
      version,
      used: node.used,
      lastEpoch: node.lastEpoch,
      formerId: node.votes && this.isSpare ? cluster.nodeId : undefined,
      parts,
      wire: cluster.wire,
      time: cluster.agreement!.time,
    };
  }

  import(state: unknown): void {
    const { parts, wire, time, ...known } = state as Carried;
    this.cluster.agreement!.reached(false, time);
    if (parts !== undefined) this.transfer.load(parts, wire);
    this.node.import(known);
  }

  stayedWith(nodes: readonly NodeId[]): void {
    // A spare that was apart from the majority may have been given up, and epochs may have begun without its vote.
    if (this.isSpare && !most(this.custody!.listed, (id) => nodes.includes(id))) this.node.loseVote();
  }

  /** Called before a message changes the state. */
  delivered(): void {
    this.log.delivered();
    if (this.custody?.regular) this.messages++;
    if (this.writes++ === 0 && !this.node.used && this.custody !== undefined) this.timers.writes.start(0);
  }

  housekeeping(): void {
    this.log.housekeeping();
    this.writes = Math.max(0, this.writes - 1);
  }

  init(view: View): void {
    if (this.custody === undefined) return;
    this.countWrites();
    const { node, decision } = this;
    // A node that is still loading has the state of an earlier ring.
    if (decision !== undefined && node.log === this.log)
      node.adopt(decision.versionAfter(this.messages), this.log);
    this.view = view;
    this.reports = new Map();
    this.decision = undefined;
    this.sent = '';
    this.saved = 0;
    this.forces = this.disksAreLate = false;
    this.timers.disks.stop();
  }

  /** Sends this synchronisation's report once. Returns false if the send queue is full. */
  announce(): boolean {
    return this.view === undefined || this.sent !== '' || this.report(this.view);
  }

  abort(): void {
    this.view = undefined;
  }

  /**
   * Applies the election's outcome. Call it before the state is replaced. Returns false if this node takes no part and
   * keeps its state.
   * @param kept whether this node already has the winning state
   */
  admit({ winner, conflict }: Outcome, kept: boolean): boolean {
    const { custody, node, transfer, disk } = this;
    const own = this.reports.get(this.cluster.nodeId);
    if (this.view === undefined || custody === undefined || own === undefined) return true;
    const theirs = kept ? undefined : this.reports.get(winner?.node ?? 0);
    const isExcluded = conflict?.excluded.includes(this.cluster.nodeId) === true;
    if (theirs !== undefined && !isExcluded && this.matchesLogs && transfer.changed())
      assertKeepsCommit(theirs, node.version?.id, node.log.summary);
    if (isExcluded) this.exclude(verdictOfConflict(conflict, this.cluster.nodeId, own));
    else if (this.exclusion === 'givingUp') custody.recovery.exclude('it sets its state aside');
    else if (
      theirs === undefined ||
      preserve({ custody, transfer, disk }, own, theirs, this.changedInMinority)
    ) {
      this.changedInMinority &&= kept;
      // A ring without a majority of the nodelist does not show that the conflict is resolved.
      node.setExcluded(node.excluded && kept && !this.hasMajorityOfList(own));
      this.exclusion = 'none';
      custody.recovery.exclude(undefined);
      return true;
    }
    this.view = undefined;
    return false;
  }

  /** Creates the ring's decision. Call it after {@link admit}, once the transfer knows which members are loading. */
  activate({ winner, conflict }: Outcome): void {
    const { view, custody } = this;
    if (view === undefined || custody === undefined) return;
    this.view = undefined;
    const taking = [...this.reports].filter(([node]) => conflict?.excluded.includes(node) !== true);
    const reports = new Map(taking.sort(([a], [b]) => a - b));
    const round = { view, reports, winner };
    const peers = custody.recovery.peers;
    const suspended = [...(peers?.suspended ?? []), ...custody.speakers.filter((node) => !reports.has(node))];
    this.log = logOf(round);
    this.volatile = taking.flatMap(([node, report]) => (has(report, Flag.volatile) ? node : []));
    this.messages = 0;
    this.decision = peers
      ? new EpochDecision({ ...round, ...peers, suspended, speakers: [...reports.keys()] })
      : new MixedDecision({ ...round, ...NO_PEERS, speakers: custody.speakers });
    this.wasWithoutEpochs = this.decision.withoutEpochs;
    this.node.inherit(this.decision);
    this.follow(this.decision, { reason: undefined, writable: false });
  }

  /** Called when this node has the ring's complete state. */
  completed(): void {
    if (this.decision !== undefined) this.node.adopt(this.decision.version, this.log);
  }

  changed(): void {
    const { decision, custody, timers } = this;
    if (decision === undefined || custody === undefined) return;
    if (decision.reason !== undefined || !decision.some(Flag.quorate)) {
      timers.founding.stop();
      this.timedOut = false;
    } else if (!timers.founding.running && !this.timedOut && custody.foundingTimeout < Infinity)
      timers.founding.start(custody.foundingTimeout);
    this.save();
    if (!this.cluster.synchronising && !this.report(decision.round.view)) timers.retry.start(SEND_RETRY_MS);
    const verdict = verdictOf(decision, this.cluster.nodeId, this.disksAreLate);
    custody.tell({ ...verdict, voters: decision.config?.voters ?? [] });
  }

  force(): void {
    const { custody, transfer, disk, decision } = this;
    if (this.exclusion === 'excluded') {
      this.exclusion = 'givingUp';
      giveUp({ custody: custody!, transfer, disk });
    }
    if (decision === undefined || decision.reason !== undefined) return;
    this.forces = true;
    this.changed();
  }

  handOver(): boolean {
    const { decision, cluster, transfer, node, disk } = this;
    const { volatile, recovery } = this.custody!;
    if (this.dormant && !(volatile && this.writable)) return true;
    // Without a store, nothing else notices that the folder was emptied.
    if (this.leaving === undefined && this.custody!.load() === undefined) this.save(true);
    if (this.leaving === undefined) this.timers.grace.start(NON_VOTER_GRACE_MS);
    const leaving = (this.leaving ??= new HandOver(cluster.nodeId, transfer.loading));
    this.countWrites();
    const hasState = node.version !== undefined && transfer.changed();
    const losesVote = volatile && node.votes;
    if (decision === undefined || cluster.synchronising) return !hasState && !losesVote;
    this.changed();
    if (disk?.settle() === false || (hasState && leaving.isSending(decision))) return false;
    const losesWrites = hasState && (node.flags & Flag.used) !== 0 && disk?.hasEverything !== true;
    if (losesWrites && !recovery.carriesOver && leaving.isLastCopy(decision)) return false;
    const staying = leaving.staying(decision);
    if (losesWrites && this.timers.grace.running && decision.isVoter(cluster.nodeId)) {
      const isLastVoter = !staying.some((member) => decision.isVoter(member));
      if (this.savesInFlight > 0 || (isLastVoter && staying.length > 0 && node.nonVoters.mayRemain))
        return false;
    }
    if (staying.length === 0 || decision.reason === undefined || !volatile) return true;
    if (losesVote && decision.writable) node.delegate();
    this.changed();
    const heard = decision.says(cluster.nodeId, Flag.delegates);
    return this.disksAreLate || (heard && staying.some((member) => !decision.unsaved.includes(member)));
  }

  /**
   * Writes the hard state if it has changed.
   * @param lost whether the file may be gone, which forces the write
   */
  save(lost: boolean = false): void {
    if (lost) this.filed = undefined;
    const { decision, filed, timers } = this;
    if (decision?.reason === undefined) return;
    const state = this.node.hardState!;
    // A later `stored` waits for the next epoch, which saves an fsync at each change of the ring.
    if (filed?.config === state.config && filed.flags === state.flags && !filed.stored === !state.stored)
      return;
    this.filed = state;
    this.custody!.save(fileOf(state), (saved) => {
      if (decision !== this.decision) return;
      if (saved) {
        const { step } = state.config;
        const confirm = (): void => {
          this.saved = Math.max(this.saved, step);
          this.changed();
        };
        // A majority of the next voters must have what a majority of the current voters has acknowledged.
        if (step > 1 && this.disk !== undefined) this.disk.flush(confirm);
        else confirm();
      } else if (this.filed === state) {
        this.filed = undefined;
        timers.retry.start(SAVE_RETRY_MS);
      }
    });
  }

  private get isSpare(): boolean {
    return this.custody?.allPresent !== undefined && !this.custody.listed.includes(this.cluster.nodeId);
  }

  private hasMajorityOfList({ listed }: Report): boolean {
    return most(listed, (node) => this.reports.has(node));
  }

  private countWrites(): void {
    if (this.writes === 0) return;
    this.writes = 0;
    this.changedInMinority ||= this.node.config?.minority === 1;
    // A state that is durable as a whole counts as used from its first commit on.
    if (this.decision?.writable === true && this.disk?.isWhole !== true) this.node.wrote(false);
  }

  private exclude(verdict: Verdict): void {
    const { node, voters } = this;
    const custody = this.custody!;
    const isNew = !node.excluded;
    node.setExcluded(true);
    if (this.exclusion !== 'givingUp') this.exclusion = verdict.code ? 'excluded' : 'none';
    if (isNew) this.saveExclusion();
    custody.recovery.exclude(`it ${verdict.reason}`);
    custody.tell({ ...verdict, voters });
    // A transfer has begun to overwrite the state in memory, so only the store has a complete copy.
    if (this.disk?.canSetAside === false) custody.recovery.restart('it loads its own state again');
  }

  /** Stores this node's exclusion, with retries. {@link save} would do nothing, because an excluded node has no decision. */
  private saveExclusion(): void {
    this.saveAtOnce((saved) => saved || this.timers.exclusion.start(SAVE_RETRY_MS));
  }

  /** Writes the hard state, also on a ring that has begun no epoch. */
  private saveAtOnce(then?: (saved: boolean) => void): void {
    const { hardState } = this.node;
    if (hardState === undefined) return;
    this.savesInFlight++;
    this.custody!.save(fileOf(hardState), (saved) => {
      this.savesInFlight--;
      then?.(saved);
    });
  }

  private reported(report: Report, from: NodeId): void {
    const { view, decision } = this;
    if (view !== undefined && sameRing(report.ring, view.ring)) this.reports.set(from, report);
    else if (decision !== undefined && sameRing(report.ring, decision.round.view.ring)) {
      const { reason, writable } = decision;
      // This may be the last ring with quorum before a full stop, and any member's time may count after that.
      if ((report.flags & Flag.leaving) !== 0 && from !== this.cluster.nodeId) this.disk?.storeTime();
      decision.take(from, report);
      this.follow(decision, { reason, writable });
    }
  }

  /** Applies the members' decision to this node. */
  private follow(decision: EpochDecision, before: Pick<EpochDecision, 'reason' | 'writable'>): void {
    const { nodeId } = this.cluster;
    const custody = this.custody!;
    if (decision.writable && !before.writable && decision.isChecked) assertConfirmed(decision);
    const { flags } = this.node.nonVoters;
    this.node.follow(decision, nodeId);
    if (![0, flags].includes(this.node.nonVoters.flags)) this.saveAtOnce();
    if (decision.reason !== before.reason) {
      const loss = lossOf(decision, this.options.recoversOmitted);
      if (loss !== undefined) custody.lost(loss);
      this.node.inherit(decision);
      this.timers.disks.start(DISK_TIMEOUT_MS);
    }
    if (decision.writable && !before.writable) {
      if (decision.reason === 'forced') this.log.forces++;
      if (decision.config!.minority === 0) this.changedInMinority = false;
    }
    if (!this.transfer.loading().includes(nodeId)) this.completed();
    this.leaving?.follow(decision);
    this.changed();
  }

  /** Multicasts a report if anything has changed. Returns false if the send queue is full. */
  private report({ ring }: View): boolean {
    const { incarnation, saved, forces, node } = this;
    const custody = this.custody!;
    const { founders = [], speakers, quorate, byMajority, allPresent } = custody;
    // The members wait for a listed node before they found a state.
    const awaited = founders.filter((id) => !speakers.includes(id) && !custody.listed.includes(id));
    const listed = [...custody.listed, ...awaited];
    // A member may have told this node of a founder since the timer was started.
    const timedOut = this.timedOut && founders.length === 0;
    const flags =
      node.flags |
      CURRENT_RULES |
      flagsOf({
        quorate,
        lenient: !byMajority,
        timedOut,
        forces,
        leaving: this.leaving !== undefined,
        discovers: allPresent !== undefined,
        allPresent: allPresent === true,
        awaitsLaterEpoch: allPresent !== undefined && this.options.ephemeral !== true,
        givesUpVoters: allPresent !== undefined,
        volatile: this.disk === undefined,
      });
    const text = `${flags & REPORTED} ${saved} ${listed.join()}`;
    if (text === this.sent) return true;
    const report: Report = {
      ...{ ring, incarnation, flags, saved, listed },
      wall: Math.max(0, Math.floor(custody.wall())),
      formerId: node.formerId,
      version: node.version ? [node.version] : [],
      config: node.config ? [node.config] : [],
      // For a state in memory, the log only breaks a tie between two sides that were quorate at once.
      log:
        this.sent === '' && (this.disk !== undefined || !custody.byMajority) ? node.log.summary : undefined,
    };
    if (!this.cluster.multicast(REPORT, Report, report)) return false;
    this.sent = text;
    return true;
  }
}

/** Returns the winning state's log, continued on this ring. */
function logOf({ view, reports, winner }: Pick<Round, 'view' | 'reports' | 'winner'>): RingLog {
  const all = [...reports.values()];
  const { sequence } = view.ring;
  const base = winner ? reports.get(winner.node)?.log : all.find((report) => report.log)?.log;
  const since = Math.max(sequence, ...all.map(({ log }) => (log?.rings.at(-1)?.ring ?? 0) + 1));
  const nonce = all.reduce((hash, { incarnation }) => Math.imul(hash, 31) + incarnation, sequence) >>> 0;
  const next = new RingLog(base ?? unknownLog(since), sequence, nonce);
  for (const { log } of all) if (log !== undefined) next.acknowledged(log.commit);
  return next;
}
