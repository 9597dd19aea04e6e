import { rest } from '../codec/bytes.js';
import type { Cluster, SyncDelivery, SyncView, Synchroniser } from '../ports/cluster.js';
import type { Codec, Infer } from '../codec/codec.js';
import { sameRing, type NodeId, type RingId } from '../ring.js';
import { f64, safeU64, u32 } from '../codec/scalars.js';
import { entryOf } from './durable-format.js';
import { Comparison } from './comparison.js';
import { DurableState } from './durable-state.js';
import { durably, type ReplicationOptions, type StateSynchroniser } from './durably.js';
import { encoded } from './entry-messages.js';
import { Lineage } from './lineage.js';
import {
  Ring,
  SNAPSHOT_LIMIT,
  Side,
  SideState,
  better,
  betterByQuorum,
  betterByStamp,
  sameSide,
} from './sides.js';
import { agreedCodec, storedWire, type StateCodec } from './state-codec.js';
import { struct } from '../codec/struct.js';
import { decoded } from './standing.js';
import { on } from './sync-delivery.js';

/** The state of an engine, as one value. */
export interface ReplicatedState<T> {
  /** Returns the present state. */
  snapshot(): T;
  /** Replaces the present state. */
  restore(state: T): void;
  /**
   * Merges the states of two sides that were apart. Without it all members take over the state of one side. All
   * members merge the states of all sides in the same order, that of their announcements, so they get the same result
   * if `merge` depends on its arguments only. The sides have a common past, and partitions heal in any order: so
   * `merge` should be idempotent (`merge(a, a) = a`), associative and commutative. A union of sets, a maximum and the
   * later of two writes are; a sum is not.
   */
  merge?(one: T, other: T): T;
}

/** The functions of the engine's service that {@link replicate} uses. */
const ANNOUNCE = 0xfffe;
export const PIECE = 0xffff;
/** Bytes of a snapshot in one message. */
const PIECE_SIZE = 32 * 1024;

/** What decides first between two sides, from the present release back to the first. The latest rule that all members know holds. */
const RULES = ['stamp', 'quorum', 'size'] as const;
type Rule = (typeof RULES)[number];

/** Each message names the ring for which it was sent: messages of an aborted round are ignored. */
const Announcement = struct({ ring: Ring, side: Side, more: rest });
type Announcement = Infer<typeof Announcement>;
/** What follows an announcement. Members that run an earlier release neither send nor read it. */
const More = struct({ quorateIn: safeU64, time: f64 });
export const Piece = struct({ ring: Ring, total: u32, offset: u32, data: rest });
export type Piece = Infer<typeof Piece>;

/**
 * Brings an engine's state into agreement after a change of the ring, if the state changes only in delivery handlers.
 * Nodes that were apart take over the whole state of one side: the side that was writable last; if there are several, or no
 * quorum provider, the side with the most nodes that have been together since they last agreed; if two have as many, the
 * one with the lowest node id. Nodes that have got no message since their start take over the state of any other side.
 *
 * `Cluster.quorate` of the engine is true only on a ring that knows that it has the latest state: see docs/guarantees.md.
 * The changes of the other sides are lost. If your engine must not lose changes, make none while the cluster is not
 * quorate, or use a state that can be merged: see {@link ReplicatedState.merge} and {@link LastWriter}. The engine
 * must not multicast during synchronisation, and must not have delivery handlers from 0xfff0 on. A snapshot has at
 * most 64 MiB. During a merge a node has the snapshots of all sides in memory.
 *
 * @example
 * readonly sync = replicate(Sum, { snapshot: () => ({ sum: this.sum }), restore: ({ sum }) => (this.sum = sum) });
 * @example
 * readonly sync = replicate(Names, {
 *   snapshot: () => [...this.names].sort(),
 *   restore: (names) => (this.names = new Set(names)),
 *   merge: (one, other) => [...new Set([...one, ...other])].sort(),
 * });
 */
export function replicate<T>(
  codec: StateCodec<T>,
  state: ReplicatedState<T>,
  { durable = false, compare }: ReplicationOptions = {},
): StateSynchroniser {
  const replication = new Replication(codec, state, compare);
  return durable ? durably(replication, replication.makeDurable()) : replication;
}

/**
 * Every node announces its side. The first node to announce a side sends its snapshot, if that state is needed. All
 * members see the announcements in the same order, so they all decide alike. They do not wait for members without the
 * engine.
 */
