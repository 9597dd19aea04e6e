import { invalidArgument } from '../portable/invalid-argument.js';
import type { Agreement } from '../ports/agreement.js';
import type { Cluster, SyncDelivery, SyncView, Synchroniser } from '../ports/cluster.js';
import { sameRing, type NodeId, type RingId, type View } from '../ring.js';
import { Comparison } from './comparison.js';
import { entryOf } from './durable-format.js';
import { DurableState } from './durable-state.js';
import { durably, type ReplicationOptions, type StateSynchroniser } from './durably.js';
import { Election, included, type Candidate } from './election.js';
import {
  Announcement,
  Complete,
  Digests,
  Framed,
  MessageId,
  Missing,
  Parts,
  framed,
} from './entry-messages.js';
import { EntryReceiver, stepsOf } from './entry-receiver.js';
import { EntrySender } from './entry-sender.js';
import { historyName, type EpochId } from './epoch.js';
import { EpochTracker } from './epoch-tracker.js';
import { sameSide } from './sides.js';
import { agreedCodec, storedWire, type StateCodec } from './state-codec.js';
import { syncDelivery } from './sync-delivery.js';

/** The callbacks through which `replicateEntries` reads and replaces an engine's state, one entry at a time. */
export interface ReplicatedEntries<T> {
  /** Returns all entries. Entries must be immutable: to change the state, replace an entry with a new one. */
  entries(): Iterable<T>;
  /** Removes all entries. Called before the entries of another node are added. */
  clear(): void;
  /**
   * Adds an entry. Entries arrive in the order in which the sending node's {@link entries} returned them. If an entry
   * takes long to add, return a generator: the daemon does other work between its steps.
   */
  add(entry: T): unknown;
  /** @internal Called after the last entry from the disk, before the node joins a ring. Like `add`, it may return a generator. */
  loaded?(): unknown;
  /**
   * Returns the entries to store, each with a unique key. Required for durable state. After a restart, `add` receives
   * them in key order.
   */
  keyed?(): Iterable<readonly [key: string, entry: T]>;
  /**
   * Returns the entries for a backup, if those of {@link keyed} contain deleted data. They are read later, but must show
   * the state at the time of this call.
   */
  compacted?(): Iterable<readonly [key: string, entry: T]> | undefined;
  /**
   * Receives two callbacks through which the engine reports its changes, so that a commit need not compare all
   * {@link keyed} entries with the previous commit. Call `changed` for each key that you set or delete, except within
   * `clear` and `add`. Alternatively, call `rescan` to make the next commit compare all entries. All members must make
   * the same number of calls.
   */
  track?(changed: (key: string, entry: T | undefined) => void, rescan: () => void): void;
  /**
   * Called when replication has finished reading an entry, so that the engine can reuse the entry's memory. It is
   * called at most once for each time that the entry was obtained from `entries`, `keyed` or `changed`, or was passed
   * to `add`. For some entries, it may never be called.
   */
  release?(entry: T): void;
  /**
   * Returns whether {@link keyed} omits some entries. If so, after a restart the ring waits for a while for nodes that
   * may still hold the omitted entries.
   */
  partial?(): boolean;
  /**
   * Set this if the engine itself gets the omitted entries from those nodes when they return. The ring then reports no
   * loss when it resumes without them.
   */
  readonly recoversOmitted?: boolean;
}

/**
 * Like `replicate`, but for a large state. The state is transferred entry by entry, and its size is limited only by
 * memory.
 *
 * The members that hold the winning state continue immediately. The other members receive their missing entries while
 * the cluster keeps working. On those members, messages to the engine are queued during the transfer, existing clients
 * are disconnected, and new clients wait in the SDK's `connect`. `onSynchronised` is called when the transfer is
 * complete.
 *
 * The winning side is chosen as in `replicate`, and the same rules apply. The engine must start with the same state on
 * all nodes, have a service number of 64 or higher, and use no message ids of 0xfff0 or higher. An entry must be
 * smaller than 4 GiB.
 * @throws TypeError if `options.durable` is set and `state` does not implement `keyed`
 *
 * @example
 * readonly sync = replicateEntries(Row, {
 *   entries: () => this.rows.values(),
 *   clear: () => this.rows.clear(),
 *   add: (row) => void this.rows.set(row.key, row),
 * });
 */
