import type { GatherReason, NodeId, RingId, Slab, SlabPool, Timer } from '@coterie/contract';
import type { RingState, TotemUpcalls } from '../evs.js';
import type { GroupLayer } from '../packets/group-layer.js';
import { PacketArena } from '../packets/packet-arena.js';
import { PacketQueue, PacketRef } from '../packets/packet-queue.js';
import { SORT_QUEUE_SIZE, SortQueue } from '../packets/sort-queue.js';
import type { TotemSettings } from '../settings.js';
import type { RingTimer, TotemPorts } from '../totem.js';
import type { CommitToken } from '../wire/commit-token.js';
import { checkHeader, PacketType } from '../wire/header.js';
import { HoldCancel } from '../wire/hold-cancel.js';
import { McastHeader } from '../wire/mcast.js';
import { MergeDetect } from '../wire/merge-detect.js';
import { OrfToken } from '../wire/orf-token.js';
import { seqAdd } from '../wire/sequence.js';
import { Congestion } from './congestion.js';
import { RingCounters } from './counters.js';
import { DirectAcks } from './direct-acks.js';
import { Connectivity } from './failure/connectivity.js';
import type { Absence, FailureReason } from './failure/context.js';
import { DiskWait } from './failure/disk-wait.js';
import { Disturbances } from './failure/disturbances.js';
import { ExcludedNodes } from './failure/excluded-nodes.js';
import { FailureTimeout } from './failure/failure-timeout.js';
import { Keepalive } from './failure/keepalive.js';
import { Lease } from './failure/lease.js';
import { MissedJoins } from './failure/missed-joins.js';
import { Peers } from './failure/peers.js';
import { Quarantine } from './failure/quarantine.js';
import { Withdrawal } from './failure/withdrawal.js';
import { JoinPace } from './join-pace.js';
import { LateToken } from './late-token.js';
import { LossRepair } from './loss-repair.js';
import { union, without, type NodeSet } from './node-set.js';
import { OneWayLinkDetector } from './one-way-links.js';
import { Progress } from './progress.js';
import { RingSequences } from './ring-sequences.js';
import { TokenResend } from './token-resend.js';
import { RouteFinder } from './token-route.js';

/** The state transitions. The ring injects them, so that the modules of the states need not import each other. */
export interface Transitions {
  gather(reason: GatherReason): void;
  commit(token: CommitToken): void;
  recovery(token: CommitToken): void;
  operational(recovery: Recovery): void;
  /** Runs a deferred step as if it were an external call. */
  resume(step: () => void): void;
}

/** The sets of the membership protocol. The names in parentheses are those of totemsrp. */
export class MembershipState {
  /**
   * The nodes known in the current round (my_proc_list). Joins and foreign packets add nodes, and a new ring resets it
   * to its members.
   */
  proc: NodeSet = [];
  /** Those of {@link proc} that this node has declared failed (my_failed_list). A new ring empties it. */
  failed: NodeSet = [];
  /** The reason for each node of {@link failed}, which the state dump shows. */
  readonly failedFor = new Map<NodeId, FailureReason>();
  /** Members of the ring installed last (my_memb_list); empty before the first ring. */
  members: NodeSet = [];
  /**
   * Members that the last commit token named (my_new_memb_list). They become {@link members} when their ring is
   * installed.
   */
  newMembers: NodeSet;
  /** The same members in the order of the commit token, which is the route of all tokens of the ring. */
  route: readonly NodeId[];
  /**
   * Nodes whose lists {@link proc} and {@link failed} equal this node's, with the ring sequences of their joins. Joins
   * add nodes; each round begins with this node alone.
   */
  readonly consensus = new Map<NodeId, number>();
  /**
   * Whether this node has declared itself failed, because it does not receive messages (failed_to_recv). A singleton
   * ring resets it.
   */
  failedToReceive = false;

  constructor(me: NodeId) {
    this.newMembers = this.route = [me];
  }

  /** Declares nodes failed for the rest of this round. Nothing else extends {@link failed}. */
  declareFailed(nodes: NodeSet, reason: FailureReason): void {
    for (const id of without(nodes, this.failed)) this.failedFor.set(id, reason);
    this.failed = union(this.failed, nodes);
  }

