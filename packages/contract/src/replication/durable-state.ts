import type { Codec } from '../codec/codec.js';
import { invalidArgument } from '../portable/invalid-argument.js';
import type { Cluster } from '../ports/cluster.js';
import type { Custody } from '../ports/custody.js';
import type { Durability, Keeper } from '../ports/durability.js';
import type { CurrentRecords, DurableStore, StoreRecord } from '../ports/durable-stores.js';
import type { Timer } from '../ports/runtime.js';
import { sameRing, type NodeId, type RingId } from '../ring.js';
import { DiskReports } from './disk-reports.js';
import { DurableAcks } from './durable-acks.js';
import { DurableDiff, type Keyed } from './durable-diff.js';
import { ENTRY, FORMAT, backupRecords, entryOf, headOf, type Head } from './durable-format.js';
import type { EpochTracker } from './epoch-tracker.js';
import { BEFORE_EPOCHS, historyName } from './epoch.js';
import { assertCommittable, assertNotEarlier } from './invariants.js';
import { isAfter, type LogPoint } from './log-summary.js';
import { most } from './majority.js';
import type { Disk } from './replacement.js';
import { StoreWriter, WRITE_RETRY_MS } from './store-writer.js';

/** How often an idle node checks that its files still exist, and stores its commit point. */
const CHECK_INTERVAL_MS = 1000;
/** While an expiry is pending, a power loss sets the agreed time back by at most this much. */
const STORE_TIME_MS = 10_000;
/** The bytes loaded between two yields to the event loop, and the overhead counted per entry. */
const LOAD_SLICE_BYTES = 256 * 1024;
const ENTRY_COST_BYTES = 16;
/** With more changed keys, the next commit compares all entries. */
const MAX_TRACKED_KEYS = 100_000;

/**
 * Whether durable state can be stored. `missing` means that this node has no state folder or no store. `failing` means
 * that too many members cannot write to their disks.
 */
export type DiskHealth = 'ok' | 'failing' | 'missing';

/** A replicated state, as its store sees it. */
export interface DurableData<T> {
  /** Returns the codec for a wire version. */
  codec(wire: number): Codec<T>;
  /** Returns the wire version in which entries are stored. */
  wire(): number;
  keyed(): Iterable<Keyed<T>>;
  compacted?(): Iterable<Keyed<T>> | undefined;
  /** Called before the stored entries are added. */
  clear?(): void;
  /**
   * Adds a stored entry. Entries arrive in key order. May return further steps to run.
   * @param wire the wire version in which the entry was written
   */
  add(entry: T, wire: number): Iterable<undefined> | undefined;
  /** Called after the last stored entry. May return further steps to run. */
  loaded?(): Iterable<undefined> | undefined;
  /** Returns false while this node is receiving another node's state. */
  complete(): boolean;
  /** Whether the state is merged after a partition, so that a ring needs no majority. */
  readonly merged: boolean;
  /** Subscribes to changes of entries. If absent, each delivery may change any entry. */
  readonly track?:
    | ((changed: (key: string, entry: T | undefined) => void, rescan: () => void) => void)
    | undefined;
  readonly release?: ((entry: T) => void) | undefined;
  readonly partial?: (() => boolean) | undefined;
}

/**
 * Persists a replicated state in this node's store. One commit is in flight at a time, and the next one batches
 * everything that has changed meanwhile. After each commit the node reports its position to the members. The ring never
 * waits for the disk: only acknowledgements do.
 *
 * A change counts as stored when a majority of the voters has it on disk. Any majority that starts after a power loss
 * then includes a node with the change, and the highest epoch and position wins.
 */
