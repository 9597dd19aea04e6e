import type { NodeId, Timer } from '@coterie/contract';
import { Notice } from '../../wire/notice.js';
import { Flag, type Accusation, type Ping } from '../../wire/ping.js';
import { nodeSet, without, type NodeSet } from '../node-set.js';
import { SLOW_MS } from '../progress.js';
import { mayBeHeld } from '../token-hold.js';
import type { FailureContext } from './context.js';
import { areMajority, isUnlisted } from './nodelists.js';
import { Pings, type PingFields } from './pings.js';
import { accuse, findSuspects } from './suspicion.js';

// The quarantine ends early if the cluster needs the node. That is the case when a node of the majority stops or fails,
// or is unable to serve or store its state. A node that is stopping waits up to 6 s for the quarantined node to return.
//
// In two cases, a node that has been outside the ring could not come back to replace a failed node, and is therefore
// exempt:
// - The node is stopping and has no state folder. It must stay in the ring to hand its vote to another node.
// - The quorum provider does not count votes, as with `corosync_ykd`.

/** The time for which the pings go on without a reason, so that they see the next outage from its start. */
const LINGER_MS = 10_000;
/** The time after which an impairment ends a quarantine. Engines take a moment to serve on a new ring. */
const IMPAIRED_MS = 1000;
/** The time after an impairment in which this node accuses nobody, since the suspect's return may have ended it. */
const ABSTENTION_MS = 30_000;
/** The number of LEAVEs that answer a ping. The link may be lossy, and the ring stalls until each member has one. */
const LEAVE_COPIES = 4;

/**
 * Keeps nodes that stall the ring repeatedly out of it, while a healthy majority can do without them. It evicts nobody:
 * the node withdraws, so it loses quorum first. All times are milliseconds of the monotonic clock.
 */
export class Quarantine {
  private readonly pings: Pings;
  private readonly timer: Timer;
  private accusations: readonly Accusation[] = [];
  /** The nodes that the layer above knows to be quarantined. */
  private reported: NodeSet = [];
  /** When the ring last delivered messages or was idle, and up to when all members have its messages. */
  private workedAt = 0;
  private settledAt = 0;
  /** When the last round found that no node was waiting for the token. */
  private idleAt = 0;
  /** When this node last had a reason to ping, and when it last did. */
  private neededAt = -Infinity;
  private pingedAt = 0;
  private impairedRounds = 0;
  private abstainsUntil = -Infinity;

  constructor(
    private readonly r: FailureContext<PingFields | 'progress' | 'token' | 'resend' | 'withdrawal'>,
  ) {
    this.pings = new Pings(r);
    this.timer = r.createTimer(() => r.transitions.resume(() => this.nextRound()));
  }

  /** Called several times per token timeout. Starts the pings if the ring is slow: a sound ring sends none. */
  sample(): void {
    const { r } = this;
    if (!r.settings.quarantine) return;
    const isWorking = r.state === 'operational' && !r.groups.synchronising;
    if (isWorking) ({ movedAt: this.workedAt, settledAt: this.settledAt } = r.progress);
    const hold = isWorking && r.token.held ? r.settings.hold : 0;
    const isSlow = r.ports.clock.now() - this.workedAt > SLOW_MS + hold;
    // A node outside the majority may be deaf, and then its pings are the only sign of that.
    if (isSlow || !areMajority(r, r.membership.members)) this.keepPinging();
  }

  received(notice: Notice, from: NodeId, ping: Ping): void {
    const { r, pings } = this;
    if (!r.settings.quarantine || from === r.me || isUnlisted(r.settings, from)) return;
    if (notice === Notice.pong) return pings.pongReceived(from, ping);
    const { accusations, ringSequence } = ping;
    const { penalty } = pings.pingReceived(from, ping);
    // A node that lacks its vote keeps its own backoff, because its answers would end a quarantine at once.
    if (accusations.some(({ node }) => node === from) && !ping.lacksVote) penalty.withdrew();
    if (accusations.length > 0 || !r.membership.members.includes(from)) this.keepPinging();
    const verdict = accusations.find(({ node, flags }) => node === r.me && flags & Flag.quarantined);
    if (verdict === undefined) return r.withdrawal.released(from);
    if (this.isExempt || (r.upcalls.lacksVote?.() && !(verdict.flags & Flag.untilAnswered))) return;
    // The pings that this node has missed were its own fault.
    pings.rested(Infinity);
    r.withdrawal.quarantined(from, describe(verdict));
    if (verdict.flags & Flag.awaited)
      for (let i = 0; i < LEAVE_COPIES; i++) r.withdrawal.repeatLeave(ringSequence);
  }