  /** Resets the lists to these nodes, none of which has failed. */
  reset(proc: NodeSet): void {
    this.proc = proc;
    this.failed = [];
    this.failedFor.clear();
  }
}

/** The state that decides which joins are processed. */
export class JoinState {
  /** Whether this node has sent a join that it has yet to process itself, at the end of the external call. */
  ownDue = false;
  /** Joins are ignored before this time. The pause detector sets it. */
  ignoredUntil = -Infinity;
  /** When this process last detected a pause, and when the current round began. */
  pausedAt = -Infinity;
  roundBegan = 0;
  /** Whether the consensus timer expires early, and only for the nodes that this one has not heard at all. */
  awaitsUnheard = false;
  /** Since when two nodes are known to have declared each other failed, or undefined without such a conflict. */
  conflictSince: number | undefined;
  /** When a node that uses another's id was last logged. */
  impostorLoggedAt = -Infinity;
}

/** The messages of one ring, and this node's progress in them. All numbers are message sequence numbers. */
export class MessageOrder {
  /** The packets from the first one that some member may still lack. */
  readonly queue: SortQueue;
  /** This node has every message up to here (my_aru, "all received up to"). It rises when a gap closes. */
  aru: number;
  /** The highest sequence number known to be assigned (my_high_seq_received). Messages and tokens raise it. */
  highSeqReceived: number;
  /** Messages up to here have been delivered, or were skipped when their ring ended (my_high_delivered). */
  highDelivered: number;

  /** @param startSeq the number before the first message */
  constructor(startSeq: number) {
    this.queue = new SortQueue(startSeq);
    this.aru = this.highSeqReceived = this.highDelivered = startSeq;
  }
}

/** The token, as this node remembers it from one visit to the next. */
export class TokenState {
  /**
   * Whether tokens are discarded (orf_token_discard), as they are from the start of a membership round until recovery.
   */
  discarded = true;
  /** The sequence number of the last accepted token (my_token_seq). A token that is not higher is a duplicate. */
  tokenSeq = 0xffffffff;
  /** The number of messages that were sequenced at this visit, but not transmitted yet. */
  unsent = 0;
  /** The highest message number of the ring at the last visit (my_last_seq). */
  lastSeq = 0;
  /** The aru of the token at the last visit (my_last_aru). */
  lastAru = 0;
  /** The number of token visits so far, plus one. It may wrap around. */
  visits = 1;
  /** Consecutive visits without a new message (my_seq_unchanged). */
  seqUnchanged = 0;
  /** The time of the last visit with a new message, and the milliseconds from the one before it. */
  messageAt = -Infinity;
  messageGap = Infinity;
  /** Consecutive visits at which the token's aru stalled while a member lacked messages (my_aru_count). */
  aruCount = 0;
  /** Whether the representative holds the token because the ring is idle (my_token_held). Each visit updates it. */
  held = false;
  /** Whether this node has asked for the held token since its last visit. */
  wanted = false;
  /** Whether this node sent nothing at the last visit, so that its predecessors may since have found the ring idle. */
  quiet = false;
  /** Whether the layer above has requested the token since the last visit began. */
  requested = false;
  /** Whether the representative has marked the token as idle, and no member has asked for it since. */
  offered = false;
  /**
   * Whether a hold cancel is still accepted. Each visit sets it and the first hold cancel resets it, so a flood has no
   * effect.
   */
  holdCancelDue = false;
  /** The token sent last (ORF or commit), for retransmission, and the member that it went to. */
  readonly sent = new PacketRef();
  sentTo: NodeId = 0;
  /** How often this node has retransmitted a token, because the next one did not arrive within `token_retransmit`. */
  resent = 0;
  /** When the token last arrived, or -1 before the first one. */
  lastAt = -1;
  /** The smoothed time between two visits, in milliseconds. */
  meanRotation = 0;

  /** Resets the state for the token of a new ring. */
  beginRing(startSeq: number): void {
    this.discarded = false;
    this.tokenSeq = seqAdd(startSeq, -1);
    this.lastSeq = startSeq;
    this.aruCount = 0;
    this.seqUnchanged = 0;
  }
}

/** This node's part of the token's counts for flow control, in packets. A new ring begins with new counts. */
export class FlowState {
  /** Packets that this node sent at its last visit (my_trc). */
  transmitCount = 0;
  /** Packets that waited here at the last visit (my_pbl), and at the current one (my_cbl). */
  previousBacklog = 0;
  currentBacklog = 0;
  readonly congestion = new Congestion();
}