export class DurableState<T> implements Keeper, Disk {
  readonly reports: DiskReports = new DiskReports(
    () => this.epochs.members,
    (from, position, direct) => this.heard(from, position, direct),
  );
  private cluster!: Cluster;
  private port!: Durability;
  private store: DurableStore | undefined;
  private writer: StoreWriter<T> | undefined;
  private acks!: DurableAcks;
  private timers!: Readonly<Record<'write' | 'check', Timer>>;
  private changes = new Map<string, T | undefined>();
  /** Whether {@link changes} is incomplete, so that the next commit must compare all entries. */
  private replaced = true;
  /** Whether there has ever been anything to store. Until then this node writes and sends nothing. */
  private used = false;

  /** The last synchronised ring. Undefined once it has ended. */
  private ring: RingId | undefined;
  /**
   * The number of changes on this ring, which is the same on all members. `written` counts those handed to a commit.
   */
  private position = 0;
  private written = -1;
  /** The position that this node's disk has reached. `flushing` holds the callbacks that wait for a later one. */
  private onDisk = -1;
  private flushing: { readonly position: number; readonly then: () => void }[] = [];
  private busy = false;
  /** Why this node cannot write. */
  private failure: string | undefined;
  /** The last write whose acknowledgement this node awaits. `storedCommit` is the commit point in its store. */
  private awaited: LogPoint | undefined;
  private storedCommit: LogPoint | undefined;
  /** The agreed time in the last commit. */
  private storedTime = Infinity;
  /** The backup file with this node's former state, while a transfer replaces that state. */
  private backup: string | undefined;
  /** The commits that a leaving node still waits for: the one that may be in flight, and one more. */
  private commitsLeft = Infinity;

  constructor(
    private readonly epochs: EpochTracker,
    private readonly data: DurableData<T>,
  ) {}

  get health(): DiskHealth {
    if (!this.acks.possible) return 'failing';
    return this.store === undefined || !this.isGoverned ? 'missing' : 'ok';
  }

  get committing(): number | undefined {
    return this.busy ? this.written : undefined;
  }

  get isWhole(): boolean {
    return this.data.partial === undefined && this.store !== undefined;
  }

  get hasEverything(): boolean {
    return this.data.partial?.() !== true && this.failure === undefined;
  }

  get canSetAside(): boolean {
    return this.epochs.node.stored === undefined || this.data.complete() || this.backup !== undefined;
  }

  /** @throws TypeError if the executive has no durable state */
  connect(cluster: Cluster): void {
    const port = cluster.agreement?.durability;
    if (port === undefined) throw invalidArgument('durable state needs a service number from 64 on');
    this.cluster = cluster;
    this.port = port;
    this.store = port.keep(this);
    this.writer =
      this.store &&
      new StoreWriter(
        this.store,
        port,
        cluster.agreement!,
        (error) => this.setFailure(error?.message),
        this.data.release,
      );
    this.acks = new DurableAcks(
      port,
      () => this.epochs.members,
      (nodes) => this.suffice(nodes),
      () => this.reports.request(),
      () => this.epochs.decision?.awaitsNewVoters === true,
    );
    this.reports.connect(cluster, port);
    const write = port.timer(() => {
      this.busy = false;
      this.proceed();
    });
    this.timers = { write, check: port.timer(() => this.check()) };
    this.epochs.disk = this;
    cluster.onQuorum((quorate) => quorate || this.acks.fail());
    this.data.track?.(
      (key, entry) => {
        // While a commit hangs, every key that comes and goes would stay here.
        if (this.changes.size >= MAX_TRACKED_KEYS) this.replaced = true;
        else this.changes.set(key, entry);
        this.changed();
      },
      () => {
        this.replaced = true;
        this.changed();
      },
    );
  }

