import type { Cluster, SyncDelivery } from '../ports/cluster.js';
import type { CustodialAgreement, Custodian, Custody, CustodyVerdict } from '../ports/custody.js';
import type { Timer } from '../ports/runtime.js';
import { sameRing, type NodeId, type View } from '../ring.js';
import { fileOf, memoryOf } from './standing-file.js';
import {
  Flag,
  Grade,
  REPORT,
  Report,
  compareHoldings,
  has,
  sameIdentity,
  type Holding,
  type Stamp,
  type Standing,
} from './standing.js';
import { Succession, type Winner } from './succession.js';
import { on } from './sync-delivery.js';

/** Milliseconds that requests wait for the disks of the members, before they are refused. */
const DISK_TIMEOUT_MS = 5000;
/** Milliseconds after which a file that could not be saved, and a report without room in the queue, are tried again. */
const SAVE_AGAIN = 1000;
const SEND_AGAIN = 10;
/** Milliseconds that the last node with the state stays for a peer that has restarted and is not on its ring yet. */
const LINGER = 2000;

/** What the lineage asks the replication about the data. */
export interface Data {
  /** True: the state differs from that with which every node starts. */
  changed(): boolean;
  /** The members that are still getting the state. */
  loading(): readonly NodeId[];
  /** The present state, encoded. It stays valid when the state is replaced. */
  copy(): Iterable<Uint8Array>;
}

/**
 * What one node knows about the history of an engine's state: it reports that to the members, follows their {@link Succession}, and
 * tells the executive whether the engine may accept writes.
 */
export class Lineage implements Custodian {
  readonly delivery: SyncDelivery = on(REPORT, Report, (message, from) => this.reported(message, from));
  private cluster!: Cluster;
  /** Undefined: these rules do not apply to the engine. */
  private custody: Custody | undefined;
  private life = 0;
  private standing: Standing | undefined;
  private holding: Holding | undefined;
  /** Those that do not come from the provider. */
  private flags = 0;
  /** The state has changed in a ring without a majority, and no majority has taken it over since. */
  private changedInMinority = false;

  /** The synchronisation that is running, and the reports that have come. */
  private round: { readonly view: View; readonly reports: Map<NodeId, Report> } | undefined;
  /** Of the ring that was synchronised last. Undefined: it has ended. */
  private succession: Succession | undefined;
  private wasMixed = false;
  /** The last report on this ring, as text. */
  private sent = '';
  /** What the file has or is about to have, and the last step of this ring's epoch that is on the disk. */
  private filed: { readonly standing: Standing; readonly flags: number } | undefined;
  private saved = 0;
  private timers!: Readonly<Record<'founding' | 'disks' | 'again' | 'linger', Timer>>;
  private disksAreLate = false;

  /** Calls `then` when this node's disk has all changes so far, unless the ring ends before. Durable state sets it. */
  flush: (then: () => void) => void = (then) => then();

  constructor(private readonly data: Data) {}

  /** The stamp of this node's complete state. A learner keeps its former one until it is complete. */
  get holds(): Stamp | undefined {
    return this.holding?.stamp;
  }

  get writable(): boolean {
    return this.custody === undefined || this.succession?.writable === true;
  }

  /** The members of the ring that run the engine. */
  get members(): readonly NodeId[] {
    return this.custody?.speakers ?? this.cluster.view.members;
  }

  /** As `Cluster.quorateIn`, without the rings that had quorum and were not writable. */
  get quorateIn(): number {
    return (this.custody === undefined || this.wasMixed ? this.cluster.quorateIn : this.holds?.epoch) ?? 0;
  }

  /** True: all members with the engine have reported in this synchronisation, so all rank the states by {@link compare}. */
  get unanimous(): boolean {
    return this.custody?.speakers.every((node) => this.round?.reports.has(node)) ?? false;
  }

