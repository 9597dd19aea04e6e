import { SORT_QUEUE_SIZE } from '../packets/sort-queue.js';
import { encodeMcastHeader, MCAST_ENCAPSULATED, MCAST_PLAIN, wantsSafe } from '../wire/mcast.js';
import { decodeOrfToken, encodeOrfToken, MAX_RTR, orfTokenSize, type OrfToken } from '../wire/orf-token.js';
import { seqLt, seqLte } from '../wire/sequence.js';
import type { MessageOrder, RingContext } from './context.js';
import { accountSent, sendQueueOf, transmitsAllowed, withheld, withinSortQueue } from './flow-control.js';
import { deliver } from './operational.js';
import { isRecovered, nextMember, recoveryFinished, recoveryIsTooLarge } from './recovery.js';
import { decideEarlyHold, decideHold, preventHold } from './token-hold.js';

/** Handles a token visit (Totem §7.1; the order of steps is that of totemsrp message_handler_orf_token). */
export function receiveToken(r: RingContext, view: DataView, offset: number, length: number): void {
  const { token } = r.scratch;
  const reason = decodeOrfToken(view, offset, length, token) ?? refusal(r, token);
  if (reason !== undefined) {
    if (reason !== 'token_duplicate') r.counters.drop(reason);
    return;
  }
  // Messages sent before this token may still wait in another socket, and must be received first.
  r.ports.transport.drain();
  r.token.requested = false;
  const tokenLast = r.state === 'operational' && !r.left && r.upcalls.tokenArrived?.() === true;
  if (ignoresTokens(r)) return;

  r.counters.orf_token_rx++;
  noteRotation(r, token);
  r.repair.visited(token);
  noteIdle(r, token);
  decideHold(r);
  r.token.holdCancelDue = true;
  if (r.state === 'operational') releaseMessages(r, token);
  r.groups.flush();

  const { lastAru } = r.token;
  r.token.lastAru = token.aru;
  const share = transmitsAllowed(r, token);
  let allowed = r.state === 'operational' ? r.flow.congestion.limit(share, token.aru) : share;
  const retransmitted = retransmit(r, token, allowed);
  const throttled = allowed < share && retransmitted === allowed;
  allowed -= retransmitted;
  requestMissing(r, token);
  if (r.settings.cancelTokenHoldOnRetransmit && (token.rtrCount > 0 || retransmitted > 0))
    r.token.held = false;
  const sent = sendMessages(r, token, withinSortQueue(r, token, allowed), tokenLast);
  accountSent(r, token, retransmitted + sent);
  r.token.quiet = sent === 0;
  updateTokenAru(r, token);
  r.progress.visited(token, lastAru);
  if (failedToReceive(r, token, lastAru) || recoveryIsTooLarge(r, token)) return;

  r.token.tokenSeq = token.tokenSeq;
  token.tokenSeq = (token.tokenSeq + 1) >>> 0;
  const { recovery } = r;
  const finished = recovery !== undefined && recoveryFinished(recovery, token);
  if (r.extended) decideEarlyHold(r, token);
  forward(r, token);
  if (throttled) preventHold(r);
  if (finished) r.transitions.operational(recovery);
  if (r.state === 'operational') deliver(r, r.order);
  if (!r.left) r.upcalls.tokenForwarded();
}

/** Returns whether tokens are ignored: during a membership round, and after this node has left. */
export function ignoresTokens({ token, left }: RingContext): boolean {
  return token.discarded || left;
}

/** Returns the reason to drop a well-formed token that is not this ring's next one. */
function refusal(r: RingContext, token: OrfToken): string | undefined {
  const { newMembers } = r.membership;
  if (token.representative !== r.ring.representative || token.ringSequence !== r.ring.sequence)
    return 'token_ring';
  if (seqLte(token.tokenSeq, r.token.tokenSeq)) return 'token_duplicate';
  if (!newMembers.includes(token.nodeId)) return 'token_sender';
  // Only the node that has lowered the aru raises it again: with the id of a foreign node it would stay low forever.
  if (token.aruAddr !== 0 && !newMembers.includes(token.aruAddr)) return 'token_aru_addr';
  if (seqLt(token.seq, r.token.lastSeq) || seqLt(token.seq, token.aru)) return 'token_seq';
  if ((token.seq - r.order.aru) >>> 0 >= SORT_QUEUE_SIZE) return 'token_seq';
  return undefined;
}