  async load(): Promise<void> {
    const { store, epochs, port } = this;
    if (store === undefined) return;
    // A copy, so that nothing else keeps the records in memory.
    const { records, damage } = await store
      .load()
      .then((contents) => ({ ...contents, records: [...contents.records] }));
    const head = records.length > 0 ? headOf(records) : undefined;
    const loss =
      damage ?? (epochs.node.isRolledBack(head) ? 'it is missing, or older than the other files' : undefined);
    if (loss !== undefined) {
      const message = `its durable state is damaged (${loss}): this node gets it from the others, and has no vote until then`;
      port.log.error(message, { code: 'COTERIE_E_STATE_READ' });
      this.used = true;
      epochs.node.lostCommits();
    }
    if (head === undefined) return;
    this.cluster.agreement!.reached(false, head.time);
    records.pop();
    const { length } = records;
    try {
      for (const _ of this.add(records, head.wire)) await new Promise<void>((go) => port.timer(go).start(0));
    } catch (error) {
      // The engine stays suspended, so release the entries that were loaded so far.
      this.writer!.diff = new DurableDiff();
      throw error;
    }
    epochs.node.loaded(head);
    this.used = true;
    port.log.info(`has loaded ${length} entries of epoch ${head.id.epoch} from its disk`);
  }

  stored(listener: (stored: boolean) => void): void {
    this.acks.wait(this.position, listener);
  }

  reported(ring: RingId, from: NodeId, position: number): void {
    this.reports.receivedDirectly(ring, from, position);
  }

  readonly current: CurrentRecords = () => {
    if (!this.isWritable || !this.cluster.quorate) return undefined;
    const entries = this.data.compacted?.() ?? [...this.data.keyed()];
    const head = this.head();
    if (Array.isArray(entries) && entries.length === 0) return [];
    const records = backupRecords(head, this.releasing(entries), this.data.codec(head.wire));
    return Object.assign(records, { history: historyName(head.id) });
  };

  flush(then: () => void): void {
    const { used, store, onDisk, position } = this;
    if (store === undefined || onDisk >= position || !(used || this.epochs.node.durable)) return then();
    this.flushing.push({ position, then });
    this.used = true;
    this.proceed();
  }

  storeTime(): void {
    if (this.busy || this.port.time <= this.storedTime) return;
    this.written = -1;
    this.proceed();
  }

  settle(): boolean {
    if (this.commitsLeft === Infinity) {
      this.commitsLeft = 2;
      if (this.used) this.check();
      this.storeTime();
    }
    return !this.busy || this.failure !== undefined || this.commitsLeft <= 0;
  }

  setAside(label: string, warning?: string): string | undefined {
    const { data, writer } = this;
    if (!data.complete()) return this.backup;
    const head = this.head();
    const entries = [...data.keyed()];
    if (entries.length === 0) return undefined;
    this.backup = writer?.setAside(label, () => backupRecords(head, entries, data.codec(head.wire)));
    if (warning !== undefined && this.backup !== undefined) this.port.log.warn(`${warning}: ${this.backup}`);
    return this.backup;
  }

  erase(then: () => void): void {
    if (this.used && this.writer !== undefined) this.writer.erase(then);
    else then();
  }

  delivered(): void {
    if (this.data.track === undefined) this.changed();
  }

  /** Called when the ring has ended. */
  init(): void {
    this.ring = undefined;
    this.reports.begin(undefined);
    this.onDisk = -1;
    this.flushing = [];
    this.awaited = undefined;
    if (this.data.complete()) this.backup = undefined;
  }

  /** Called when the new ring is synchronised. */
  activate(ring: RingId): void {
    this.ring = ring;
    this.position = 0;
    this.written = -1;
    this.acks.begin();
    this.reports.begin(ring);
    this.showHealth();
    this.proceed();
  }

  /** Called when another node's state replaces this node's. */
  replace(): void {
    this.replaced = true;
    this.acks.fail();
  }

  /** Schedules a commit if one is due. It runs after the current batch of deliveries, so that they share one fsync. */
  proceed(): void {
    if (this.busy || this.written === this.position || !this.isWritable) return;
    if (!this.used && this.replaced) {
      this.used = this.data.keyed()[Symbol.iterator]().next().done !== true;
      this.replaced = this.used;
    }
    if (!this.used) return;
    this.busy = true;
    void Promise.resolve().then(() => this.port.run(() => this.write()));
  }

