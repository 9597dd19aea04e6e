import type { NodeId } from '@coterie/contract';
import { Notice } from '../../wire/notice.js';
import { encodePing, pingSize, type Accusation, type Ping } from '../../wire/ping.js';
import type { FailureContext } from './context.js';
import { isUnlisted } from './nodelists.js';
import { Penalty } from './penalty.js';

const MIN_INTERVAL_MS = 50;
/** The interval's growth with the cluster, which bounds the packets that a node sends and receives. */
export const INTERVAL_PER_NODE_MS = 10;
/** The shortest timeout of a ping. Garbage collection, a CPU quota and a long command delay an answer by less. */
const MIN_TIMEOUT_MS = 500;
/** The time without progress from which a ring is stalled. Only that harms the other nodes. */
const STALL_MS = 500;
/** The weight of one answer in {@link Peer.loss}. */
const LOSS_WEIGHT = 1 / 200;

export type PingFields = 'arena' | 'groups' | 'firstSequence' | 'failureTimeout';

/** What this node knows of another one's process. */
export class Peer {
  /** The process's first ring sequence, from a ping or an answer. corosync and nodes without the setting send neither. */
  incarnation: number | undefined;
  /** The contents of its last ping, and the round in which that arrived. */
  accusations: readonly Accusation[] = [];
  isExempt = false;
  lacksVote = false;
  pingedIn = -Infinity;
  /** The round in which its last answer arrived, and the time. After a pause, many arrive at once. */
  answeredIn = -Infinity;
  answeredAt = -Infinity;
  /** The number of rounds in which it has pinged since its last answer. */
  deafRounds = 0;
  /** The rounds of a stall since its last answer, each of which one missed ping can account for. */
  stalledRounds = 0;
  /** The moving average of how many answers follow a short gap. Pauses and outages leave it alone. */
  loss = 0;

  /** @param judged the pings up to this round count as answered or missed */
  constructor(
    public judged: number,
    readonly penalty = new Penalty(),
  ) {}
}

/**
 * Exchanges pings with all nodes, inside the ring or not. Time is counted in rounds, so that a pause of this process
 * counts against nobody.
 */
export class Pings {
  round = 0;
  /** For how many milliseconds the ring had been waiting at the start of this round. */
  private waited = 0;

  constructor(private readonly r: FailureContext<PingFields>) {}

  get interval(): number {
    const { settings, membership } = this.r;
    const nodes = Math.max(settings.votes?.size ?? 0, membership.members.length);
    return Math.max(MIN_INTERVAL_MS, INTERVAL_PER_NODE_MS * nodes);
  }

  /**
   * The milliseconds for which a node may be paused or cut off without blame. It follows the configured
   * token timeout, but not one that the members have lengthened because of those very pauses.
   */
  get timeout(): number {
    const { settings, failureTimeout } = this.r;
    return Math.max(MIN_TIMEOUT_MS, Math.min(settings.token, failureTimeout.configured.token));
  }

  /** Returns the number of rounds that cover this time. */
  rounds(milliseconds: number): number {
    return Math.max(2, Math.ceil(milliseconds / this.interval));
  }

  /** Whether its pings still arrive. They stop a token timeout before its lease ends, or earlier. */
  isAlive({ pingedIn }: Peer): boolean {
    return this.round - pingedIn <= this.rounds(this.r.settings.token);
  }

  isDeaf(peer: Peer): boolean {
    return (
      peer.deafRounds > this.rounds(Math.min(MIN_TIMEOUT_MS, this.r.settings.token)) && this.isAlive(peer)
    );
  }

  /** Called when the pings resume after this time. */
  rested(milliseconds: number): void {
    for (const peer of this.r.peers.pinged.values()) {
      peer.penalty.rested(milliseconds);
      peer.judged = this.round;
      peer.stalledRounds = peer.loss = 0;
    }
  }

