import type { Codec, Infer } from '../codec/codec.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { Cluster, SyncDelivery } from '../ports/cluster.js';
import type { Durability, DurableAgreement, Keeper } from '../ports/durability.js';
import type { DurableStore, StoreRecord } from '../ports/durable-stores.js';
import type { Timer } from '../ports/runtime.js';
import { sameRing, type NodeId, type RingId } from '../ring.js';
import { DurableAcks } from './durable-acks.js';
import { DurableDiff, type Keyed } from './durable-diff.js';
import { ENTRY, FORMAT, HEAD_KEY, Head, entryOf, headOf } from './durable-format.js';
import { encoded } from './entry-messages.js';
import type { Lineage } from './lineage.js';
import { Ring } from './sides.js';
import { INHERITED } from './standing.js';
import { on } from './sync-delivery.js';

/** A member has the changes of this ring up to `position` on its disk, or is `failing` to write them. */
const STORED = 0xfff0;
const Stored = struct({ ring: Ring, position: safeU64, failing: u32 });
type Stored = Infer<typeof Stored>;

/** Milliseconds after which a commit that has failed, and a message without room in the queue, are tried again. */
const WRITE_AGAIN = 1000;
const SEND_AGAIN = 2;
/** Entries that are loaded between two pauses. */
const LOADED_AT_ONCE = 20_000;

/** `missing`: this node has no folder or no store. `failing`: too many members cannot write to their disks. */
export type DiskHealth = 'ok' | 'failing' | 'missing';

/** The state of a replication, as a store sees it. */
export interface DurableData<T> {
  /** The codec of this version of the engine's messages. */
  codec(wire: number): Codec<T>;
  /** The version that is written. */
  wire(): number;
  keyed(): Iterable<Keyed<T>>;
  /** Gets the entries at the start, in the order of their keys. @param wire the version that they were written in */
  load(entries: readonly T[], wire: number): void;
  /** False: this node is getting the state of another one. */
  complete(): boolean;
  /** True: the state is merged, so a ring needs no majority. */
  readonly merged: boolean;
  /** Undefined: each delivery may change any entry. */
  readonly track?:
    | ((changed: (key: string, entry: T | undefined) => void, rescan: () => void) => void)
    | undefined;
  readonly partial?: (() => boolean) | undefined;
}

/**
 * Keeps a replicated state in this node's store. One commit is underway at a time, and the next one has all that has changed
 * meanwhile. After each, the node tells the members its position. The ring never waits for any of this: only acknowledgements do.
 *
 * A change counts as stored when a majority of the voters has it on its disks. Any majority that starts after a power loss then
 * has a node with it, and the highest epoch and position wins.
 */
export class DurableState<T> implements Keeper {
  readonly delivery: SyncDelivery = on(STORED, Stored, (message, from) => this.heard(message, from));
  private cluster!: Cluster;
  private port!: Durability;
  private store: DurableStore | undefined;
  private acks!: DurableAcks;
  private timers!: Readonly<Record<'write' | 'send', Timer>>;
  private readonly diff = new DurableDiff<T>();
  private changes = new Map<string, T | undefined>();
  /** True: {@link changes} does not have all of them. */
  private replaced = true;
  /** True: there is something to store, or has been. Until then this node touches no disk and sends nothing. */
  private used = false;

  /** The ring that was synchronised last. Undefined: it has ended. */
  private ring: RingId | undefined;
  /** The number of changes on that ring, which is the same on all members, and how many of them have gone into a commit. */
  private position = 0;
  private written = -1;
  /** How many of them are on this node's disk, and who waits for more. */
  private onDisk = -1;
  private flushing: { readonly position: number; readonly then: () => void }[] = [];
  private busy = false;
  private failing = false;
  private unsent: Stored | undefined;

  constructor(
    private readonly lineage: Lineage,
    private readonly data: DurableData<T>,
  ) {}

  get health(): DiskHealth {
    if (!this.acks.possible) return 'failing';
    return this.store === undefined || !this.isGoverned ? 'missing' : 'ok';
  }