  /** Returns whether the packets of this node must not add it to a membership round. */
  refuses(id: NodeId): boolean {
    const peer = this.r.peers.pinged.get(id);
    if (peer === undefined || this.r.membership.proc.includes(id)) return false;
    return this.pings.isDeaf(peer) || this.nodes.includes(id);
  }

  /** Called for a LEAVE. Returns the nodes that are needed in the sender's place, so that quorum is not lost in between. */
  left(id: NodeId): NodeSet {
    const { r, nodes } = this;
    const peer = r.peers.pinged.get(id);
    if (peer === undefined || without(nodes, [id]).length === 0) return [];
    peer.accusations = [];
    return this.review();
  }

  /** Called when this node is about to stop. Returns the nodes with which it should first form a ring again. */
  abstain(): NodeSet {
    this.abstainsUntil = Infinity;
    const { accusers } = this.r.withdrawal;
    if (accusers.size > 0 && this.isExempt) return nodeSet([...accusers]);
    return this.nodes.length > 0 ? this.review() : [];
  }

  /** Returns the nodes whose quarantine has lost its majority. */
  private review(): NodeSet {
    const { nodes } = this;
    this.decide();
    return without(nodes, this.nodes);
  }

  /** The other nodes that a majority suspects. */
  get nodes(): NodeSet {
    return nodeSet(this.accusations.flatMap(({ node, flags }) => (flags & Flag.quarantined ? node : [])));
  }

  /** The share of lost pings of each other member, while pings run. */
  get losses(): [NodeId, number][] {
    const { timer, r } = this;
    const peers = timer.running ? [...r.peers.pinged] : [];
    return peers.filter(([id]) => r.membership.members.includes(id)).map(([id, { loss }]) => [id, loss]);
  }

  private get isExempt(): boolean {
    return this.r.upcalls.needsRing?.() ?? false;
  }

  private keepPinging(): void {
    this.neededAt = this.r.ports.clock.now();
    if (this.timer.running) return;
    this.pings.rested(this.neededAt - this.pingedAt);
    this.timer.start(0);
  }

  private nextRound(): void {
    const { r, pings } = this;
    const now = (this.pingedAt = r.ports.clock.now());
    if (!r.settings.quarantine) {
      r.peers.pinged.clear();
      return this.decide();
    }
    this.timer.start(pings.interval);
    this.sample();
    if (r.state === 'operational' && r.token.holdCancelDue && mayBeHeld(r)) this.idleAt = now;
    // An idle ring is slow to retransmit its token, which delays no message until the token counts as lost.
    const isLost = now - this.workedAt > pings.timeout;
    pings.nextRound(now - Math.max(this.settledAt, isLost ? 0 : this.idleAt));
    findSuspects(r, pings);
    const hasSuspects = [...r.peers.pinged.values()].some(({ penalty }) => penalty.isSuspect);
    this.impairedRounds = hasSuspects && r.upcalls.isImpaired?.() ? this.impairedRounds + 1 : 0;
    if (this.impairedRounds >= pings.rounds(IMPAIRED_MS))
      this.abstainsUntil = Math.max(this.abstainsUntil, now + ABSTENTION_MS);
    this.decide();
    if (hasSuspects || this.reported.length > 0) this.neededAt = now;
    else if (now - this.neededAt > LINGER_MS) this.timer.stop();
  }

  private decide(): void {
    const { r, pings } = this;
    this.accusations = accuse(r, pings, r.ports.clock.now() < this.abstainsUntil);
    const own = { node: r.me, flags: Flag.suspected, missedPercent: 0, outages: 0 };
    pings.send(r.withdrawal.isVoluntary ? [own] : this.accusations);
    this.report();
  }

  private report(): void {
    const { r, pings, accusations, reported } = this;
    // Links come up one direction after the other, and a node that cannot send takes all others for deaf.
    const deaf = [...r.peers.pinged]
      .filter(([id, peer]) => peer.deafRounds > pings.rounds(2 * r.settings.token) && this.refuses(id))
      .flatMap(([id]) => (areMajority(r, r.membership.members) ? id : []));
    this.reported = nodeSet([...this.nodes, ...deaf]);
    for (const id of without(reported, this.reported)) r.upcalls.quarantined?.(id, undefined);
    for (const id of without(this.reported, reported))
      r.upcalls.quarantined?.(id, describe(accusations.find(({ node }) => node === id)));
  }
}

function describe(accusation: Accusation | undefined): string {
  if (accusation === undefined) return 'its pings arrive, but it answers none';
  const { missedPercent, outages } = accusation;
  if (outages === 0) return 'it has stalled the ring, although it answers pings';
  return `it has missed ${missedPercent} % of the pings, in ${outages} outage${outages === 1 ? '' : 's'}`;
}