  /** Positive if the state of member `a` wins over that of `b`. */
  compare(a: NodeId, b: NodeId): number {
    const of = (node: NodeId) => this.round?.reports.get(node)?.holding[0];
    return compareHoldings(of(a), of(b));
  }

  /** Are these members a majority of the agreed voters? */
  isMajority(nodes: ReadonlySet<NodeId>): boolean {
    return this.succession?.isMajority(nodes) ?? false;
  }

  /** The state was loaded from a disk, before the first ring. `whole`: no part of it was in memory only. */
  restored(stamp: Stamp, position: number, whole: boolean): void {
    this.holding = { stamp, position, grade: whole ? Grade.restored : Grade.partlyRestored };
    this.flags |= Flag.used;
  }

  /** The stored state cannot be read, before the first ring. This node may have been one of a majority that had a write. */
  damaged(): void {
    this.flags = (this.flags & ~Flag.remembers) | Flag.damaged;
  }

  /** @param governed false for a state that is merged: it loses nothing, whoever writes */
  connect(cluster: Cluster, governed: boolean): void {
    this.cluster = cluster;
    const agreement: CustodialAgreement | undefined = cluster.agreement;
    const custody = governed ? agreement?.custody : undefined;
    if (custody === undefined) return;
    this.custody = custody;
    this.life = custody.nonce();
    const after = (expired: () => unknown) =>
      custody.timer(() => {
        expired();
        this.changed();
      });
    this.timers = {
      founding: after(() => (this.flags |= Flag.impatient)),
      disks: after(() => (this.disksAreLate = true)),
      again: after(() => undefined),
      linger: after(() => undefined),
    };
    const file = custody.load();
    const memory = file && memoryOf(file);
    if (file !== undefined && memory === undefined)
      custody.lost(
        'the file with its voters is damaged: this node does not vote until it has joined the others',
      );
    this.standing = memory?.standing;
    this.flags |= (memory?.flags ?? 0) & (Flag.remembers | Flag.used);
    custody.follow(this);
  }

  /** A message is about to change the state. */
  delivered(): void {
    if (this.standing?.minority === 1) this.changedInMinority = true;
    if (this.is(Flag.used) || this.succession?.writable !== true) return;
    this.flags |= Flag.used;
    this.save();
  }

  init(view: View): void {
    if (this.custody === undefined) return;
    this.round = { view, reports: new Map() };
    this.succession = undefined;
    this.sent = '';
    this.saved = 0;
    this.flags &= ~Flag.forces;
    this.disksAreLate = false;
    this.timers.disks.stop();
  }

  /** Sends the report of this synchronisation, once. False: there is no room yet. */
  announce(): boolean {
    return this.round === undefined || this.sent !== '' || this.report(this.round.view);
  }

  abort(): void {
    this.round = undefined;
  }

  /**
   * The members have agreed whose data counts. Call it before the state is replaced.
   * @param winner undefined: all have had the same
   * @param kept this node has that data
   */
  activate(winner: Winner | undefined, kept: boolean): void {
    const { round, custody } = this;
    if (round === undefined || custody === undefined) return;
    this.round = undefined;
    const reports = new Map([...round.reports].sort(([a], [b]) => a - b));
    const succession = new Succession(round.view, reports, custody.speakers, winner);
    const why = kept ? undefined : this.whyDiscarded(reports.get(winner?.node ?? 0));
    if (why !== undefined) custody.discarded(why, this.data.copy());
    if (!kept) this.changedInMinority = false;
    this.succession = succession;
    this.wasMixed = succession.mixed;
    this.follow(succession, undefined);
  }

  /** This node has got the state, later than the other members. */
  completed(): void {
    if (this.succession !== undefined) this.hold(this.succession.holding);
  }