  /** @throws TypeError if the executive has no durable state */
  connect(cluster: Cluster): void {
    const port = (cluster.agreement as DurableAgreement | undefined)?.durability;
    if (port === undefined) throw new TypeError('durable state needs a service number from 64 on');
    this.cluster = cluster;
    this.port = port;
    this.store = port.keep(this);
    this.acks = new DurableAcks(
      port,
      () => this.lineage.members,
      (nodes) => this.suffice(nodes),
    );
    const write = port.timer(() => {
      this.busy = false;
      this.proceed();
    });
    this.timers = { write, send: port.timer(() => this.send()) };
    this.lineage.flush = (then) => {
      const { used, store, onDisk, position } = this;
      if (!used || store === undefined || onDisk >= position) then();
      else this.flushing.push({ position, then });
    };
    cluster.onQuorum((quorate) => quorate || this.acks.fail());
    this.data.track?.(
      (key, entry) => {
        this.changes.set(key, entry);
        this.changed();
      },
      () => {
        this.replaced = true;
        this.changed();
      },
    );
  }

  async load(): Promise<void> {
    const { store, data, lineage, port } = this;
    const { records = [], damage } = (await store?.load()) ?? {};
    if (damage !== undefined) {
      const message = `its durable state is damaged (${damage}): this node gets it from the others, and has no vote until then`;
      port.log.error(message, { code: 'COTERIE_E_STATE_READ' });
      this.used = true;
      lineage.damaged();
    }
    if (records.length === 0) return;
    const { wire, stamp, position, time, partial } = headOf(records);
    const codec = data.codec(wire);
    const isCurrent = codec === data.codec(data.wire());
    const entries: T[] = [];
    for (const [key, bytes] of records.slice(0, -1)) {
      const entry = entryOf(codec, bytes);
      this.diff.loaded(key.slice(ENTRY.length), isCurrent ? entry : undefined);
      if (entries.push(entry) % LOADED_AT_ONCE === 0)
        await new Promise<void>((go) => port.timer(go).start(0));
    }
    this.cluster.agreement!.reached(false, time);
    data.load(entries, wire);
    lineage.restored(stamp, position, partial === 0);
    this.used = true;
    port.log.info(`has loaded ${entries.length} entries of epoch ${stamp.epoch} from its disk`);
  }

  stored(listener: (stored: boolean) => void): void {
    this.acks.wait(this.position, listener);
  }

  /** With epoch 0, a backup that is restored by mistake loses against the nodes that have gone on. */
  readonly current = (): Iterable<StoreRecord> | undefined => {
    if (!this.isWritable || !this.cluster.quorate) return undefined;
    const entries = [...this.data.keyed()];
    if (entries.length === 0) return [];
    const head = this.head();
    const first = { ...head, stamp: { ...head.stamp, epoch: 0 }, position: 0, partial: 0 };
    return recordsOf(first, entries, this.data.codec(head.wire));
  };

  delivered(): void {
    if (this.data.track === undefined) this.changed();
  }

  /** The ring has ended. */
  init(): void {
    this.ring = undefined;
    this.onDisk = -1;
    this.flushing = [];
  }

  /** The ring is synchronised. */
  activate(ring: RingId): void {
    this.ring = ring;
    this.position = 0;
    this.written = -1;
    this.acks.begin();
    this.proceed();
  }

  /** This node takes over the state of another one. */
  replace(): void {
    this.replaced = true;
    this.acks.fail();
  }

