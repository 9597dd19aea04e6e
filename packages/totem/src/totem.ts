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
  /** Returns the highest ring sequence that this node has had, or 0. */
  load(): number;
  /**
   * Calls `done` when the disk holds a sequence that is at least as high, or with the error if the disk cannot store
   * one. If there is nothing to wait for, it calls `done` before it returns.
   */
  reserve(sequence: number, done: (error?: Error) => void): void;
  /** Returns whether {@link reserve} would call `done` at once. If not, this starts the write. */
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

/** Observes every packet on its way through the ring. Simulations check the order of these calls. */
export interface PacketObserver {
  /** Called for a packet whose header has this type. The rest of it has not been checked yet. */
  received?(state: RingState, type: PacketType): void;
  /** Called when a timer has expired. */
  expired?(state: RingState, timer: RingTimer): void;
  /**
   * Called when this node has assigned the packet its sequence number, but not for messages that recovery retransmits.
   */
  originated(ring: RingId, seq: number, view: DataView, offset: number, length: number): void;
  /** Called before the ring delivers the packet, which includes its header. `ring` is the ring that ordered it. */
  delivered(ring: RingId, seq: number, from: NodeId, view: DataView, offset: number, length: number): void;
  /** Called when this node knows that every member has all packets up to this one. */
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
   * The number after which the sequence numbers of every ring begin. Simulations use it to make them wrap around soon.
   * It must be the same on all nodes, and the default is 0.
   */
  readonly startSeq?: number | undefined;
}

/** A connection between two nodes that is broken in this direction. */
export interface BrokenConnection {
  readonly from: NodeId;
  /** A member of the ring. */
  readonly to: NodeId;
}

/** The cause of a stalled ring. */
export interface Obstacle {
  readonly cause: Exclude<RingStall['cause'], 'synchronisation'>;
  /** The nodes that the ring waits for; none if that is not known yet. */
  readonly nodes: readonly NodeId[];
  /** Whether this node is one of them, and the others have a majority. */
  readonly self: boolean;
}

/**
 * The Totem single-ring protocol with its process-group layer. It does no input and output itself: all of that goes
 * through the ports.
 */
export interface Totem {
  /** Begins the first membership round. */
  start(): void;
  /** Processes the received packets, and sends the answers in one batch. */
  receive(batch: PacketBatch): void;
  /**
   * Delivers the messages of this process group to a handler. A group has at most one handler, which joins before
   * `start`. With `complete`, a message that a configuration change has cut is dropped by all members, and
   * its sender resends it before its later ones.
   */
  join(group: string, deliver: Deliver, complete?: boolean): void;
  /**
   * Queues a copy of a message for a group: header, then tail. False if the queue is full (backpressure); then nothing
   * is queued. Between a regular configuration and {@link contributed} the message goes to the transitional queue.
   * Until {@link synchronised} the ring sends only that queue.
   * @param safe marks the message for its receivers: see {@link deliversSafe}. The ring itself delivers all messages
   * alike.
   */
  multicast(group: string, header: Uint8Array, tail?: Uint8Array, safe?: boolean): boolean;
  /** Ends a hold of the token, as a queued message does. */
  requestToken(): void;
  /** During a delivery, whether the message requests safe delivery. */
  readonly deliversSafe: boolean;
  /** During a delivery, the message's sequence number. The upcall `stable` reports when every member has it. */
  readonly delivered: number;
  /** Returns whether the queue that {@link multicast} would use now has room for a message of this size. */
  room(bytes: number): boolean;
  /**
   * Call this when this node has queued its last barrier. Later messages wait for the end of synchronisation, which
   * could otherwise fall between the fragments of one. Receivers reassemble the messages before and after it
   * separately, and corosync nodes would then ignore the first message of the next synchronisation.
   */
  contributed(): void;
  /**
   * Call this when the layer above has synchronised the last regular configuration (totempg_trans_ack).
   * @param extended whether all members support direct acknowledgements and the early hold of the token
   */
  synchronised(extended?: boolean): void;
  /**
   * Acknowledges the message that is being delivered, so that its sender need not wait for the token to know that it is
   * stable.
   */
  acknowledge(sender: NodeId): void;
  /**
   * Causes the upcall `stored` on the other members, unless the packet is lost. Returns false if the ring is not
   * `extended`.
   */
  reportStored(service: number, position: number): boolean;
  /** Sends one LEAVE. The ring sends and delivers nothing afterwards. */
  leave(): void;
  /** Begins a membership round. */
  gather(reason: GatherRequest): void;
  /** Leaves a node out of all membership rounds for this long, or until it sends a LEAVE. Call {@link gather} next. */
  refuse(node: NodeId, milliseconds: number): void;
  /** Applies the settings of a reload. Each takes effect when it is next used. */
  reconfigure(settings: TotemSettings): void;
  /** The effective timeouts. */
  readonly failureTimeouts: FailureTimeouts;
  /**
   * The milliseconds for which this node evicts no member, because programs may count on timeouts that have been
   * shortened, or 0. Between a reload and the ring that applies it, this is an estimate.
   */
  readonly formerTimeouts: number;
  /** See `Cluster.lease`. */
  readonly lease: number;
  readonly state: RingState;
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  /** The nodes known in the current membership round (my_proc_list). */
  readonly reachable: readonly NodeId[];
  /** The counters under corosync's names (`stats.srp.*`, `stats.pg.*`), and `rx_dropped.<reason>`. */
  counters(): ReadonlyMap<string, number>;
  /** A counter that grows while all members receive further messages, or the token rotates and none is missing. */
  readonly progress: number;
  /** The milliseconds so far in which the ring has made progress, but far more slowly than it can. */
  readonly slowTime?: number;
  /** The share of the quarantine's pings that is lost, for each other member. Empty while the ring needs no pings. */
  readonly losses?: readonly (readonly [NodeId, number])[];
  /** Returns what the ring is waiting for. Call it while {@link progress} stalls. */
  obstacle(): Obstacle | undefined;
  /**
   * Forms a singleton ring and ignores the other nodes. Returns the duration in milliseconds, or 0 if this node stays
   * because the others would have no majority.
   */
  withdraw(): number;
  /**
   * Stops accusing other nodes, because this one is about to leave. Returns the nodes whose quarantine that ends, or its
   * accusers if it is quarantined itself and needs the ring.
   */
  abstain?(): readonly NodeId[];
  /** Returns the last token visit, for the history. */
  tokenTrail(): TokenTrail;
  /**
   * Returns the broken connections that this node has detected: from members whose messages arrive only through others,
   * and between a member and an excluded node whose packets still arrive here.
   */
  brokenConnections(): readonly BrokenConnection[];
  /** The nodes that cannot join a new ring because their disks do not store its id. This node may be one of them. */
  hungDisks(): readonly NodeId[];
  /** The state of the ring, for the state dump of the daemon. */
  dump(): Record<string, unknown>;
}