  changed(): void {
    const { succession, custody, timers } = this;
    if (succession === undefined || custody === undefined) return;
    if (succession.ground !== undefined || !succession.some(Flag.quorate)) {
      timers.founding.stop();
      this.flags &= ~Flag.impatient;
    } else if (!timers.founding.running && !this.is(Flag.impatient) && custody.foundingTimeout < Infinity)
      timers.founding.start(custody.foundingTimeout);
    if (succession.ground !== undefined) this.save();
    if (!this.cluster.synchronising && !this.report(succession.view)) timers.again.start(SEND_AGAIN);
    custody.tell({ ...this.verdict(succession), voters: succession.standing?.voters ?? [] });
  }

  force(): void {
    if (this.succession === undefined || this.succession.ground !== undefined) return;
    this.flags |= Flag.forces;
    this.changed();
  }

  handOver(): boolean {
    const { succession, cluster, data, custody, timers } = this;
    if (!this.is(Flag.leaving)) {
      this.flags |= Flag.leaving;
      timers.linger.start(LINGER);
    }
    const valuable = this.holding !== undefined && data.changed();
    const mortal = custody!.volatile && this.is(Flag.remembers);
    if (succession === undefined || cluster.synchronising) return !valuable && !mortal;
    const others = [...succession.reports].filter(([node]) => node !== cluster.nodeId);
    const staying = others.filter(([, report]) => !has(report, Flag.leaving)).map(([node]) => node);
    const loading = data.loading();
    // All leave together: nobody is going to ask for the state.
    if (others.length > 0 && staying.length === 0) timers.linger.stop();
    const awaited = staying.length === 0 && succession.absent.length > 0 && timers.linger.running;
    const needed = !loading.includes(cluster.nodeId) && staying.some((node) => loading.includes(node));
    if (valuable && (needed || awaited)) {
      this.changed();
      return false;
    }
    if (staying.length === 0 || succession.ground === undefined || !custody!.volatile) return true;
    if (mortal && succession.writable) this.flags = (this.flags & ~Flag.remembers) | Flag.bequeaths;
    this.changed();
    const own = succession.reports.get(cluster.nodeId);
    const heard = own !== undefined && has(own, Flag.bequeaths);
    return this.disksAreLate || (heard && staying.some((node) => !succession.unsaved.includes(node)));
  }

  private is(flag: number): boolean {
    return (this.flags & flag) !== 0;
  }

  private reported(report: Report, from: NodeId): void {
    const { round, succession } = this;
    if (round !== undefined && sameRing(report.ring, round.view.ring)) round.reports.set(from, report);
    else if (succession !== undefined && sameRing(report.ring, succession.view.ring)) {
      const { ground } = succession;
      succession.take(from, report);
      this.follow(succession, ground);
    }
  }

  /** Takes over what the members have decided. @param before the ground before that */
  private follow(succession: Succession, before: Succession['ground']): void {
    const { standing, ground, remembering, writable } = succession;
    const { nodeId } = this.cluster;
    if (standing !== undefined) {
      this.standing = standing;
      if (!remembering.has(nodeId)) this.flags &= ~(Flag.remembers | Flag.unbroken);
      else if (!this.is(Flag.bequeaths)) this.flags |= Flag.remembers | (writable ? Flag.unbroken : 0);
    }
    if (ground !== before) this.began(succession);
    if (writable && standing!.minority === 0) this.changedInMinority = false;
    if (!this.data.loading().includes(nodeId)) this.hold(succession.holding);
    this.changed();
  }

  private began(succession: Succession): void {
    const { ground, standing, absent } = succession;
    const used = succession.some(Flag.used);
    const empty = standing!.source === 0;
    const rest = empty ? 'it begins empty' : `it goes on from epoch ${standing!.source}`;
    if (ground === 'forced')
      this.custody!.lost(`forced on${absent.length > 0 ? ` without ${named(absent)}` : ''}: ${rest}`);
    else if (ground === 'lost' && used) this.custody!.lost(`no member has its latest state: ${rest}`);
    if (used && !empty) this.flags |= Flag.used;
    else this.flags &= ~Flag.used;
    this.timers.disks.start(DISK_TIMEOUT_MS);
  }

