import { FailureTimeout, tokenLossTimeout } from './failure-timeout.js';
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
import { DiskWait } from './disk-wait.js';
import { Disturbances } from './disturbances.js';
import { OneWayLinkDetector } from './one-way-links.js';
import { JoinPace } from './join-pace.js';
import { LateToken } from './late-token.js';
import { Lease } from './lease.js';
import type { NodeSet } from './node-set.js';
import { Progress } from './progress.js';
import { RingSequences } from './ring-sequences.js';
import { ExclusionPolicy } from './exclusion-policy.js';
import { ExcludedNodes } from './excluded-nodes.js';
import { TokenResend } from './token-resend.js';
import { RouteFinder } from './token-route.js';
import { Withdrawal } from './withdrawal.js';

/** The changes of state. The ring sets them once, so that the files of the states need not import one another. */
export interface Transitions {
  gather(reason: GatherReason): void;
  commit(token: CommitToken): void;
  recovery(token: CommitToken): void;
  operational(recovery: Recovery): void;
  /** Runs a step that had to wait, as if it were a call from outside. */
  resume(step: () => void): void;
}

/** Which nodes this node has heard of, and which of them form the ring. The names in brackets are totemsrp's. */
export class MembershipState {
  /** Nodes heard of in the current round (my_proc_list). Joins and foreign packets add nodes; a new ring leaves its members. */
  proc: NodeSet = [];
  /** Those of {@link proc} that this node has declared failed (my_failed_list). A new ring empties it. */
  failed: NodeSet = [];
  /** Members of the ring installed last (my_memb_list); empty before the first ring. */
  members: NodeSet = [];
  /** Members that the last commit token named (my_new_memb_list). They become {@link members} when their ring is installed. */
  newMembers: NodeSet;
  /** The same members in the order of the commit token, in which all tokens of the ring travel. */
  way: readonly NodeId[];
  /**
   * Nodes whose lists {@link proc} and {@link failed} equal this node's, with the ring sequences of their joins. Joins add nodes;
   * each round begins with this node alone.
   */
  readonly consensus = new Map<NodeId, number>();
  /** Messages do not reach this node, so it has declared itself failed (failed_to_recv). Reset when it forms a ring alone. */
  failedToReceive = false;

  constructor(me: NodeId) {
    this.newMembers = this.way = [me];
  }
}

/** Which joins have an effect. */
export class JoinState {
  /** This node has sent a join and has not counted it yet. The end of each call from outside does so. */
  ownDue = false;
  /** Joins have no effect before this time, in milliseconds of the clock. The pause detector sets it. */
  ignoredUntil = -Infinity;
  /** When this process last noticed that it had been paused, and when the present round began, in milliseconds of the clock. */
  pausedAt = -Infinity;
  roundBegan = 0;
  /** When the log last named a node that uses the id of another, in milliseconds of the clock. */
  impostorLoggedAt = -Infinity;
}

/** The messages of one ring, and how far this node has got with them. All numbers are sequence numbers of messages. */
export class MessageOrder {
  /** The packets from the first one that some member may still lack. */
  readonly queue: SortQueue;
  /** This node has every message up to here (my_aru, "all received up to"). It rises when a gap closes. */
  aru: number;
  /** The highest number that this node knows to be taken (my_high_seq_received). Messages and tokens raise it. */
  highSeqReceived: number;
  /** Messages up to here are delivered, or were passed over when their ring ended (my_high_delivered). */
  highDelivered: number;

  /** @param startSeq the number before the first message */
  constructor(startSeq: number) {
    this.queue = new SortQueue(startSeq);
    this.aru = this.highSeqReceived = this.highDelivered = startSeq;
  }
}