class Replication<T> implements Synchroniser {
  private readonly lineage = new Lineage({
    changed: () => this.changed,
    loading: () => [],
    copy: () => [this.encoded()],
  });
  private readonly comparison: Comparison<T>;
  readonly deliveries: SyncDelivery[] = [
    this.lineage.delivery,
    on(ANNOUNCE, Announcement, (message, from) => this.announced(message, from)),
    on(PIECE, Piece, (message, from) => this.piece(message, from)),
  ];
  private cluster!: Cluster;
  /** The ring of the last activation, and the members that have stayed together with this node since then. */
  private agreed: RingId = { representative: 0, sequence: 0 };
  private together: readonly NodeId[] = [];
  /** True: the state has changed since the node has started. */
  private changed = false;
  /** The view of the present synchronisation. Undefined: none is running. */
  private view: SyncView | undefined;
  private own!: Side;
  private quorateIn = 0;
  /** As {@link quorateIn}, of the state that this node has taken over last: it may have had quorum where this node had none. */
  private inherited = 0;
  /** The sides, in the order of their announcements. */
  private sides: SideState[] = [];
  /** All announcements so far say when their side had quorum last. */
  private quorumKnown = true;
  private progress: 'announce' | 'wait' | 'heard' = 'announce';
  /** The snapshot that this node sends, and the number of bytes sent so far. */
  private outgoing: Uint8Array | undefined;
  private sent = 0;
  private durable: DurableState<Uint8Array> | undefined;

  constructor(
    private readonly codecs: StateCodec<T>,
    private readonly state: ReplicatedState<T>,
    compare: ReplicationOptions['compare'],
  ) {
    const codec = () => agreedCodec(codecs, this.cluster);
    this.comparison = new Comparison(
      { codec, complete: () => true, parts: () => [state.snapshot()], whole: true },
      compare,
    );
    this.deliveries.push(...this.comparison.deliveries);
  }

  /** Each commit stores a whole snapshot. It is encoded at once, because it may share objects with the state. */
  makeDurable(): DurableState<Uint8Array> {
    const { codecs, state } = this;
    const wire = () => storedWire(codecs, this.cluster);
    return (this.durable = new DurableState<Uint8Array>(this.lineage, {
      codec: () => rest,
      wire,
      keyed: () =>
        this.changed ? [['', encoded(agreedCodec(codecs, { wire: wire() }), state.snapshot())]] : [],
      load: ([snapshot], stored) => {
        if (snapshot === undefined) return;
        state.restore(entryOf(agreedCodec(codecs, { wire: stored }), snapshot.slice()));
        this.changed = true;
        this.together = [this.cluster.nodeId];
      },
      complete: () => true,
      merged: state.merge !== undefined,
    }));
  }

  connect(cluster: Cluster): void {
    this.cluster = cluster;
    this.comparison.connect(cluster);
    this.lineage.connect(cluster, this.state.merge === undefined);
  }

  delivered(): void {
    this.comparison.changed = true;
    this.changed = true;
    this.lineage.delivered();
  }

  init(view: SyncView): void {
    this.comparison.suspend();
    this.reset();
    this.view = view;
    this.together = this.together.filter(
      (id) => id === this.cluster.nodeId || view.transitional.includes(id),
    );
    const lowest = this.together[0] ?? this.cluster.nodeId;
    this.own = { agreed: this.agreed, lowest, size: this.changed ? this.together.length : 0 };
    this.quorateIn = Math.max(this.inherited, this.lineage.quorateIn);
    this.lineage.init(view);
  }

  process(): 'done' | 'again' {
    const { view, cluster, together } = this;
    if (!this.lineage.announce()) return 'again';
    // If there is no new member, every member knows that, and none announces its side.
    const known = (id: NodeId) => id === cluster.nodeId || together.includes(id);
    if (view === undefined || view.members.every(known)) return 'done';
    if (this.progress === 'announce') {
      const more = encoded(More, { quorateIn: this.quorateIn, time: cluster.agreement?.time ?? 0 });
      const announcement = { ring: view.ring, side: this.own, more };
      if (cluster.multicast(ANNOUNCE, Announcement, announcement)) this.progress = 'wait';
    }
    if (this.progress !== 'heard') return 'again';
    // An announcement that is still to come may decide which of the rules holds.
    const speaks = RULES.flatMap((rule) => this.counting(rule)).some(
      ({ side, speaker }) => speaker === cluster.nodeId && this.isOwn(side),
    );
    return speaks ? this.send(view) : 'done';
  }