  /** Commits if that is due: after the present batch of deliveries, so that they share one fsync. */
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
    return this.ring !== undefined && this.lineage.writable && this.data.complete();
  }

  /** Without a quorum provider, any node may start alone with an old state, and win. */
  private get isGoverned(): boolean {
    const { cluster, data } = this;
    return data.merged || this.custody !== undefined || (cluster.nodes?.length ?? 0) <= 1;
  }

  private get custody(): DurableAgreement['custody'] {
    return (this.cluster.agreement as DurableAgreement).custody;
  }

  private suffice(nodes: ReadonlySet<NodeId>): boolean {
    const { members } = this.lineage;
    if (members.every((node) => nodes.has(node))) return true;
    // A quorum device, or a voter without the engine, can make any single node quorate.
    const byMajority =
      this.custody?.byMajority === true && members.length === this.cluster.view.members.length;
    return byMajority && 2 * nodes.size > members.length && this.lineage.isMajority(nodes);
  }

  private changed(): void {
    this.position++;
    this.used = true;
    this.proceed();
  }

  private head(): Head {
    const { data, lineage, position, port } = this;
    const partial = Number(data.partial?.() ?? false);
    const stamp = lineage.holds ?? INHERITED;
    return { format: FORMAT, wire: data.wire(), stamp, position, time: port.time, partial };
  }

  private write(): void {
    const { store, ring, changes, data } = this;
    this.busy = this.isWritable;
    if (!this.busy) return;
    this.changes = new Map();
    this.written = this.position;
    if (store === undefined || !this.isGoverned) {
      const lacks = store === undefined ? 'a folder and a plugin with stores' : 'a quorum provider';
      this.failed(ring!, `that needs ${lacks}`);
      this.busy = false;
      return;
    }
    const all = this.replaced || data.track === undefined ? [...data.keyed()] : undefined;
    this.replaced = false;
    if (all === undefined) this.diff.take(changes);
    const steps = this.commit(store, ring!, this.head(), all);
    if (steps.next().done !== true) this.cluster.agreement!.work(() => steps.next().done !== true);
  }

  private *commit(
    store: DurableStore,
    ring: RingId,
    head: Head,
    all?: readonly Keyed<T>[],
  ): Generator<undefined, void> {
    if (all !== undefined) yield* this.diff.compare(all);
    const batch = store.batch();
    yield* this.diff.fill(batch, this.data.codec(head.wire));
    batch.put(HEAD_KEY, encoded(Head, head));
    batch.commit((error) => this.port.run(() => this.committed(ring, head.position, error)));
  }

  private committed(ring: RingId, position: number, error: Error | undefined): void {
    if (error !== undefined) {
      this.written = -1;
      this.failed(ring, error.message);
      return this.timers.write.start(WRITE_AGAIN);
    }
    if (this.failing) this.port.log.info('stores its durable state again');
    this.failing = this.busy = false;
    this.diff.committed();
    this.send({ ring, position, failing: 0 });
    if (this.ring !== undefined && sameRing(ring, this.ring)) this.flushed(position);
    this.proceed();
  }

  private flushed(position: number): void {
    this.onDisk = position;
    while (this.flushing[0] !== undefined && this.flushing[0].position <= position)
      this.flushing.shift()!.then();
  }

  private failed(ring: RingId, why: string): void {
    if (!this.failing)
      this.port.log.error(`cannot store its durable state: ${why}`, { code: 'COTERIE_E_STATE_WRITE' });
    this.failing = true;
    this.send({ ring, position: 0, failing: 1 });
  }

  private send(message = this.unsent): void {
    if (message === undefined || this.ring === undefined || !sameRing(message.ring, this.ring)) return;
    this.unsent = this.cluster.multicast(STORED, Stored, message) ? undefined : message;
    if (this.unsent !== undefined) this.timers.send.start(SEND_AGAIN);
  }

  private heard({ ring, position, failing }: Stored, from: NodeId): void {
    if (this.ring !== undefined && sameRing(ring, this.ring))
      this.acks.heard(from, failing === 0 ? position : undefined);
  }
}

function* recordsOf<T>(
  head: Head,
  entries: readonly Keyed<T>[],
  codec: Codec<T>,
): Generator<StoreRecord, void> {
  for (const [key, entry] of entries) yield [ENTRY + key, encoded(codec, entry)];
  yield [HEAD_KEY, encoded(Head, head)];
}