export function replicateEntries<T>(
  codec: StateCodec<T>,
  state: ReplicatedEntries<T>,
  options: ReplicationOptions = {},
): StateSynchroniser {
  const replication = new EntryTransfer(codec, state, options);
  return options.durable ? durably(replication, replication.makeDurable()) : replication;
}

type Announced = Announcement & Candidate;

/** A node's state from before it fell behind. It counts again if no member has a newer one any more. */
interface Held<T> {
  readonly entries: readonly T[];
  readonly quorateIn: number;
  readonly time: number;
  /** The entries received in a transfer that a ring change aborted. */
  spare: readonly T[];
}

/**
 * Transfers a state entry by entry. All nodes announce their state, so all know which one wins and which nodes are
 * behind. The first node to announce the winning side sends its entries as of the end of the synchronisation. A node
 * that is behind adds them to its state, handles the messages queued since, and then multicasts that it is complete,
 * which all members learn at the same point in the total order. If the ring changes first, the node is still behind,
 * and the next ring restarts the transfer with the entries that it has by then.
 */
class EntryTransfer<T> implements Synchroniser {
  private readonly epochs: EpochTracker;
  private readonly comparison: Comparison<T>;
  readonly deliveries: SyncDelivery[] = [
    syncDelivery(MessageId.announce, Announcement, (message, from) => this.announced(message, from)),
    syncDelivery(MessageId.digests, Digests, (message, from) =>
      this.fromSource(message.ring, from)?.takeDigests(message),
    ),
    syncDelivery(
      MessageId.missing,
      Missing,
      (message) => this.isNow(message.ring) && this.sender?.want(message),
    ),
    syncDelivery(MessageId.parts, Parts, (message, from) =>
      this.fromSource(message.ring, from)?.takeParts(message),
    ),
    syncDelivery(
      MessageId.complete,
      Complete,
      (message, from) => this.isNow(message.ring) && this.completed(from),
    ),
  ];
  private cluster!: Cluster;
  private election!: Election<Announced>;
  /** This node's previous state while it is behind. Undefined if it has the last ring's state. */
  private held: Held<T> | undefined;
  /** Members that do not have the state of the last ring yet. */
  private readonly behind = new Set<NodeId>();

  /** The last synchronised ring. `source` is the node that sends the entries on it. */
  private last: View = { ring: { representative: 0, sequence: 0 }, members: [] };
  private source: NodeId = 0;
  /**
   * The last ring on which the winning state had quorum. `inherited` is the same for the state that this node has
   * adopted.
   */
  private winnerQuorateIn = 0;
  private inherited = 0;
  /** Whether the winning state differs from the initial state. */
  private winnerChanged = false;
  /** Whether a message has changed the state that this node is receiving. */
  private changedSince = false;
  private sender: EntrySender<T> | undefined;
  /** The entries that the sender got from the state. */
  private sending: readonly T[] = [];
  private receiver: EntryReceiver<T> | undefined;
  private durable: DurableState<T> | undefined;

  constructor(
    private readonly codecs: StateCodec<T>,
    private readonly state: ReplicatedEntries<T>,
    options: ReplicationOptions,
  ) {
    const codec = () => agreedCodec(codecs, this.cluster);
    this.epochs = new EpochTracker(
      {
        changed: () => this.election.changed,
        loading: () => [...this.behind],
        copy: () => framed(codec(), this.held?.entries ?? [...state.entries()]),
        load: (copy, wire) => {
          const written = agreedCodec(codecs, { wire });
          this.load(copy.map((part) => entryOf(written, entryOf(Framed, part).data)));
        },
      },
      { ...options, recoversOmitted: state.recoversOmitted ?? false },
    );
    this.comparison = new Comparison(
      { codec, complete: () => this.held === undefined, parts: () => [...state.entries()], whole: false },
      options.compare,
    );
    this.deliveries.push(this.epochs.delivery, ...this.comparison.deliveries);
  }

  get history(): string {
    return historyName(this.epochId);
  }

  get generation(): number {
    return this.epochId?.generation ?? 0;
  }