/**
 * The state of recovery, in which the members of a new ring retransmit the messages of their old rings that some of
 * them lack. Meanwhile {@link RingContext.order} belongs to the new ring, whose messages encapsulate the old ones.
 */
export class Recovery {
  /** Old messages that this node still has to send, each encapsulated in a message of the new ring. */
  readonly unsent = new PacketQueue(SORT_QUEUE_SIZE);
  /** The number of messages at the end of {@link unsent} that originate from other survivors, which send them too. */
  redundant = 0;
  /**
   * 1 for each message of {@link old} that has arrived on the new ring and needs no retransmission, indexed by sequence
   * number modulo the size.
   */
  readonly recovered = new Uint8Array(SORT_QUEUE_SIZE);
  /** Whether the representative has sent the first token of the new ring (originated_orf_token). */
  tokenOriginated = false;
  /**
   * Whether this node has set the token's retransmission flag, because it still has old messages to send
   * (my_set_retrans_flg).
   */
  setRetransFlag = false;
  /** Consecutive visits at which that flag was not set (my_retrans_flg_count). */
  retransFlagCount = 0;
  /** The number of the last message that recovery sent (my_install_seq). Every member needs all up to here. */
  installSeq: number;
  /** Consecutive visits at which every member had them (my_rotation_counter). */
  rotationCounter = 0;

  /**
   * @param old the messages of the old ring. They stay as they were when it ended, and are restored if recovery fails.
   * @param survivors the members that come from the same old ring as this node (my_trans_memb_list)
   */
  constructor(
    readonly old: MessageOrder,
    readonly survivors: NodeSet,
    startSeq: number,
  ) {
    this.installSeq = startSeq;
  }
}

/** Reusable objects to decode into, so that the hot path allocates nothing. Each is valid until the next packet. */
export class Scratch {
  readonly token = new OrfToken();
  readonly mcast = new McastHeader();
  /** The header of an old message that is encapsulated in a recovery message. */
  readonly inner = new McastHeader();
  /** The header of the message that this node sends; its `thisSeqno` keeps counting. */
  readonly outgoing = new McastHeader();
  readonly mergeDetect = new MergeDetect();
  readonly holdCancel = new HoldCancel();
  readonly packet = new PacketRef();
}

/** The complete state of a ring, grouped by subject. */
export class RingContext {
  readonly me: NodeId;
  /** The message and token numbers of every ring begin after this one (SEQNO_START_MSG, SEQNO_START_TOKEN). */
  readonly startSeq: number;
  state: RingState = 'operational';
  /** Whether this node has left or failed. It then neither sends nor delivers anything. */
  left = false;
  /** The last ring that this node has committed to, whether or not it was installed. Initially a singleton ring. */
  ring: RingId;
  /** The ring sequence with which this node started. It is higher than those of all its earlier rings. */
  readonly firstSequence: number;
  /** The ring installed last, however many attempts have failed since. */
  oldRing: RingId;
  /**
   * Whether two different messages have had the same sequence number. That starts a membership round, which resets it.
   */
  contradicted = false;
  /**
   * Whether the ring is operational and synchronised, and all members support direct acknowledgements and the early
   * hold.
   */
  extended = false;

  readonly membership: MembershipState;
  readonly joins = new JoinState();
  readonly sequences: RingSequences;
  readonly oneWayLinks = new OneWayLinkDetector();
  readonly routes = new RouteFinder();
  /** Whether the packet that is being delivered requests safe delivery. */
  deliversSafe = false;
  /** When this node committed to {@link ring}. */
  committedAt = -Infinity;
  /** The messages of {@link ring} during recovery, and otherwise those of {@link oldRing}. */
  order = new MessageOrder(0);
  readonly token = new TokenState();
  flow = new FlowState();
  /** Defined in the recovery state only. */
  recovery: Recovery | undefined;

  private readonly otherTimers: Timer[] = [];
  readonly lateToken: LateToken;
  readonly resend = new TokenResend(this);
  readonly repair = new LossRepair(this);
  readonly acks = new DirectAcks(this);
  readonly joinPace = new JoinPace(this);
  readonly progress = new Progress(this);
  readonly counters = new RingCounters();
  /** Where the packets of the ring itself are built. */
  readonly arena: PacketArena;
  readonly scratch = new Scratch();