/** The token, as this node remembers it from one visit to the next. */
export class TokenState {
  /** Tokens have no effect (orf_token_discard): from the beginning of a membership round until recovery. */
  discarded = true;
  /** The number of the last token taken (my_token_seq). A token that is not higher has come twice. */
  tokenSeq = 0xffffffff;
  /** The last messages that got their numbers at this visit, as long as they have not left. */
  unsent = 0;
  /** The highest message number of the ring at the last visit (my_last_seq). */
  lastSeq = 0;
  /** The aru of the token at the last visit (my_last_aru). */
  lastAru = 0;
  /** All visits of tokens so far, one more than there were. It may wrap around. */
  visits = 1;
  /** Visits in a row at which no message was new (my_seq_unchanged). */
  seqUnchanged = 0;
  /** The time of the last visit with a new message, and the milliseconds from the one before it. */
  messageAt = -Infinity;
  messageGap = Infinity;
  /** Visits in a row at which the aru of the token stalled while a member lacked messages (my_aru_count). */
  aruCount = 0;
  /** The ring is idle, so its representative holds the token (my_token_held). Each visit decides anew. */
  held = false;
  /** This node has asked for the held token since its last visit. */
  wanted = false;
  /** This node sent nothing at the last visit, so the members before it may since have found the ring idle. */
  quiet = false;
  /** The layer above has asked for the token since the last visit began. */
  requested = false;
  /** The representative has marked the token as idle, and no member has asked for it since. */
  offered = false;
  /** A hold cancel still has an effect. Each visit sets it and the first hold cancel resets it, so a flood does nothing. */
  holdCancelDue = false;
  /** The token sent last (ORF or commit), for retransmission, and the member that it went to. */
  readonly sent = new PacketRef();
  sentTo: NodeId = 0;
  /** How often this node has sent a token again because the next one did not come within `token_retransmit`. */
  resent = 0;
  /** When the token came last, in milliseconds of the clock; -1 before the first one. */
  lastAt = -1;
  /** The smoothed time between two visits, in milliseconds. */
  meanRotation = 0;

  /** A new ring has a new token. */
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
 * The members of a new ring give each other the messages that some of them lack of their old rings. This exists in the
 * recovery state only. Meanwhile {@link RingContext.order} is the new ring's, whose messages carry the old ones.
 */
export class Recovery {
  /** Old messages that this node still has to send, each wrapped into a message of the new ring. */
  readonly unsent = new PacketQueue(SORT_QUEUE_SIZE);
  /** So many at the end of {@link unsent} are from other survivors, which send them too. */
  redundant = 0;
  /** 1 for each message of {@link old} that has come on the new ring, by its number modulo the size. No member needs to retransmit it. */
  readonly recovered = new Uint8Array(SORT_QUEUE_SIZE);
  /** The representative has sent the first token of the new ring (originated_orf_token). */
  tokenOriginated = false;
  /** This node has set the token's flag "a member still has old messages to send" (my_set_retrans_flg). */
  setRetransFlag = false;
  /** Visits in a row at which that flag was not set (my_retrans_flg_count). */
  retransFlagCount = 0;
  /** The number of the last message that recovery sent (my_install_seq). Every member needs all up to here. */
  installSeq: number;
  /** Visits in a row at which every member had them (my_rotation_counter). */
  rotationCounter = 0;

  /**
   * @param old the messages of the old ring. They stay as they were when it ended, and count again if recovery fails.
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

/** Objects to decode into, made once so that the hot path allocates nothing. Each holds until the next packet. */
export class Scratch {
  readonly token = new OrfToken();
  readonly mcast = new McastHeader();
  /** The header of an old message that a message of recovery carries. */
  readonly inner = new McastHeader();
  /** The header of the message that this node sends; its `thisSeqno` keeps counting. */
  readonly outgoing = new McastHeader();
  readonly mergeDetect = new MergeDetect();
  readonly holdCancel = new HoldCancel();
  readonly packet = new PacketRef();
}

/** Everything that a ring remembers, by subject. */
export class RingContext {
  readonly me: NodeId;
  /** The message and token numbers of every ring begin behind this one (SEQNO_START_MSG, SEQNO_START_TOKEN). */
  readonly startSeq: number;
  state: RingState = 'operational';
  /** This node has left, or has failed: it neither sends nor delivers anything any more. */
  left = false;
  /** The ring that this node agreed to last, whether or not it has been installed since; at first one of its own. */
  ring: RingId;
  /** The sequence of the ring with which this node started: higher than those of all rings before. */
  readonly firstSequence: number;
  /** The ring installed last, however many attempts have failed since. */
  oldRing: RingId;
  /** Two messages have claimed one place in the order. Set until the next membership round, which this begins. */
  contradicted = false;
  /** The ring is operational and synchronised, and all members know direct acknowledgements and the early hold. */
  extended = false;