  private get isWritable(): boolean {
    return this.ring !== undefined && this.epochs.writable && this.data.complete();
  }

  /**
   * Whether a stale state is kept from winning. Without a quorum provider, any node may start alone with an old state,
   * and win.
   */
  private get isGoverned(): boolean {
    const { cluster, data } = this;
    return data.merged || this.custody !== undefined || (cluster.nodes?.length ?? 0) <= 1;
  }

  private get custody(): Custody | undefined {
    return this.cluster.agreement?.custody;
  }

  /** Adds the stored records to the state, and yields regularly so that the daemon can do other work. */
  private *add(records: StoreRecord[], wire: number): Generator<undefined, void> {
    const { data } = this;
    const codec = data.codec(wire);
    const isCurrent = codec === data.codec(data.wire());
    data.clear?.();
    let work = 0;
    // Popping lets each record be garbage collected as soon as the state has it.
    for (records.reverse(); records.length > 0;) {
      const [key, bytes] = records.pop()!;
      const entry = entryOf(codec, bytes);
      this.writer!.diff.loaded(key.slice(ENTRY.length), isCurrent ? entry : undefined);
      yield* data.add(entry, wire) ?? [];
      data.release?.(entry);
      work += bytes.length + ENTRY_COST_BYTES;
      if (work < LOAD_SLICE_BYTES) continue;
      work = 0;
      yield;
    }
    yield* data.loaded?.() ?? [];
  }

  /** Releases each entry when the next one is requested. */
  private *releasing(entries: Iterable<Keyed<T>>): Generator<Keyed<T>, void> {
    for (const keyed of entries) {
      yield keyed;
      this.data.release?.(keyed[1]);
    }
  }

  private suffice(nodes: ReadonlySet<NodeId>): boolean {
    const { members, decision, volatile } = this.epochs;
    // While `durable` is rolled out, a change is as durable as the members can make it.
    if (members.every((node) => nodes.has(node) || volatile.includes(node))) return true;
    if (decision === undefined || decision.hasWitness) return false;
    // A listed member may be about to become a voter. While a member has no epochs, the voters are taken from
    // each nodelist.
    const counted = decision.isChecked ? members.filter((node) => decision.isVoter(node)) : members;
    if (2 * nodes.size <= counted.length) return false;
    // A quorum device, or a corosync node, can make any single node quorate.
    if (this.custody?.byMajority !== true) return false;
    return most(counted, (node) => nodes.has(node)) && decision.isMajority(nodes);
  }

  private changed(): void {
    this.position++;
    this.used = true;
    this.epochs.log.wrote();
    this.proceed();
  }

  private head(): Head {
    const { data, epochs, position, port } = this;
    const partial = Number(data.partial?.() ?? false);
    const id = epochs.node.version?.id ?? BEFORE_EPOCHS;
    const log = this.custody === undefined || data.merged ? undefined : epochs.node.log.summary;
    return { format: FORMAT, wire: data.wire(), id, position, time: port.time, partial, log };
  }

  /** Advances the commit point once the last write is acknowledged, even if its caller is on another node. */
  private awaitAcknowledgement(): void {
    const { node, decision } = this.epochs;
    const { lastWrite, commit } = node.log;
    if (
      decision === undefined ||
      !this.isWritable ||
      lastWrite === this.awaited ||
      !isAfter(lastWrite, commit)
    )
      return;
    this.awaited = lastWrite;
    this.port.reached((acknowledged) => {
      if (!acknowledged) return;
      node.log.acknowledged(lastWrite);
      if (node.durable || this.store === undefined) return;
      node.wrote(true);
      this.epochs.save();
    });
  }

