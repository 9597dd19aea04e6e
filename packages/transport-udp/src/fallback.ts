import type { Clock, Logger, NodeId } from '@coterie/sdk';
import { Complaints } from '@coterie/sdk/transport';
import { hasType, Message, PacketType, readU32, Request, Token } from './totem-packet.js';

/** How packets are sent. Each mode is slower than the one before, and survives one more kind of fault. */
export const Mode = { segmented: 0, single: 1, fragments: 2 } as const;
export type Mode = (typeof Mode)[keyof typeof Mode];

/** Retransmissions of one message before the next mode is tried. All trials end before an idle ring holds its token. */
const TRIES = 8;
const TRIES_PER_MODE = 2;
const LAST_TRY = TRIES + 2 * TRIES_PER_MODE;
/** A message has arrived if the token has left this often without a request for it. */
const QUIET_VISITS = 4;
/** With fewer failed retransmissions than this for each successful one, the loss counts as random. */
const SYSTEMATIC = 4;
/** The delay before segmented sends are retried. If the fault persists, that costs some rotations of the token. */
const RETRY_INTERVAL_MS = 60_000;

/** A message that this node is retransmitting. */
interface Missing {
  readonly length: number;
  /** {@link Fallback.failed} and {@link Fallback.arrived} at its first retransmission. */
  readonly failedBefore: number;
  readonly arrivedBefore: number;
  tries: number;
  /** The last visit of the token at which it was requested. */
  lastVisit: number;
  lastMode: Mode;
  /** Whether nearly all retransmissions have failed during its first tries. */
  systematic: boolean;
  /** A node that lacked messages then. */
  node: NodeId;
}

/**
 * Chooses how to send. udp and udpu have no probes, so the ring's retransmissions are the only evidence: if a message
 * is requested again and again, the next mode is tried, and the mode in which it arrives names the fault and stays in
 * use.
 */
export class Fallback {
  mode: Mode = Mode.segmented;
  /** The mode that was found to work, and until when it is used. */
  private proven: Mode = Mode.segmented;
  private provenUntil = 0;
  private readonly missing = new Map<number, Missing>();
  private failed = 0;
  private arrived = 0;
  private visits = 0;
  /** The messages that were retransmitted at this visit, and at the one before. */
  private answering: Missing[] = [];
  private answered: Missing[] = [];
  /** The consecutive visits at which every retransmission has failed. */
  private streak = 0;
  /** The last visit before which another member's fragments arrived. */
  private fragmentsReceivedAt = -Infinity;
  /** The highest sequence number that this node has sent in this ring. */
  private highest: number | undefined;
  /** The fields of the token that left last. */
  private tokenNumber: number | undefined;
  private representative = 0;
  private ringSequence = 0;
  private aruNode: NodeId = 0;
  private readonly complaints: Complaints;

  /** @param fragmentSize the size in bytes of the largest packet that is never fragmented */
  constructor(
    private readonly fragmentSize: number,
    log: Logger,
    private readonly clock: Clock,
    private readonly changed: () => void,
  ) {
    this.complaints = new Complaints(log, clock);
  }

  /** Call it with each packet for all members, before the packet is queued. */
  broadcast(bytes: Uint8Array, offset: number, length: number): void {
    if (length < Message.size || !hasType(bytes, offset, PacketType.message)) return;
    const seq = readU32(bytes, offset + Message.seq);
    if (this.highest === undefined || ((seq - this.highest) | 0) > 0) this.highest = seq;
    else this.retransmitted(seq, length);
  }

  /** Call it with each packet for one member. */
  unicast(bytes: Uint8Array, offset: number, length: number): void {
    if (length < Token.size || !hasType(bytes, offset, PacketType.token)) return;
    const representative = readU32(bytes, offset + Token.representative);
    const ringSequence = readU32(bytes, offset + Token.ringSequence);
    const tokenNumber = readU32(bytes, offset + Token.number);
    if (representative !== this.representative || ringSequence !== this.ringSequence) this.forgetRing();
    else if (tokenNumber === this.tokenNumber) return;
    this.tokenNumber = tokenNumber;
    this.representative = representative;
    this.ringSequence = ringSequence;
    this.aruNode = readU32(bytes, offset + Token.aruNode);
    this.visits++;
    for (let at = Token.size; at + Request.size <= length; at += Request.size) {
      const message = this.missing.get(readU32(bytes, offset + at + Request.seq));
      if (message) message.lastVisit = this.visits;
    }
    if (this.missing.size > 0 || this.mode !== Mode.segmented) this.review();
  }

