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
import { EpochTracker } from './epoch-tracker.js';
import { sameSide } from './sides.js';
import { agreedCodec, storedWire, type StateCodec } from './state-codec.js';
import { on } from './sync-delivery.js';

/** The state of an engine, as entries. */
export interface ReplicatedEntries<T> {
  /** All entries. None of them may change any more: to change the state, the engine puts another one in its place. */
  entries(): Iterable<T>;
  /** Removes all entries, because those of another node follow. */
  clear(): void;
  /**
   * Adds an entry. They come in the order in which the other node returns them. For an entry that takes long, it may return a
   * generator, between whose steps the daemon can do its other work.
   */
  add(entry: T): unknown;
  /**
   * Required for durable state: the entries that go to the disk, each with a key of its own. After a restart, `add` gets them in
   * the order of these keys.
   */
  keyed?(): Iterable<readonly [key: string, entry: T]>;
  /**
   * Without it, each commit compares all {@link keyed} entries with the last one. With it, the engine calls `changed` for each key
   * that it sets or deletes, except in `clear` and `add`, or `rescan` to have the next commit compare all entries. All members
   * make the same number of calls.
   */
  track?(changed: (key: string, entry: T | undefined) => void, rescan: () => void): void;
  /**
   * Called when replication has finished reading an entry: at most once for each time that the entry came from `entries`, `keyed`
   * or `changed`, or was passed to `add`. An engine can use it to reuse the entry's memory. It may never be called for some entries.
   */
  release?(entry: T): void;
  /** True: {@link keyed} leaves out entries. After a restart, a ring then waits a while for nodes that may still have them. */
  partial?(): boolean;
}

/**
 * As `replicate`, for a large state: it travels entry by entry, and no limit but the memory. Members with the state that wins
 * go on at once. The others get the entries while the cluster works, those that they have already excepted. Meanwhile the messages
 * to their engine wait, and so do their programs: `connect` of the SDK does that. Programs that the engine has served before are
 * disconnected. `onSynchronised` comes when they have everything.
 *
 * The same side wins as with `replicate`, and the same rules hold. The engine begins with the same state on all nodes. It has a
 * service number of 64 or more, and no delivery handlers from 0xfff0 on. An entry has less than 4 GiB.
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

/** What a node had before it fell behind. If nobody has a newer state any more, this one counts again. */
interface Held<T> {
  readonly entries: readonly T[];
  readonly quorateIn: number;
  readonly time: number;
  /** Entries that have come in a transfer which the ring has ended. */
  spare: readonly T[];
}

/**
 * All nodes announce what they have, so that all know which state wins and which nodes are behind. The first node to announce
 * the winning side sends its entries as they are at the end of the synchronisation. A node that is behind puts them into its
 * state, and then handles the messages that have come since. When it says that it is complete, all members hear that at the same
 * place in the order. If the ring changes before, the node is still behind, and the next ring begins anew with what it has by then.
 */
class EntryTransfer<T> implements Synchroniser {
  private readonly epochs: EpochTracker;
  private readonly comparison: Comparison<T>;
  readonly deliveries: SyncDelivery[] = [
    on(MessageId.announce, Announcement, (message, from) => this.announced(message, from)),
    on(MessageId.digests, Digests, (message, from) =>
      this.fromSpeaker(message.ring, from)?.takeDigests(message),
    ),
    on(MessageId.missing, Missing, (message) => this.isNow(message.ring) && this.sender?.want(message)),
    on(MessageId.parts, Parts, (message, from) => this.fromSpeaker(message.ring, from)?.takeParts(message)),
    on(MessageId.complete, Complete, (message, from) => this.isNow(message.ring) && this.completed(from)),
  ];
  private cluster!: Cluster;
  private election!: Election<Announced>;
  /** Undefined: this node has the state of the last ring. */
  private held: Held<T> | undefined;
  /** Members that do not have the state of the last ring yet. */
  private readonly behind = new Set<NodeId>();

  /** The ring of the last synchronisation, and who sends entries there. */
  private last: View = { ring: { representative: 0, sequence: 0 }, members: [] };
  private speaker: NodeId = 0;
  /** When the state that won there had quorum last, and when that was so for the state that this node has taken over. */
  private winnerQuorateIn = 0;
  private inherited = 0;
  /** The state that won there has changed since its nodes have started. */
  private winnerChanged = false;
  /** A message has changed the state that this node is about to have. */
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
      options,
    );
    this.comparison = new Comparison(
      { codec, complete: () => this.held === undefined, parts: () => [...state.entries()], whole: false },
      options.compare,
    );
    this.deliveries.push(this.epochs.delivery, ...this.comparison.deliveries);
  }

  /** @throws TypeError for a state without keys */
  makeDurable(): DurableState<T> {
    const { codecs, state } = this;
    if (state.keyed === undefined) throw new TypeError('durable entries need the method "keyed"');
    return (this.durable = new DurableState(this.epochs, {
      codec: (wire) => agreedCodec(codecs, { wire }),
      wire: () => storedWire(codecs, this.cluster),
      keyed: () => state.keyed!(),
      clear: () => this.load([]),
      add: (entry) => stepsOf(state.add(entry)),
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
      throw new TypeError('replicateEntries needs a service number from 64 on');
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
    const outcome = election.decide('quorum');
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
    this.speaker = announcements.find(({ side }) => sameSide(side, winner.side))!.node;
    const digests = announcements.every(({ node, some }) => !this.behind.has(node) || some === 1);
    if (this.speaker === cluster.nodeId) this.beginSending(digests);
    if (own !== undefined && isBehind) this.beginReceiving(own, digests);
  }

  abort(): void {
    this.epochs.abort();
    this.election.end();
  }

  private get agreement(): Agreement {
    return this.cluster.agreement!;
  }

  /** When this state had quorum last. A ring does not count on which this node was behind, because it had another state there. */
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

  /** The receiver, if a message of the node that sends the entries is for it. */
  private fromSpeaker(ring: RingId, from: NodeId): EntryReceiver<T> | undefined {
    if (!this.isNow(ring) || from !== this.speaker) return undefined;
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
      // Frees the entries so far: there may have been too many.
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

  /** The ring has changed. */
  private endTransfer(): void {
    const { receiver, held } = this;
    const entries = receiver?.entries.filter((entry) => entry !== undefined) ?? [];
    if (held !== undefined && entries.length > held.spare.length) held.spare = entries;
    this.endSending();
    this.receiver = undefined;
  }
}

/** Nodes without any change have the same state: that with which they have started. */
function lacks({ side, behind }: Announced, winner: Announced): boolean {
  return behind === 1 || (winner.side.size + side.size > 0 && !sameSide(side, winner.side));
}