  private check(): void {
    const { epochs, storedCommit } = this;
    this.timers.check.start(CHECK_INTERVAL_MS);
    if (this.busy) return;
    const isStale = storedCommit !== undefined && isAfter(epochs.node.log.commit, storedCommit);
    const isLate = this.port.time - this.storedTime > STORE_TIME_MS;
    if (!this.isLost() && !isStale && !isLate) return;
    this.written = -1;
    this.proceed();
  }

  private isLost(): boolean {
    if (this.writer?.checkLost() !== true) return false;
    this.setFailure(this.failure ?? 'its files were deleted or replaced');
    return (this.replaced = true);
  }

  private write(): void {
    const { writer, ring, changes, data, epochs } = this;
    this.busy = this.isWritable;
    if (!this.busy) return;
    this.changes = new Map();
    this.written = this.position;
    if (writer === undefined || !this.isGoverned) {
      this.setFailure(
        `that needs ${writer === undefined ? 'a folder and a plugin with stores' : 'a quorum provider'}`,
      );
      this.busy = false;
      return;
    }
    this.awaitAcknowledgement();
    const entries = this.replaced || data.track === undefined ? [...data.keyed()] : changes;
    this.replaced = false;
    let head = this.head();
    if (epochs.decision?.isChecked === true) {
      assertCommittable(head.id, epochs.decision);
      assertNotEarlier(head.id, epochs.node.stored, 'its store');
    }
    // On a single member, this commit is all that an acknowledgement waits for.
    if (head.log?.lastWrite.ring && epochs.members.length === 1)
      head = { ...head, log: { ...head.log, commit: head.log.lastWrite } };
    writer.commit(head, entries, data.codec(head.wire), (error) => this.committed(ring!, head, error));
  }

  private committed(ring: RingId, head: Head, error: Error | undefined): void {
    const { epochs, timers } = this;
    const hasFailed = this.failure !== undefined;
    this.setFailure(error?.message);
    if (error !== undefined) {
      this.written = -1;
      this.isLost();
      return timers.write.start(WRITE_RETRY_MS);
    }
    this.busy = false;
    this.commitsLeft--;
    this.storedCommit = head.log?.commit;
    this.storedTime = head.time;
    epochs.node.committed(head);
    epochs.save(hasFailed);
    if (!timers.check.running) timers.check.start(CHECK_INTERVAL_MS);
    this.reports.send({ ring, position: head.position, failing: 0 });
    if (this.ring !== undefined && sameRing(ring, this.ring)) this.flushed(head.position);
    this.proceed();
  }

  private flushed(position: number): void {
    this.onDisk = position;
    while (this.flushing[0] !== undefined && this.flushing[0].position <= position)
      this.flushing.shift()!.then();
  }

  /** Records and reports why this node cannot write. `why` is undefined if it can. */
  private setFailure(why: string | undefined): void {
    const { failure: before, ring, port } = this;
    this.failure = why;
    if (why !== undefined && ring !== undefined) this.reports.send({ ring, position: 0, failing: 1 });
    if (why === before) return;
    if (why === undefined) port.log.info('stores its durable state again');
    else if (before === undefined)
      port.log.error(`cannot store its durable state: ${why}`, { code: 'COTERIE_E_STATE_WRITE' });
    this.showHealth();
  }

  /**
   * Publishes the disk health. A node without a store may rely on the disks of the others, but a node whose store is
   * failing must not appear to hold a copy.
   */
  private showHealth(): void {
    const { possible } = this.acks;
    const why = this.failure ?? (possible ? undefined : 'too many members cannot write to their disks');
    this.port.unwritable(why, possible && this.store === undefined);
  }

  private heard(from: NodeId, position: number | undefined, direct: boolean): void {
    // A direct report may be older than the failure.
    if (direct && this.acks.isFailing(from)) return;
    // Also called here, because this node's own commits may be too slow to keep the commit point current.
    this.awaitAcknowledgement();
    this.acks.heard(from, position);
    this.showHealth();
  }
}