  private get epochId(): EpochId | undefined {
    const { decision, node } = this.epochs;
    // A node that receives a state handles the queued messages before it adopts that state's version.
    return (this.held === undefined ? node.version : decision?.version)?.id;
  }

  /** @throws TypeError for a state without keys */
  makeDurable(): DurableState<T> {
    const { codecs, state } = this;
    if (state.keyed === undefined) throw invalidArgument('durable entries need the method "keyed"');
    return (this.durable = new DurableState(this.epochs, {
      codec: (wire) => agreedCodec(codecs, { wire }),
      wire: () => storedWire(codecs, this.cluster),
      keyed: () => state.keyed!(),
      compacted: () => state.compacted?.(),
      clear: () => this.load([]),
      add: (entry) => stepsOf(state.add(entry)),
      loaded: () => stepsOf(state.loaded?.()),
      complete: () => this.held === undefined,
      merged: false,
      track: state.track?.bind(state),
      release: state.release?.bind(state),
      partial: state.partial?.bind(state),
    }));
  }

  /** @throws TypeError for a service below 64 */
  connect(cluster: Cluster): void {
    if (cluster.agreement === undefined)
      throw invalidArgument('replicateEntries needs a service number from 64 on');
    this.cluster = cluster;
    this.comparison.connect(cluster);
    this.election = new Election(cluster.nodeId, this.epochs);
    this.epochs.connect(cluster, true);
  }

  delivered(): void {
    this.comparison.changed = true;
    if (this.held === undefined) this.election.changed = true;
    else this.changedSince = true;
    this.epochs.delivered();
  }

  housekeeping(): void {
    this.epochs.housekeeping();
  }

  init(view: SyncView): void {
    this.comparison.suspend();
    this.endTransfer();
    this.election.begin(view);
    this.epochs.init(view);
  }

  process(): 'done' | 'again' {
    const { cluster, election, behind } = this;
    const { view } = election;
    if (!this.epochs.announce()) return 'again';
    if (view === undefined || !(election.isNeeded || view.members.some((id) => behind.has(id))))
      return 'done';
    const heard = election.announce(() =>
      cluster.multicast(MessageId.announce, Announcement, this.own(view)),
    );
    return heard ? 'done' : 'again';
  }

  activate(): void {
    const { cluster, election, epochs } = this;
    if (election.view === undefined) return;
    const outcome = election.decide();
    const { winner } = outcome;
    const view = included(election.view, outcome);
    const announcements = election.candidates.filter(({ node }) => view.members.includes(node));
    election.end();
    const own = announcements.find(({ node }) => node === cluster.nodeId);
    const same = winner === undefined || own === undefined || sameSide(own.side, winner.side);
    if (!epochs.admit(outcome, same)) return;
    this.comparison.resume(view.ring);
    this.last = view;
    this.behind.clear();
    for (const one of announcements) if (winner && lacks(one, winner)) this.behind.add(one.node);
    const isBehind = this.behind.has(cluster.nodeId);
    this.agreement.reached(same && !isBehind, winner?.time ?? 0);
    if (!isBehind) {
      this.inherited = this.quorateIn;
      election.adopt(view);
    }
    epochs.activate(outcome);
    if (winner === undefined || this.behind.size === 0) return;
    this.winnerChanged = winner.side.size > 0;
    this.winnerQuorateIn = winner.quorateIn;
    this.source = announcements.find(({ side }) => sameSide(side, winner.side))!.node;
    const digests = announcements.every(({ node, some }) => !this.behind.has(node) || some === 1);
    if (this.source === cluster.nodeId) this.beginSending(digests);
    if (own !== undefined && isBehind) this.beginReceiving(own, digests);
  }

  abort(): void {
    this.epochs.abort();
    this.election.end();
  }

  private get agreement(): Agreement {
    return this.cluster.agreement!;
  }

  /**
   * The last ring on which this state had quorum. A ring on which this node was behind does not count, because it had
   * another state there.
   */
  private get quorateIn(): number {
    const { quorateIn } = this.epochs;
    return quorateIn >= this.election.agreed.sequence ? quorateIn : this.inherited;
  }

  private load(entries: readonly T[]): void {
    this.state.clear();
    for (const entry of entries) Array.from(stepsOf(this.state.add(entry)));
    this.election.loaded();
  }

