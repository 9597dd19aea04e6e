import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../wire/header.js';
import { Notice } from '../wire/notice.js';
import { encodePing, pingSize, type Accusation, type Ping } from '../wire/ping.js';
import type { RingContext } from './context.js';
import { isUnlisted } from './nodelists.js';
import { Penalty } from './penalty.js';

const MIN_INTERVAL_MS = 50;
/** Bounds the packets that a node of a large cluster sends and receives. */
const INTERVAL_PER_NODE_MS = 10;
/** Garbage collection, a CPU quota and a long command delay an answer by less. */
const TIMEOUT_MS = 500;

/** What this node knows of another one's process. */
export class Peer {
  /** Undefined until it has pinged or answered, which corosync and nodes without the setting never do. */
  incarnation: number | undefined;
  readonly penalty = new Penalty();
  /** The contents of its last ping, and the round in which that arrived. */
  accusations: readonly Accusation[] = [];
  ownRound = Infinity;
  pingedIn = -Infinity;
  /** The round in which its last answer arrived. After a pause, many arrive at once. */
  answeredIn = -Infinity;
  /** The number of rounds in which it has pinged since its last answer. */
  deafRounds = 0;

  /** @param judged the pings up to this round count as answered or missed */
  constructor(public judged: number) {}
}

/**
 * Exchanges pings with all nodes, inside the ring or not. Time is counted in rounds, so that a pause of this process
 * counts against nobody.
 */
export class Pings {
  readonly peers = new Map<NodeId, Peer>();
  round = 0;

  constructor(private readonly r: RingContext) {}

  get interval(): number {
    const { settings, membership } = this.r;
    const nodes = Math.max(settings.votes?.size ?? 0, membership.members.length);
    return Math.max(MIN_INTERVAL_MS, INTERVAL_PER_NODE_MS * nodes);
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
    return peer.deafRounds > this.rounds(Math.min(TIMEOUT_MS, this.r.settings.token)) && this.isAlive(peer);
  }

  /** Called when the pings resume after this time. */
  rested(milliseconds: number): void {
    for (const peer of this.peers.values()) {
      peer.penalty.rested(milliseconds);
      peer.judged = this.round;
    }
  }

  nextRound(): void {
    const { me, membership, settings } = this.r;
    for (const id of membership.members)
      if (id !== me && !this.peers.has(id)) this.peers.set(id, new Peer(this.round));
    this.round++;
    for (const [id, peer] of this.peers) {
      if (isUnlisted(settings, id)) this.peers.delete(id);
      else this.missedUpTo(peer, this.round - this.rounds(TIMEOUT_MS));
    }
  }

  send(accusations: readonly Accusation[]): void {
    const { arena, ports } = this.r;
    const length = this.encode(Notice.ping, this.round, accusations);
    ports.transport.broadcast(arena.slab, arena.offset, length);
  }

  pingReceived(from: NodeId, { incarnation, round, accusations }: Ping): Peer {
    const { arena, ports } = this.r;
    const peer = this.peerOf(from, incarnation);
    if (peer.pingedIn < this.round) peer.deafRounds++;
    if (round > peer.ownRound + 1) peer.penalty.pingSkipped();
    peer.ownRound = round;
    peer.pingedIn = this.round;
    peer.accusations = accusations;
    const length = this.encode(Notice.pong, round, []);
    ports.transport.unicast(from, arena.slab, arena.offset, length);
    return peer;
  }

  pongReceived(from: NodeId, pong: Ping): void {
    const peer = this.peerOf(from, pong.incarnation);
    const round = this.round - ((this.round - pong.round) >>> 0);
    peer.deafRounds = 0;
    if (round > peer.judged) {
      // Answers arrive in order, so the earlier pings need no timeout.
      this.missedUpTo(peer, round - 1);
      peer.judged = round;
      peer.penalty.answered(this.interval);
    } else if (peer.answeredIn < this.round) peer.penalty.answeredLate(this.interval);
    peer.answeredIn = this.round;
  }

  private missedUpTo(peer: Peer, round: number): void {
    const { state, groups } = this.r;
    // A node that loads a large state is busy, and would be so again after each quarantine.
    const isExcused = state === 'operational' && groups.synchronising;
    for (; peer.judged < round; peer.judged++) peer.penalty.missed(isExcused ? 0 : this.interval);
  }

  private peerOf(id: NodeId, incarnation: number): Peer {
    let peer = this.peers.get(id);
    if (peer === undefined || (peer.incarnation ?? incarnation) !== incarnation) {
      // Forged node ids must not exhaust the memory.
      if (this.peers.size >= MAX_NODES) this.peers.clear();
      this.peers.set(id, (peer = new Peer(this.round)));
    }
    peer.incarnation = incarnation;
    return peer;
  }

  private encode(notice: Notice, round: number, accusations: readonly Accusation[]): number {
    const { me, arena, firstSequence, ring } = this.r;
    arena.reserve(pingSize(accusations.length));
    const ping = { incarnation: firstSequence, round, ringSequence: ring.sequence, accusations };
    return encodePing(notice, me, ping, arena.slab.view, arena.offset);
  }
}