  readonly membership: MembershipState;
  readonly joins = new JoinState();
  readonly sequences: RingSequences;
  readonly disturbances = new Disturbances();
  readonly oneWayLinks = new OneWayLinkDetector();
  readonly excluded = new ExcludedNodes();
  readonly exclusions = new ExclusionPolicy();
  readonly routes = new RouteFinder();
  /** The sender of the packet that is being delivered wants safe delivery. */
  deliversSafe = false;
  /** When this node agreed to {@link ring}, milliseconds of the clock. */
  committedAt = -Infinity;
  /** Of {@link ring} in recovery, else of {@link oldRing}. */
  order = new MessageOrder(0);
  readonly token = new TokenState();
  flow = new FlowState();
  /** Defined in the recovery state only. */
  recovery: Recovery | undefined;

  readonly timers: Readonly<Record<RingTimer, Timer>>;
  readonly lateToken: LateToken;
  readonly lease: Lease;
  readonly failureTimeout: FailureTimeout;
  readonly resend = new TokenResend(this);
  readonly acks = new DirectAcks(this);
  readonly joinPace = new JoinPace(this);
  readonly progress = new Progress(this);
  readonly withdrawal: Withdrawal;
  readonly disk: DiskWait;
  readonly counters = new RingCounters();
  /** Where the packets of the ring itself are built. */
  readonly arena: PacketArena;
  readonly scratch = new Scratch();

  constructor(
    /** Those in force, which {@link failureTimeout} derives from the configured ones. */
    public settings: TotemSettings,
    readonly ports: TotemPorts,
    readonly upcalls: TotemUpcalls,
    readonly groups: GroupLayer,
    readonly transitions: Transitions,
    pool: SlabPool,
    expire: Record<RingTimer, () => void>,
  ) {
    this.me = settings.nodeId;
    this.membership = new MembershipState(this.me);
    this.startSeq = ports.startSeq ?? 0;
    // +1: a ring id used before a restart is never used again (totemsrp_memb_ring_id_create_or_load).
    this.sequences = new RingSequences(ports.ringIds.load() + 1);
    this.firstSequence = this.sequences.highest;
    this.ring = { representative: this.me, sequence: this.firstSequence };
    this.oldRing = this.ring;
    this.arena = new PacketArena(pool);
    const { timers } = ports;
    this.timers = {
      tokenLoss: timers.timer(expire.tokenLoss),
      tokenRetransmit: timers.timer(expire.tokenRetransmit),
      hold: timers.timer(expire.hold),
      merge: timers.timer(expire.merge),
      join: timers.timer(expire.join),
      joinDelay: timers.timer(expire.joinDelay),
      consensus: timers.timer(expire.consensus),
    };
    this.failureTimeout = new FailureTimeout(this, settings);
    this.lateToken = new LateToken(this);
    this.lease = new Lease(this);
    this.withdrawal = new Withdrawal(this);
    this.disk = new DiskWait(this);
  }

  /** Ends the ring for good. */
  fail(error: Error): void {
    this.left = true;
    this.upcalls.fatal(error);
  }

  get isRepresentative(): boolean {
    return this.ring.representative === this.me;
  }

  get tokenLossTimeout(): number {
    return tokenLossTimeout(this.settings);
  }

  /** Makes the packet in the arena the token (ORF or commit) that goes to `target`, at once or later and again. */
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
    if (checkHeader(sent.slab.view, sent.offset, sent.length) === PacketType.orfToken)
      this.counters.orf_token_tx++;
    this.ports.transport.unicast(sentTo, sent.slab, sent.offset, sent.length);
  }

  /** Sends the packet in the arena to all nodes. */
  broadcast(length: number): void {
    this.transmit(this.arena.slab, this.arena.offset, length);
  }

  /** Sends a packet to all nodes, unless this one stays away from them. */
  transmit(slab: Slab, offset: number, length: number): void {
    if (!this.withdrawal.active) this.ports.transport.broadcast(slab, offset, length);
  }

  enter(state: RingState, reason: string, code?: GatherReason): void {
    if (state === 'gather' && this.state !== 'gather') this.progress.ringEnded();
    if (state === 'recovery') this.progress.beginRing();
    this.state = state;
    this.extended = false;
    this.upcalls.stateChanged(state, reason, code);
  }
}