function noteRotation(r: RingContext, token: OrfToken): void {
  const now = r.ports.clock.now();
  const state = r.token;
  if (state.lastAt >= 0) {
    const rotation = now - state.lastAt;
    state.meanRotation += (rotation - state.meanRotation) / 16;
    if (!state.held && !state.wanted) {
      r.resend.rotated(rotation);
      r.repair.rotated(rotation, token.fcc);
      r.flow.congestion.rotated(rotation, token.fcc);
    }
  }
  r.lease.renew(state.lastAt, now);
  state.lastAt = now;
  r.lateToken.received(now);
}

/**
 * Counts the visits at which no message is new. While there are such visits, the ring looks for other rings and may
 * hold the token.
 */
function noteIdle(r: RingContext, token: OrfToken): void {
  if (token.seq === r.token.lastSeq) {
    if (r.isRepresentative && !r.timers.merge.running) r.timers.merge.start(r.settings.merge);
    r.token.seqUnchanged++;
  } else {
    r.timers.merge.stop();
    r.token.seqUnchanged = 0;
    r.token.messageGap = r.token.lastAt - r.token.messageAt;
    r.token.messageAt = r.token.lastAt;
  }
  r.timers.hold.stop();
  r.token.lastSeq = token.seq;
}

/**
 * Frees the messages that every member has and that this node has delivered. These are the messages up to the lower one
 * of the token's arus at two visits in a row. At the first visit every member had them, or it would have lowered the
 * aru, and at the second every member has had the chance to do so.
 */
function releaseMessages(r: RingContext, token: OrfToken): void {
  const { order } = r;
  let upTo = seqLt(token.aru, r.token.lastAru) ? token.aru : r.token.lastAru;
  if (seqLt(order.highDelivered, upTo)) upTo = order.highDelivered;
  if (!seqLt(order.queue.released, upTo)) return;
  order.queue.release(upTo);
  r.acks.reached(upTo);
}

/**
 * Retransmits the requested messages that this node has, and removes them from the token's list. If a request returns
 * at the next visit, this node's packets may not reach the member, so it leaves the request to another member.
 */
function retransmit(r: RingContext, token: OrfToken, allowed: number): number {
  const { packet } = r.scratch;
  const { queue } = r.order;
  const othersCanAnswer = r.membership.newMembers.length > 2;
  const visit = ++r.token.visits;
  let sent = 0;
  let kept = 0;
  for (let i = 0; i < token.rtrCount; i++) {
    const seq = token.rtrSeq[i]!;
    const ours =
      token.rtrRepresentative[i] === r.ring.representative && token.rtrRingSequence[i] === r.ring.sequence;
    if (!ours) continue;
    if (sent < allowed && queue.get(seq, packet) && (queue.resend(seq, visit) || !othersCanAnswer)) {
      r.transmit(packet.slab!, packet.offset, packet.length);
      r.counters.mcast_retx++;
      sent++;
      continue;
    }
    token.rtrRepresentative[kept] = r.ring.representative;
    token.rtrRingSequence[kept] = r.ring.sequence;
    token.rtrSeq[kept++] = seq;
  }
  token.rtrCount = kept;
  return sent;
}

/** Requests the messages that were missing at several visits. Until then they may just be in flight. */
function requestMissing(r: RingContext, token: OrfToken): void {
  const { queue, aru } = r.order;
  let seq = aru;
  while (seqLt(seq, token.seq) && token.rtrCount < MAX_RTR) {
    seq = (seq + 1) >>> 0;
    if (!queue.inWindow(seq)) return;
    if (queue.has(seq) || queue.miss(seq) < r.repair.missCount || isListed(token, seq)) continue;
    token.rtrRepresentative[token.rtrCount] = r.ring.representative;
    token.rtrRingSequence[token.rtrCount] = r.ring.sequence;
    token.rtrSeq[token.rtrCount++] = seq;
  }
}

function isListed(token: OrfToken, seq: number): boolean {
  for (let i = 0; i < token.rtrCount; i++) if (token.rtrSeq[i] === seq) return true;
  return false;
}

/**
 * The largest burst that is always sent before the token, which it hardly delays. Sent after it, the messages would
 * reach the next member too late for an answer at this visit.
 */
const MAX_AHEAD_OF_TOKEN = 3;

/**
 * Returns how many of this visit's messages are sent before the token. In recovery all are, because it ends only when
 * no member lacks any.
 */
function aheadOfToken({ recovery, settings }: RingContext, count: number): number {
  if (recovery !== undefined || count <= MAX_AHEAD_OF_TOKEN) return count;
  return count - (settings.acceleratedWindow ?? 0);
}