  nextRound(waited: number): void {
    const { me, membership, settings, state, groups } = this.r;
    // A node that loads a large state answers late, and would do so again after each quarantine.
    const isExcused = state === 'operational' && groups.synchronising;
    this.waited = waited;
    for (const id of membership.members)
      if (id !== me && !this.r.peers.pinged.has(id)) this.r.peers.pinged.set(id, new Peer(this.round));
    this.round++;
    for (const [id, peer] of this.r.peers.pinged) {
      if (waited > STALL_MS) peer.stalledRounds++;
      if (isUnlisted(settings, id)) this.r.peers.pinged.delete(id);
      else this.missedUpTo(peer, this.round - this.rounds(this.timeout), isExcused);
      if (peer.lacksVote) peer.penalty.pardon();
    }
  }

  send(accusations: readonly Accusation[]): void {
    const { arena, ports } = this.r;
    const length = this.encode(Notice.ping, this.round, accusations);
    ports.transport.broadcast(arena.slab, arena.offset, length);
  }

  pingReceived(from: NodeId, ping: Ping): Peer {
    const { arena, ports } = this.r;
    const peer = this.peerOf(from, ping);
    if (peer.pingedIn < this.round) peer.deafRounds++;
    peer.pingedIn = this.round;
    peer.accusations = ping.accusations;
    peer.isExempt = ping.isExempt;
    peer.lacksVote = ping.lacksVote;
    const length = this.encode(Notice.pong, ping.round, []);
    ports.transport.unicast(from, arena.slab, arena.offset, length);
    return peer;
  }

  pongReceived(from: NodeId, pong: Ping): void {
    const peer = this.peerOf(from, pong);
    const round = this.round - ((this.round - pong.round) >>> 0);
    peer.deafRounds = 0;
    if (round > peer.judged) {
      const isStalled = peer.stalledRounds > 0;
      // A long gap is no packet loss but an outage, which the timeout may accept.
      const isOutage = round - peer.judged > this.rounds(STALL_MS);
      peer.loss += LOSS_WEIGHT * (Number(round > peer.judged + 1 && !isOutage) - peer.loss);
      // Answers arrive in order, so the earlier pings need no timeout.
      this.missedUpTo(peer, round - 1, isOutage && this.waited <= this.timeout);
      peer.judged = round;
      peer.penalty.answered(this.interval, isStalled);
      peer.stalledRounds = 0;
    } else if (peer.answeredIn < this.round) peer.penalty.answeredLate(this.interval);
    peer.answeredIn = this.round;
    peer.answeredAt = this.r.ports.clock.now();
  }

  private missedUpTo(peer: Peer, round: number, isExcused: boolean): void {
    for (; peer.judged < round; peer.judged++) {
      peer.penalty.missed(this.interval, peer.stalledRounds > 0 && !isExcused);
      peer.stalledRounds = Math.max(0, peer.stalledRounds - 1);
    }
  }

  private peerOf(id: NodeId, { incarnation, lacksVote }: Ping): Peer {
    let peer = this.r.peers.pinged.get(id);
    if (peer === undefined || (peer.incarnation ?? incarnation) !== incarnation) {
      // A restart clears the penalty, except of a suspect without a vote: its state transfer would stall the ring again.
      const kept = lacksVote && peer?.penalty.isSuspect ? peer.penalty : undefined;
      this.r.peers.pinged.record(id, (peer = new Peer(this.round, kept)));
    }
    peer.incarnation = incarnation;
    return peer;
  }

  private encode(notice: Notice, round: number, accusations: readonly Accusation[]): number {
    const { me, arena, firstSequence, ring, upcalls } = this.r;
    arena.reserve(pingSize(accusations.length));
    const standing = { isExempt: upcalls.needsRing?.() ?? false, lacksVote: upcalls.lacksVote?.() ?? false };
    const ping = { ...standing, round, accusations, incarnation: firstSequence, ringSequence: ring.sequence };
    return encodePing(notice, me, ping, arena.slab.view, arena.offset);
  }
}