  activate(): void {
    const { view } = this;
    if (view === undefined) return;
    this.comparison.resume(view.ring);
    const counting = this.counting(this.lineage.unanimous ? 'stamp' : this.quorumKnown ? 'quorum' : 'size');
    this.reset();
    this.agreed = view.ring;
    this.together = view.members;
    const [first, ...others] = counting;
    const own = counting.find(({ side }) => this.isOwn(side));
    const kept = first === undefined || own !== undefined;
    // Where states are merged, nothing may end too early.
    const time = Math.min(...counting.map((side) => side.time));
    this.cluster.agreement?.reached(kept, time);
    this.lineage.activate(first && { node: first.speaker, quorateIn: first.quorateIn }, kept);
    if (first === undefined || (others.length === 0 && own !== undefined)) return;
    const { codec } = this;
    let state = first.state(codec);
    // There are several only if the states can be merged.
    for (const other of others) state = this.state.merge!(state, other.state(codec));
    this.changed = first.side.size > 0;
    this.inherited = Math.max(...counting.map(({ quorateIn }) => quorateIn));
    this.state.restore(state);
    this.durable?.replace();
  }

  abort(): void {
    this.lineage.abort();
    this.reset();
  }

  /** The sides whose state is needed, as far as they are known: the best one, or with `merge` all that have changed. */
  private counting(rule: Rule): readonly SideState[] {
    const { sides, state } = this;
    const some = state.merge === undefined ? [] : sides.filter(({ side }) => side.size > 0);
    if (some.length > 0) return some;
    const [first, ...others] = sides;
    const wins = (a: SideState, b: SideState) => {
      if (rule === 'size') return better(a.side, b.side);
      const byStamp = rule === 'stamp' ? this.lineage.compare(a.speaker, b.speaker) : 0;
      return betterByStamp(a, b, byStamp, betterByQuorum(a, b));
    };
    return first === undefined ? [] : [others.reduce((a, b) => (wins(b, a) ? b : a), first)];
  }

  private get codec(): Codec<T> {
    return agreedCodec(this.codecs, this.cluster);
  }

  private isOwn(side: Side): boolean {
    return sameSide(side, this.own);
  }

  private announced({ ring, side, more }: Announcement, from: NodeId): void {
    if (this.view === undefined || !sameRing(ring, this.view.ring)) return;
    if (from === this.cluster.nodeId) this.progress = 'heard';
    const about = decoded(More, more);
    if (about === undefined) this.quorumKnown = false;
    const { quorateIn = 0, time = 0 } = about ?? {};
    if (!this.sides.some((known) => sameSide(known.side, side)))
      this.sides.push(new SideState(side, from, quorateIn, time));
  }

  private piece({ ring, total, offset, data }: Piece, from: NodeId): void {
    if (this.view === undefined || !sameRing(ring, this.view.ring)) return;
    const sender = this.sides.find(({ speaker }) => speaker === from);
    // If only this side's own state is needed, this node has it already.
    if (sender === undefined || (this.state.merge === undefined && this.isOwn(sender.side))) return;
    sender.take(total, offset, data);
  }

  /** Sends as much of the snapshot as there is room for. */
  private send({ ring }: SyncView): 'done' | 'again' {
    const snapshot = (this.outgoing ??= this.encoded());
    do {
      const data = snapshot.subarray(this.sent, this.sent + PIECE_SIZE);
      const piece = { ring, total: snapshot.length, offset: this.sent, data };
      if (!this.cluster.multicast(PIECE, Piece, piece)) return 'again';
      this.sent += data.length;
    } while (this.sent < snapshot.length);
    return 'done';
  }

  private encoded(): Uint8Array {
    const value = this.state.snapshot();
    const bytes = new Uint8Array(this.codec.size(value));
    if (bytes.length > SNAPSHOT_LIMIT) throw new RangeError(`a snapshot of ${bytes.length} bytes`);
    this.codec.encode(value, new DataView(bytes.buffer), 0);
    return bytes;
  }

  private reset(): void {
    this.view = undefined;
    this.sides = [];
    this.quorumKnown = true;
    this.progress = 'announce';
    this.outgoing = undefined;
    this.sent = 0;
  }
}
