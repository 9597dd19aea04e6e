import type {
  Clock,
  FailureTimeouts,
  GatherRequest,
  Logger,
  NodeId,
  PacketBatch,
  Random,
  RingId,
  RingStall,
  Timers,
  TokenTrail,
  Transport,
} from '@coterie/contract';
import type { Deliver, RingState } from './evs.js';
import type { TotemSettings } from './settings.js';
import type { PacketType } from './wire/header.js';

/** Keeps the ring sequence across restarts (`ringid_<nodeid>`). */
export interface RingIdStore {
  /** The highest sequence that a ring of this node has had; 0 if it has had none. */
  load(): number;
  /**
   * Calls `done` when the disk holds a sequence that is at least as high, or with the error if the disk cannot store one. If
   * there is nothing to wait for, it calls `done` before it returns.
   */
  reserve(sequence: number, done: (error?: Error) => void): void;
  /** Would {@link reserve} call `done` at once? If not, this starts to write, so that it soon will. */
  prepare(sequence: number): boolean;
}

/** The timers of the protocol. */
export type RingTimer =
  | 'tokenLoss'
  | 'tokenRetransmit'
  | 'hold'
  | 'merge'
  | 'join'
  | 'joinDelay'
  | 'consensus';

/** Sees every packet on its way through the ring. Simulations check the order of these calls. */
export interface PacketObserver {
  /** A packet has come whose header has this type. The rest of it has not been checked yet. */
  received?(state: RingState, type: PacketType): void;
  /** A timer has run out. */
  expired?(state: RingState, timer: RingTimer): void;
  /** This node has given the packet its place in the order. Not called for messages that recovery retransmits. */
  originated(ring: RingId, seq: number, view: DataView, offset: number, length: number): void;
  /** The ring is about to deliver the packet, header included. `ring` is the ring that ordered it. */
  delivered(ring: RingId, seq: number, from: NodeId, view: DataView, offset: number, length: number): void;
  /** This node knows that every member of the ring has all packets up to this one. */
  stable?(ring: RingId, seq: number): void;
}

export interface TotemPorts {
  readonly transport: Pick<Transport, 'broadcast' | 'unicast' | 'flush' | 'drain'> &
    Partial<Pick<Transport, 'links' | 'prepareGoodbye'>>;
  readonly ringIds: RingIdStore;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly log: Logger;
  readonly observer?: PacketObserver | undefined;
  /**
   * For simulations: the number behind which the numbers of every ring begin, so that they soon wrap around. It is the same
   * on all nodes; 0 unless told.
   */
  readonly startSeq?: number | undefined;
}

/** A connection between two nodes that is broken in this direction. */
export interface BrokenConnection {
  readonly from: NodeId;
  /** A member of the ring. */
  readonly to: NodeId;
}

/** What keeps a ring from moving. */
export interface Obstacle {
  readonly cause: Exclude<RingStall['cause'], 'synchronisation'>;
  /** The nodes that the ring waits for; none if that is not known yet. */
  readonly nodes: readonly NodeId[];
  /** This node is one of them, and the others have a majority. */
  readonly self: boolean;
}

/** The Totem single-ring protocol with its process-group layer. It does no input and output itself: all of that goes through the ports. */
export interface Totem {
  /** Begins the first membership round. */
  start(): void;
  /** Takes the packets that have come, and sends the answers in one batch. */
  receive(batch: PacketBatch): void;
  /**
   * Delivers the messages of this process group to a handler. A group has one handler at most, which joins before `start`.
   * `complete`: where {@link synchronised} says so, a message that a change of the ring has cut is sent again.
   */
  join(group: string, deliver: Deliver, complete?: boolean): void;
  /**
   * Queues a copy of a message for a group: header, then tail. False if the queue is full (backpressure); then nothing is queued.
   * Between a regular configuration and {@link contributed} the message goes to the transitional queue. Until
   * {@link synchronised} the ring sends only that queue.
   * @param safe marks the message for its receivers: see {@link deliversSafe}. The ring itself delivers all messages alike.
   */
  multicast(group: string, header: Uint8Array, tail?: Uint8Array, safe?: boolean): boolean;
  /** Ends a hold of the token, as a queued message does. */
  requestToken(): void;
  /** While a message is delivered: its sender wants safe delivery. */
  readonly deliversSafe: boolean;
  /** While a message is delivered: its number on the ring. The upcall `stable` tells when every member has it. */
  readonly delivered: number;
  /** Does the queue that {@link multicast} would use now have room for a message of this size? */
  room(bytes: number): boolean;
  /**
   * This node has queued its last barrier. Later messages wait for the end of synchronisation. Otherwise it could cut one of
   * them in two: receivers assemble the messages before and after it apart, and corosync nodes would then ignore the first
   * message of the next synchronisation.
   */
  contributed(): void;
  /**
   * The layer above has finished synchronising the last regular configuration (totempg_trans_ack).
   * @param again members that have joined cannot read a message whose beginning they have missed. True, on all members or on
   *   none: in `complete` groups nobody gets such a message, and its sender sends it again, ahead of its later ones.
   * @param extended true: all members know direct acknowledgements and the early hold of the token
   */
  synchronised(again?: boolean, extended?: boolean): void;
  /** While a message is delivered: tells its sender so, who then need not wait for the token to know that it is stable. */
  acknowledge(sender: NodeId): void;
  /** Causes the upcall `stored` on the other members, unless the packet is lost. False: the ring is not `extended`. */
  reportStored(service: number, position: number): boolean;
  /** Says goodbye with one LEAVE. The ring sends and delivers nothing afterwards. */
  leave(): void;
  /** Begins a membership round. */
  gather(reason: GatherRequest): void;
  /** Takes new settings from a reload. Each has its effect when it is used next. */
  reconfigure(settings: TotemSettings): void;
  /** Those in force. */
  readonly failureTimeouts: FailureTimeouts;
  readonly state: RingState;
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  /** The nodes heard of in the current membership round (my_proc_list). */
  readonly reachable: readonly NodeId[];
  /** The counters under corosync's names (`stats.srp.*`, `stats.pg.*`), and `rx_dropped.<reason>`. */
  counters(): ReadonlyMap<string, number>;
  /** Grows while the ring works: all members get more messages, or the token passes and none is missing. */
  readonly progress: number;
  /** What the ring waits for, to be asked while {@link progress} stalls. */
  obstacle(): Obstacle | undefined;
  /**
   * Forms a ring alone and stays away from the other nodes. Returns for how many milliseconds; 0 if this node stays, because
   * the others would have no majority.
   */
  withdraw(): number;
  /** For the history. */
  tokenTrail(): TokenTrail;
  /**
   * Broken connections that this node has noticed: those to it from members that it hears only through others, and those between a
   * member and a node which that member has declared failed, although it is heard here. Such a node is not in the ring.
   */
  brokenConnections(): readonly BrokenConnection[];
  /** The nodes that cannot join a new ring because their disks do not store its id. This node may be one of them. */
  hungDisks(): readonly NodeId[];
  /** The state of the ring, for the state dump of the daemon. */
  dump(): Record<string, unknown>;
}