  private hold(holding: Holding | undefined): void {
    this.holding = holding;
    if (holding !== undefined) this.flags &= ~Flag.damaged;
  }

  /** Undefined: the state that wins has every write that this node's state has acknowledged. */
  private whyDiscarded(winner: Report | undefined): string | undefined {
    const { holds, standing } = this;
    const [theirs] = winner?.standing ?? [];
    const stamp = winner?.holding[0]?.stamp;
    if (holds === undefined || stamp === undefined || !this.data.changed()) return undefined;
    if (!sameIdentity(holds, stamp))
      return `its state, founded ${date(holds)}, has met one that was founded ${date(stamp)}`;
    if (holds.generation < stamp.generation && holds.epoch > (theirs?.fork ?? 0))
      return `the others have gone on without its state of epoch ${holds.epoch}`;
    if (this.changedInMinority && !standing?.members.some((node) => theirs?.members.includes(node)))
      return 'split brain: both sides of a partition had quorum';
    return undefined;
  }

  /** False: there is no room. */
  private report({ ring }: View): boolean {
    const { life, saved, holding, standing } = this;
    const custody = this.custody!;
    const { listed } = custody;
    const flags = this.flags | (custody.quorate ? Flag.quorate : 0) | (custody.byMajority ? 0 : Flag.lenient);
    const text = `${flags & ~(Flag.used | Flag.unbroken | Flag.remembers)} ${saved} ${listed.join()}`;
    if (text === this.sent) return true;
    const wall = Math.max(0, Math.floor(custody.wall()));
    const known = { holding: holding ? [holding] : [], standing: standing ? [standing] : [] };
    if (!this.cluster.multicast(REPORT, Report, { ring, life, flags, saved, wall, listed, ...known }))
      return false;
    this.sent = text;
    return true;
  }

  private save(): void {
    const { succession, filed, timers } = this;
    const memory = { standing: this.standing!, flags: this.flags & (Flag.remembers | Flag.used) };
    if (filed?.standing === memory.standing && filed.flags === memory.flags) return;
    this.filed = memory;
    this.custody!.save(fileOf(memory), (saved) => {
      if (succession !== this.succession) return;
      if (saved) {
        const { step, next } = memory.standing;
        const confirm = (): void => {
          this.saved = Math.max(this.saved, step);
          this.changed();
        };
        // A majority of the next voters must have what a majority of the present ones has acknowledged. The first commit of a
        // new epoch has everything anyway.
        if (step > 1 && next.length > 0) this.flush(confirm);
        else confirm();
      } else if (this.filed === memory) {
        this.filed = undefined;
        timers.again.start(SAVE_AGAIN);
      }
    });
  }

  private verdict(succession: Succession): Omit<CustodyVerdict, 'voters'> {
    const { standing, ground, writable, mixed } = succession;
    if (writable || mixed) return { kind: 'writable', reason: '' };
    if (ground !== undefined)
      return {
        kind: this.disksAreLate ? 'waiting' : 'pending',
        reason: `waits for the disk of ${named(succession.unsaved)}`,
      };
    if (!succession.some(Flag.quorate)) return { kind: 'pending', reason: 'waits for quorum' };
    // This reads the nodelist of every member, which is too slow for each report of a large ring.
    const { absent } = succession;
    if (absent.length === 0)
      return { kind: 'waiting', code: 'absentNodes', reason: 'waits for a node whose files are not damaged' };
    const why = standing === undefined ? 'a state already' : 'a later state';
    return {
      kind: 'waiting',
      code: 'absentNodes',
      reason: `waits for ${named(absent)}, which may have ${why}`,
    };
  }
}

function named(nodes: readonly NodeId[]): string {
  return `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(' ')}`;
}

function date({ founded }: Stamp): string {
  return new Date(founded).toJSON() ?? `at ${founded}`;
}
