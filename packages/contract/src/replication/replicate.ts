import { rest } from '../codec/bytes.js';
import type { Cluster, SyncDelivery, SyncView, Synchroniser } from '../ports/cluster.js';
import type { Codec, Infer } from '../codec/codec.js';
import type { NodeId } from '../ring.js';
import { f64, safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import { argumentOutOfRange } from '../portable/invalid-argument.js';
import { Comparison } from './comparison.js';
import { entryOf } from './durable-format.js';
import { DurableState } from './durable-state.js';
import { durably, type ReplicationOptions, type StateSynchroniser } from './durably.js';
import { Election, included, type Candidate } from './election.js';
import { encoded } from './entry-messages.js';
import { EpochTracker } from './epoch-tracker.js';
import { MergedHandOver } from './merged-hand-over.js';
import { Ring, SNAPSHOT_LIMIT, Side, SideState, sameSide } from './sides.js';
import { agreedCodec, storedWire, type StateCodec } from './state-codec.js';
import { syncDelivery } from './sync-delivery.js';

/** The callbacks through which `replicate` reads and replaces an engine's state as a single value. */
export interface ReplicatedState<T> {
  /** Returns the current state. */
  snapshot(): T;
  /** Replaces the current state. */
  restore(state: T): void;
  /**
   * Merges the states of two sides of a partition. If this method is omitted, all members adopt the state of one side.
   *
   * All members merge the sides in the order in which the sides were announced, so they reach the same result if
   * `merge` is a pure function. Because the sides share a common past and partitions can heal in any order, `merge`
   * should be idempotent (`merge(a, a) = a`), associative and commutative. A set union, a maximum and the later of two
   * writes have these properties, but a sum does not.
   */
  merge?(one: T, other: T): T;
}

/** The message ids of {@link replicate} within the engine's service. */
const ANNOUNCE = 0xfffe;
export const PIECE = 0xffff;
/** The maximum snapshot bytes in one message. */
const PIECE_SIZE = 32 * 1024;

/** A member's announcement of its state. Like each message it names its ring, so those of an aborted round are ignored. */
const Announcement = struct({ ring: Ring, side: Side, quorateIn: safeU64, time: f64 });
type Announcement = Infer<typeof Announcement>;
export const Piece = struct({ ring: Ring, total: u32, offset: u32, data: rest });
export type Piece = Infer<typeof Piece>;

/**
 * Returns a synchroniser that makes an engine's state equal on all members after a ring change. The state must change
 * only in delivery handlers.
 *
 * After a partition, all nodes adopt the whole state of one side, which is chosen by these rules:
 * - The side that was writable most recently wins.
 * - If several sides qualify, the winner is the side with the most nodes that have
 *   stayed together since they last agreed on a state.
 * - In a tie, the side with the lowest node id wins.
 * - Nodes that have received no message since they started adopt the state of any other side.
 *
 * The engine's `Cluster.quorate` is true only on a ring that knows that it holds the latest state. See
 * docs/concepts/guarantees.md. In a nodelist of several nodes, a state without `merge` needs a quorum provider.
 *
 * The changes that the other sides made are lost. If your engine must not lose changes, make none while the cluster is
 * not quorate, or use a state that can be merged. See {@link ReplicatedState.merge} and {@link LastWriter}.
 *
 * The engine must not multicast during synchronisation, and must use no message ids of 0xfff0 or higher. A snapshot is
 * limited to 64 MiB. During a merge, a node holds the snapshots of all sides in memory.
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
  options: ReplicationOptions = {},
): StateSynchroniser {
  const replication = new SnapshotTransfer(codec, state, options);
  return options.durable ? durably(replication, replication.makeDurable()) : replication;
}

/** The first node to announce a side sends its snapshot during the synchronisation, if that state may be needed. */
class SnapshotTransfer<T> implements Synchroniser {
  readonly deliveries: readonly SyncDelivery[];
  private readonly epochs: EpochTracker;
  private readonly comparison: Comparison<T>;
  private readonly handOver: MergedHandOver;
  private cluster!: Cluster;
  private election!: Election<Candidate>;
  private own!: Side;
  private quorateIn = 0;
  /**
   * The {@link quorateIn} of the state that this node adopted last, which may have had quorum where this node had none.
   */
  private inherited = 0;
  /** The sides, in the order of their announcements. */
  private sides: SideState[] = [];
  /** The snapshot that this node sends, and the number of bytes sent so far. */
  private outgoing: Uint8Array | undefined;
  private sent = 0;
  private durable: DurableState<Uint8Array> | undefined;

  constructor(
    private readonly codecs: StateCodec<T>,
    private readonly state: ReplicatedState<T>,
    options: ReplicationOptions,
  ) {
    this.epochs = new EpochTracker(
      {
        changed: () => this.election.changed,
        loading: () => [],
        copy: () => [this.encoded()],
        load: (copy, wire) => this.load(copy, wire),
      },
      options,
    );
    const codec = () => agreedCodec(codecs, this.cluster);
    this.comparison = new Comparison(
      { codec, complete: () => true, parts: () => [state.snapshot()], whole: true },
      options.compare,
    );
    this.handOver = new MergedHandOver(
      () => this.election.changed && options.ephemeral !== true && this.durable?.hasEverything !== true,
    );
    this.deliveries = [
      this.epochs.delivery,
      this.handOver.delivery,
      syncDelivery(ANNOUNCE, Announcement, (message, from) => this.announced(message, from)),
      syncDelivery(PIECE, Piece, (message, from) => this.piece(message, from)),
      ...this.comparison.deliveries,
    ];
  }

  /** Makes the state durable. Each commit stores a snapshot, encoded at once because it may share objects with the state. */
  makeDurable(): DurableState<Uint8Array> {
    const { codecs, state } = this;
    const wire = () => storedWire(codecs, this.cluster);
    return (this.durable = new DurableState<Uint8Array>(this.epochs, {
      codec: () => rest,
      wire,
      keyed: () =>
        this.election.changed ? [['', encoded(agreedCodec(codecs, { wire: wire() }), state.snapshot())]] : [],
      add: (entry, stored) => void this.load([entry], stored),
      complete: () => true,
      merged: state.merge !== undefined,
    }));
  }

  connect(cluster: Cluster): void {
    this.cluster = cluster;
    this.comparison.connect(cluster);
    this.election = new Election(cluster.nodeId, this.epochs);
    this.epochs.connect(cluster, this.state.merge === undefined);
    this.handOver.connect(cluster, this.state.merge !== undefined);
  }

  delivered(): void {
    this.comparison.changed = this.election.changed = true;
    this.epochs.delivered();
  }

  housekeeping(): void {
    this.epochs.housekeeping();
  }

  init(view: SyncView): void {
    this.comparison.suspend();
    this.reset();
    this.election.begin(view);
    this.own = this.election.side;
    this.quorateIn = Math.max(this.inherited, this.epochs.quorateIn);
    this.epochs.init(view);
    this.handOver.init();
  }

  process(): 'done' | 'again' {
    const { cluster, election } = this;
    const { view } = election;
    if (!this.epochs.announce()) return 'again';
    if (view === undefined || !election.isNeeded) return 'done';
    const heard = election.announce(() => {
      const { own: side, quorateIn } = this;
      const time = cluster.agreement?.time ?? 0;
      return cluster.multicast(ANNOUNCE, Announcement, { ring: view.ring, side, quorateIn, time });
    });
    if (!heard) return 'again';
    // A later announcement may let a durable state of any rank win.
    const wanted = this.durable ? this.sides : election.contenders.flatMap((each) => this.needed(each));
    return wanted.some(({ source }) => source === cluster.nodeId) ? this.send(view) : 'done';
  }

  activate(): void {
    const { election, epochs } = this;
    const { view } = election;
    if (view === undefined) return;
    const outcome = election.decide();
    const needed = this.needed(outcome.winner);
    this.reset();
    const [first, ...others] = needed;
    const kept = first === undefined || needed.some(({ side }) => this.isOwn(side));
    if (!epochs.admit(outcome, kept)) return;
    this.comparison.resume(view.ring);
    // A merged state takes the earliest agreed time, so that nothing expires too early.
    this.cluster.agreement?.reached(kept, Math.min(...needed.map(({ time }) => time)));
    if (first !== undefined && (others.length > 0 || !kept)) {
      const { codec } = this;
      let state = first.state(codec);
      // There are several sides only if the states can be merged.
      for (const other of others) state = this.state.merge!(state, other.state(codec));
      election.changed = first.side.size > 0;
      this.inherited = Math.max(...needed.map(({ quorateIn }) => quorateIn));
      this.state.restore(state);
      this.durable?.replace();
    }
    // This comes last, because a node that failed to restore the state must not claim its version.
    election.adopt(included(view, outcome));
    epochs.activate(outcome);
  }

  abort(): void {
    this.epochs.abort();
    this.reset();
  }

  /** The sides whose state is needed: that of the winner, or with `merge` all that have changed. */
  private needed(winner: Candidate | undefined): readonly SideState[] {
    const { sides, state } = this;
    const changed = state.merge === undefined ? [] : sides.filter(({ side }) => side.size > 0);
    return changed.length > 0 ? changed : sides.filter(({ side }) => winner && sameSide(side, winner.side));
  }

  private load([snapshot]: readonly Uint8Array[], wire: number): void {
    if (snapshot === undefined) return;
    this.state.restore(entryOf(agreedCodec(this.codecs, { wire }), snapshot.slice()));
    this.election.loaded();
  }

  private get codec(): Codec<T> {
    return agreedCodec(this.codecs, this.cluster);
  }

  private isOwn(side: Side): boolean {
    return sameSide(side, this.own);
  }

  private announced({ ring, side, quorateIn, time }: Announcement, from: NodeId): void {
    if (!this.election.isAbout(ring)) return;
    const first = this.sides.find((known) => sameSide(known.side, side));
    if (first === undefined) this.sides.push(new SideState(side, from, quorateIn, time));
    this.election.candidates.push({
      node: from,
      side,
      quorateIn: first?.quorateIn ?? quorateIn,
      time,
      behind: 0,
    });
  }

  private piece({ ring, total, offset, data }: Piece, from: NodeId): void {
    if (!this.election.isAbout(ring)) return;
    const sender = this.sides.find(({ source }) => source === from);
    // If only this side's own state is needed, this node has it already.
    if (sender === undefined || (this.state.merge === undefined && this.isOwn(sender.side))) return;
    sender.take(total, offset, data);
  }

  /** Sends as much of the snapshot as the send queue accepts. */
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
    if (bytes.length > SNAPSHOT_LIMIT) throw argumentOutOfRange(`a snapshot of ${bytes.length} bytes`);
    this.codec.encode(value, new DataView(bytes.buffer), 0);
    return bytes;
  }

  private reset(): void {
    this.election.end();
    this.sides = [];
    this.outgoing = undefined;
    this.sent = 0;
  }
}