  private own({ ring }: SyncView): Announcement {
    const { held } = this;
    const { side, changed } = this.election;
    const { quorateIn, time } = held ?? { quorateIn: this.quorateIn, time: this.agreement.time };
    const some = held === undefined ? changed : held.entries.length + held.spare.length > 0;
    return { ring, side, quorateIn, time, behind: held === undefined ? 0 : 1, some: some ? 1 : 0 };
  }

  private announced(message: Announcement, node: NodeId): void {
    if (this.election.isAbout(message.ring)) this.election.candidates.push({ ...message, node });
  }

  private isNow(ring: RingId): boolean {
    return this.election.view === undefined && sameRing(ring, this.last.ring);
  }

  /**
   * Returns the receiver if the message is from the current transfer's sender. On the sender, also counts the message
   * as delivered.
   */
  private fromSource(ring: RingId, from: NodeId): EntryReceiver<T> | undefined {
    if (!this.isNow(ring) || from !== this.source) return undefined;
    if (from === this.cluster.nodeId) this.sender?.arrived();
    return this.receiver;
  }

  private beginSending(digests: boolean): void {
    const { cluster, held, state, last } = this;
    const entries = held?.entries ?? (this.sending = [...state.entries()]);
    const sender = new EntrySender(cluster, last.ring, agreedCodec(this.codecs, cluster), entries);
    this.sender = sender;
    const steps = sender.send(digests);
    this.agreement.work(() => this.sender === sender && !steps.next().done);
  }

  private beginReceiving({ quorateIn, time }: Announced, digests: boolean): void {
    const { cluster, state, last } = this;
    const held = (this.held ??= { entries: [...state.entries()], quorateIn, time, spare: [] });
    this.changedSince = false;
    this.agreement.postpone();
    this.durable?.replace();
    state.clear();
    const own = [...held.entries, ...held.spare];
    const codec = agreedCodec(this.codecs, cluster);
    const receiver = new EntryReceiver(cluster, last.ring, codec, own, (entry) => state.add(entry));
    this.receiver = receiver;
    const steps = this.receive(receiver, digests);
    this.agreement.work(() => this.receiver === receiver && !steps.next().done);
  }

  private *receive(receiver: EntryReceiver<T>, digests: boolean): Generator<undefined, void> {
    try {
      yield* receiver.receive(digests);
    } catch (error) {
      // Release the entries received so far: there may have been too many.
      this.receiver = undefined;
      throw error;
    }
    let waiting = true;
    this.agreement.resume(() => (waiting = false));
    while (waiting) yield;
    while (!this.cluster.multicast(MessageId.complete, Complete, { ring: this.last.ring })) yield;
  }

  private completed(node: NodeId): void {
    this.behind.delete(node);
    if (node === this.cluster.nodeId && this.receiver !== undefined) {
      this.release(this.receiver.entries);
      // A sender on this node still reads the held entries.
      if (this.sender === undefined) this.release(this.held!.entries);
      this.receiver = undefined;
      this.held = undefined;
      this.election.changed = this.winnerChanged || this.changedSince;
      this.inherited = this.winnerQuorateIn;
      this.election.adopt(this.last);
      this.epochs.completed();
      this.agreement.complete();
    }
    if (this.behind.size === 0) this.endSending();
  }

  private endSending(): void {
    this.release(this.sending);
    this.sending = [];
    this.sender = undefined;
  }

  private release(entries: readonly T[]): void {
    for (const entry of entries) this.state.release?.(entry);
  }

  /** Aborts the transfer when the ring changes, and keeps the received entries for the next one. */
  private endTransfer(): void {
    const { receiver, held } = this;
    const entries = receiver?.entries.filter((entry) => entry !== undefined) ?? [];
    if (held !== undefined && entries.length > held.spare.length) held.spare = entries;
    this.endSending();
    this.receiver = undefined;
  }
}

/** Whether a member needs the winner's state. Nodes without any change all have the initial state. */
function lacks({ side, behind }: Announced, winner: Announced): boolean {
  return behind === 1 || (winner.side.size + side.size > 0 && !sameSide(side, winner.side));
}