  /** Call it when a packet of another member has arrived in fragments. */
  fragmentsReceived(): void {
    this.fragmentsReceivedAt = this.visits;
  }

  private forgetRing(): void {
    this.missing.clear();
    this.highest = undefined;
    this.answering = [];
    this.answered = [];
    this.streak = 0;
  }

  private retransmitted(seq: number, length: number): void {
    const message = this.missing.get(seq) ?? this.track(seq, length);
    const before = message.tries;
    if (before > 0) this.failed++;
    // In a small window the messages alternate, so their failures count together. That is weaker evidence, so twice as
    // much is needed.
    message.tries = Math.max(before + 1, this.streak - TRIES);
    this.answering.push(message);
    if (before < TRIES && message.tries >= TRIES) {
      const failed = this.failed - message.failedBefore;
      message.systematic = failed >= SYSTEMATIC * (this.arrived - message.arrivedBefore);
      message.node = this.aruNode;
    }
    if (modeFor(message) > this.mode) this.use(modeFor(message));
    message.lastVisit = this.visits;
    message.lastMode = this.mode;
    if (before <= LAST_TRY && message.tries > LAST_TRY && message.systematic) this.reportLost(message);
  }

  private track(seq: number, length: number): Missing {
    const message: Missing = {
      length,
      failedBefore: this.failed,
      arrivedBefore: this.arrived,
      tries: 0,
      lastVisit: this.visits,
      lastMode: this.mode,
      systematic: false,
      node: 0,
    };
    this.missing.set(seq, message);
    return message;
  }

  /** Forgets the messages that have arrived, and returns to the fastest mode that the others allow. */
  private review(): void {
    this.countStreak();
    if (this.clock.now() >= this.provenUntil) this.proven = Mode.segmented;
    let needed: Mode = Mode.segmented;
    for (const [seq, message] of this.missing) {
      if (this.visits - message.lastVisit <= QUIET_VISITS) {
        if (modeFor(message) > needed) needed = modeFor(message);
        continue;
      }
      this.missing.delete(seq);
      this.arrived++;
      // After the last try, it is more likely that the fault has ended.
      if (message.systematic && message.tries <= LAST_TRY) this.conclude(message);
    }
    this.use(needed > this.proven ? needed : this.proven);
  }

  private countStreak(): void {
    if (this.answered.some(({ lastVisit }) => lastVisit < this.visits - 1)) this.streak = 0;
    else if (this.answered.length > 0) this.streak++;
    this.answered = this.answering;
    this.answering = [];
  }

  private conclude({ lastMode, lastVisit, length, node }: Missing): void {
    if (lastMode <= this.proven || (lastMode === Mode.fragments && length <= this.fragmentSize)) return;
    // Another member may have answered the last request.
    if (lastMode === Mode.single && this.fragmentsReceivedAt >= lastVisit) return;
    this.proven = lastMode;
    this.provenUntil = this.clock.now() + RETRY_INTERVAL_MS;
    if (lastMode === Mode.single) {
      this.complaints.warn(
        `Segmented sends (UDP_SEGMENT) do not reach ${nameOf(node)}, but single packets do: sending single packets, which is slower. ` +
          'Suspect the network driver or a tunnel, and try: ethtool -K INTERFACE tx-udp-segmentation off',
        'single',
      );
    } else {
      this.complaints.warn(
        `Packets of ${length} bytes do not reach ${nameOf(node)}, but short ones do: the MTU of its interface or of the path is too small. ` +
          'Long packets are now also sent in fragments, which is slower. Raise the MTU, or lower totem.netmtu on every node',
        'fragments',
      );
    }
  }

  private reportLost({ length, node }: Missing): void {
    const mtu =
      length > this.fragmentSize
        ? 'Compare the MTU of the interfaces and switches with totem.netmtu, and check'
        : 'Check';
    this.complaints.warn(
      `A packet of ${length} bytes does not reach ${nameOf(node)} after ${LAST_TRY} retransmissions, although the token does. ` +
        `${mtu} the firewalls and, with transport udp, multicast`,
      'lost',
    );
  }

  private use(mode: Mode): void {
    if (mode === this.mode) return;
    this.mode = mode;
    this.changed();
  }
}

function modeFor({ tries }: Missing): Mode {
  if (tries <= TRIES) return Mode.segmented;
  return tries <= TRIES + TRIES_PER_MODE ? Mode.single : Mode.fragments;
}

function nameOf(node: NodeId): string {
  return node === 0 ? 'a member' : `node ${node}`;
}