  readonly peers = new Peers();
  readonly absence: Absence = { withdrawn: false, awaitsDisk: false };
  readonly disturbances = new Disturbances(this);
  readonly excluded = new ExcludedNodes();
  readonly connectivity = new Connectivity(this);
  readonly missedJoins = new MissedJoins(this);
  readonly failureTimeout: FailureTimeout;
  readonly lease: Lease;
  readonly keepalive: Keepalive;
  readonly withdrawal: Withdrawal;
  readonly quarantine: Quarantine;
  readonly disk: DiskWait;

  constructor(
    /** The effective settings, which {@link failureTimeout} derives from the configured ones. */
    public settings: TotemSettings,
    readonly ports: TotemPorts,
    readonly upcalls: TotemUpcalls,
    readonly groups: GroupLayer,
    readonly transitions: Transitions,
    pool: SlabPool,
    readonly timers: Readonly<Record<RingTimer, Timer>>,
  ) {
    this.me = settings.nodeId;
    this.membership = new MembershipState(this.me);
    this.startSeq = ports.startSeq ?? 0;
    // The increment ensures that a ring id from before a restart is never reused
    // (totemsrp_memb_ring_id_create_or_load).
    this.sequences = new RingSequences(ports.ringIds.load() + 1);
    this.firstSequence = this.sequences.highest;
    this.ring = { representative: this.me, sequence: this.firstSequence };
    this.oldRing = this.ring;
    this.arena = new PacketArena(pool);
    this.failureTimeout = new FailureTimeout(this, settings);
    this.lateToken = new LateToken(this);
    this.lease = new Lease(this);
    this.keepalive = new Keepalive(this);
    this.withdrawal = new Withdrawal(this);
    this.quarantine = new Quarantine(this);
    this.disk = new DiskWait(this);
  }

  /** Creates a timer that {@link stopTimers} stops. */
  createTimer(expire: () => void): Timer {
    const timer = this.ports.timers.timer(expire);
    this.otherTimers.push(timer);
    return timer;
  }

  stopTimers(): void {
    for (const timer of [...this.otherTimers, ...Object.values(this.timers)]) timer.stop();
  }

  /** Stops the ring permanently. */
  fail(error: Error): void {
    this.left = true;
    this.upcalls.fatal(error);
  }

  get isRepresentative(): boolean {
    return this.ring.representative === this.me;
  }

  get tokenLossTimeout(): number {
    return this.failureTimeout.tokenLoss;
  }

  /** Stores the packet in the arena as the token (ORF or commit) for transmission and retransmission to `target`. */
  keepToken(target: NodeId, length: number): void {
    const { slab, offset } = this.arena;
    const { sent } = this.token;
    slab.retain();
    sent.slab?.release();
    sent.slab = slab;
    sent.offset = offset;
    sent.length = length;
    this.token.sentTo = target;
  }

  transmitToken(): void {
    const { sent, sentTo } = this.token;
    if (sent.slab === undefined) return;
    // A lost token stalls the ring for two rotations, whereas the next member just drops a duplicate.
    const copies = this.repair.isActive ? 2 : 1;
    if (checkHeader(sent.slab.view, sent.offset, sent.length) === PacketType.orfToken)
      this.counters.orf_token_tx += copies;
    for (let i = 0; i < copies; i++)
      this.ports.transport.unicast(sentTo, sent.slab, sent.offset, sent.length);
  }

  /** Sends the packet in the arena to all nodes. */
  broadcast(length: number): void {
    this.transmit(this.arena.slab, this.arena.offset, length);
  }

  /** Sends a packet to all nodes, unless this node has withdrawn. */
  transmit(slab: Slab, offset: number, length: number): void {
    if (!this.absence.withdrawn) this.ports.transport.broadcast(slab, offset, length);
  }

  enter(state: RingState, reason: string, code?: GatherReason): void {
    if (state === 'gather' && this.state !== 'gather') this.progress.ringEnded();
    if (this.state === 'operational') this.missedJoins.ringEnded();
    if (state === 'recovery') {
      this.progress.beginRing();
      this.repair.beginRing();
    }
    this.state = state;
    this.extended = false;
    this.upcalls.stateChanged(state, reason, code);
  }
}