/** Assigns sequence numbers to the next packets, and sends them. */
function sendMessages(r: RingContext, token: OrfToken, allowed: number, tokenLast: boolean): number {
  const { order, recovery } = r;
  const { outgoing: header, packet } = r.scratch;
  const source = sendQueueOf(r);
  header.nodeId = header.systemFrom = r.me;
  header.representative = r.ring.representative;
  header.ringSequence = r.ring.sequence;
  header.encapsulated = recovery === undefined ? MCAST_PLAIN : MCAST_ENCAPSULATED;
  const ahead = tokenLast ? allowed : aheadOfToken(r, Math.min(allowed, source.length));
  const waiting = withheld(r, token);
  let sent = 0;
  while (sent < allowed && source.length > waiting && source.shift(packet)) {
    const { offset, length } = packet;
    const slab = packet.slab!;
    if (recovery !== undefined && isRecovered(r, recovery, packet)) {
      slab.release();
      continue;
    }
    token.seq = (token.seq + 1) >>> 0;
    header.seq = token.seq;
    header.thisSeqno = (header.thisSeqno + 1) >>> 0;
    header.safe = recovery === undefined && wantsSafe(slab.view, offset);
    encodeMcastHeader(header, slab.view, offset);
    order.queue.add(token.seq, slab, offset, length);
    if (recovery === undefined) r.ports.observer?.originated(r.ring, token.seq, slab.view, offset, length);
    if (sent < ahead) r.transmit(slab, offset, length);
    else r.token.unsent++;
    r.counters.mcast_tx++;
    sent++;
  }
  // Only a forged message can have raised the aru beyond the token's number.
  order.highSeqReceived = seqLt(token.seq, order.aru) ? order.aru : token.seq;
  advanceAru(order);
  return sent;
}

/**
 * Sends the last messages of this visit, up to this number. The next member already has the token, so both send at the
 * same time (Babay and Amir, "Fast Total Ordering for Modern Data Centers", ICDCS 2016). Members request a message only
 * when it was missing at several visits, so they do not request these.
 */
function sendBehindToken(r: RingContext, seq: number): void {
  const { packet } = r.scratch;
  const { token: state, order } = r;
  for (; state.unsent > 0; state.unsent--) {
    if (order.queue.get((seq - state.unsent + 1) >>> 0, packet))
      r.transmit(packet.slab!, packet.offset, packet.length);
  }
}

/** Raises the aru to the last message before the first gap. */
export function advanceAru(order: MessageOrder): void {
  const { queue, highSeqReceived } = order;
  let next = (order.aru + 1) >>> 0;
  while (seqLte(next, highSeqReceived) && queue.has(next)) {
    order.aru = next;
    next = (next + 1) >>> 0;
  }
}

/** Lowers the token's aru to this node's, or raises it again if this node has lowered it. */
function updateTokenAru(r: RingContext, token: OrfToken): void {
  const { aru } = r.order;
  if (!seqLt(aru, token.aru) && token.aruAddr !== r.me && token.aruAddr !== 0) return;
  token.aru = aru;
  token.aruAddr = aru === token.seq ? 0 : r.me;
}

/** Declares this node failed if it has stalled the aru for too long, unlike in the paper (totemsrp failed_to_recv). */
function failedToReceive(r: RingContext, token: OrfToken, lastAru: number): boolean {
  const { membership, token: state } = r;
  state.aruCount = token.aru === lastAru && token.aruAddr !== 0 ? state.aruCount + 1 : 0;
  if (state.aruCount <= r.settings.failRecvConst || token.aruAddr !== r.me) return false;
  r.ports.log.error('failed to receive: messages on the ring do not reach this node', {
    aru: r.order.aru,
    seq: token.seq,
  });
  membership.failedToReceive = true;
  membership.declareFailed([r.me], 'failedToReceive');
  state.aruCount = 0;
  sendBehindToken(r, token.seq);
  r.transitions.gather('failedToReceive');
  return true;
}

/** Forwards the token, unless the representative of an idle ring holds it, and starts the timers for the next visit. */
function forward(r: RingContext, token: OrfToken): void {
  token.nodeId = r.me;
  const length = orfTokenSize(token.rtrCount);
  r.arena.reserve(length);
  r.keepToken(nextMember(r), encodeOrfToken(token, r.arena.slab.view, r.arena.offset));
  const held = r.isRepresentative && r.token.held;
  if (!held) r.transmitToken();
  sendBehindToken(r, token.seq);
  // These packets are sent before the layer above processes the deliveries.
  r.ports.transport.flush();
  r.timers.tokenLoss.start(r.tokenLossTimeout);
  if (r.token.held) r.resend.slowly();
  else r.resend.quickly();
  if (held) r.timers.hold.start(r.settings.hold);
}
