import type { PacketRef } from '../packets/packet-queue.js';
import { SORT_QUEUE_SIZE } from '../packets/sort-queue.js';
import type { CommitEntry, CommitToken } from '../wire/commit-token.js';
import { headerNodeId } from '../wire/header.js';
import { decodeMcastHeader, MCAST_SIZE } from '../wire/mcast.js';
import { encodeOrfToken, orfTokenSize, type OrfToken } from '../wire/orf-token.js';
import { seqAdd, seqLt, seqLte } from '../wire/sequence.js';
import { keepCommitToken } from './commit.js';
import { MessageOrder, Recovery, type RingContext } from './context.js';
import { stateReasons } from './gather-reasons.js';
import { nodeSet, without } from './node-set.js';

/**
 * Enters the recovery state at the commit token's second rotation. The members now know which messages of its old ring
 * each of them lacks, and retransmit those (Totem §7; totemsrp memb_state_recovery_enter).
 */
export function enterRecovery(r: RingContext, token: CommitToken): void {
  r.failureTimeout.agreed(token);
  // The token renews the members' leases even if this node never installs the ring. So the conflicts of the last round
  // must not exclude a member later: the wait after an exclusion counts only from that member's last join.
  r.peers.failed.clear();
  r.joins.conflictSince = undefined;
  keepCommitToken(r, token);
  if (r.isRepresentative) r.routes.completed(token.members);
  const { members } = r.membership;
  const survivors = nodeSet(
    token.members.filter((id, i) => members.includes(id) && isFromOldRing(r, token.entries[i]!)),
  );
  const recovery = new Recovery(r.order, survivors, r.startSeq);
  const someoneLacks = token.members.some(
    (id, i) => survivors.includes(id) && token.entries[i]!.receivedFlag === 0,
  );
  if (someoneLacks) queueOldMessages(r, recovery, token);

  r.recovery = recovery;
  r.order = new MessageOrder(r.startSeq);
  r.token.beginRing(r.startSeq);
  r.counters.recovery_entered++;
  r.enter('recovery', stateReasons.recovery);
  r.transmitToken();
  r.timers.tokenLoss.start(r.tokenLossTimeout);
  r.resend.quickly();
}

function isFromOldRing(r: RingContext, entry: CommitEntry): boolean {
  return entry.representative === r.oldRing.representative && entry.ringSequence === r.oldRing.sequence;
}

/** Queues every old message that a survivor of the old ring may lack, encapsulated for the new ring. */
function queueOldMessages(r: RingContext, recovery: Recovery, token: CommitToken): void {
  const { old, survivors } = recovery;
  let low = old.highSeqReceived;
  token.entries.forEach((entry, i) => {
    if (survivors.includes(token.members[i]!) && isFromOldRing(r, entry) && seqLt(entry.aru, low))
      low = entry.aru;
  });
  const range = (old.highSeqReceived - low) >>> 0;
  // No ring holds more messages than the queue, so a member that claims to lack more is wrong. It gets what there is.
  let seq = range < SORT_QUEUE_SIZE ? low : (old.highSeqReceived - SORT_QUEUE_SIZE + 1) >>> 0;
  const { packet } = r.scratch;
  const redundant: number[] = [];
  while (seq !== old.highSeqReceived) {
    seq = (seq + 1) >>> 0;
    if (!old.queue.get(seq, packet)) continue;
    const origin = headerNodeId(packet.slab!.view, packet.offset);
    if (origin !== r.me && survivors.includes(origin)) redundant.push(seq);
    else queueWrapped(r, recovery, packet);
  }
  for (seq of redundant) if (old.queue.get(seq, packet)) queueWrapped(r, recovery, packet);
  recovery.redundant = redundant.length;
}

function queueWrapped(r: RingContext, { unsent }: Recovery, { slab, offset, length }: PacketRef): void {
  // The outer header is written when the token arrives.
  r.arena.reserve(MCAST_SIZE + length);
  const target = r.arena.slab;
  target.bytes.set(slab!.bytes.subarray(offset, offset + length), r.arena.offset + MCAST_SIZE);
  target.retain();
  if (!unsent.push(target, r.arena.offset, MCAST_SIZE + length)) target.release();
}

/**
 * Records that an old message has arrived on the new ring, so that this node does not send it as well. Otherwise every
 * survivor would send all old messages, and the new ring could not hold them.
 */
export function noteRecovered(
  r: RingContext,
  recovery: Recovery,
  view: DataView,
  offset: number,
  length: number,
): void {
  const slot = slotInOldRing(r, recovery, view, offset, length);
  if (slot >= 0) recovery.recovered[slot] = 1;
}

/** Returns whether another member has already sent the old message in this packet. */
export function isRecovered(r: RingContext, recovery: Recovery, packet: PacketRef): boolean {
  const slot = slotInOldRing(r, recovery, packet.slab!.view, packet.offset, packet.length);
  return slot >= 0 && recovery.recovered[slot] === 1;
}

/**
 * Returns the index of an old message in {@link Recovery.recovered}, or -1 if it is from another ring or outside the
 * window.
 */
function slotInOldRing(
  r: RingContext,
  { old }: Recovery,
  view: DataView,
  offset: number,
  length: number,
): number {
  const { inner } = r.scratch;
  if (decodeMcastHeader(view, offset + MCAST_SIZE, length - MCAST_SIZE, inner) !== undefined) return -1;
  const { representative, ringSequence, seq } = inner;
  const ours = representative === r.oldRing.representative && ringSequence === r.oldRing.sequence;
  return ours && old.queue.inWindow(seq) ? seq % SORT_QUEUE_SIZE : -1;
}

/**
 * When the commit token returns, the representative creates the new ring's first token, once (totemsrp
 * orf_token_send_initial).
 */
export function originateToken(r: RingContext, recovery: Recovery): void {
  if (!r.isRepresentative || recovery.tokenOriginated) return;
  recovery.tokenOriginated = true;
  recovery.setRetransFlag = recovery.unsent.length > 0;
  const { token } = r.scratch;
  token.nodeId = r.me;
  token.seq = token.tokenSeq = r.startSeq;
  token.aru = seqAdd(r.startSeq, -1);
  token.aruAddr = r.me;
  token.representative = r.ring.representative;
  token.ringSequence = r.ring.sequence;
  token.backlog = 0;
  token.fcc = 0;
  token.retransFlag = recovery.setRetransFlag ? 1 : 0;
  token.rtrCount = 0;
  r.arena.reserve(orfTokenSize(0));
  r.keepToken(nextMember(r), encodeOrfToken(token, r.arena.slab.view, r.arena.offset));
  r.transmitToken();
  r.resend.quickly();
}

/** Returns this node's successor on the ring. */
export function nextMember(r: RingContext): number {
  const { route } = r.membership;
  return route[(route.indexOf(r.me) + 1) % route.length]!;
}

/**
 * Counts the visits after the last old message (totemsrp, end of message_handler_orf_token). Returns true when every
 * member is known to have all of them, so that the ring can be installed.
 */
export function recoveryFinished(recovery: Recovery, token: OrfToken): boolean {
  if (recovery.unsent.length > 0) {
    if (token.retransFlag === 0) {
      token.retransFlag = 1;
      recovery.setRetransFlag = true;
    }
  } else if (token.retransFlag !== 0 && recovery.setRetransFlag) {
    token.retransFlag = 0;
    recovery.setRetransFlag = false;
  }
  recovery.retransFlagCount = token.retransFlag === 0 ? recovery.retransFlagCount + 1 : 0;
  if (recovery.retransFlagCount === 2) recovery.installSeq = token.seq;
  const complete = recovery.retransFlagCount >= 3 && seqLte(recovery.installSeq, token.aru);
  recovery.rotationCounter = complete ? recovery.rotationCounter + 1 : 0;
  return recovery.rotationCounter === 2;
}

/**
 * Detects that the merging rings together have more messages than the sort queue holds. None is freed before recovery
 * ends, so it never would. The members of each old ring then first form a ring of their own, and the rings merge once
 * no member lacks a message.
 */
export function recoveryIsTooLarge(r: RingContext, token: OrfToken): boolean {
  const { recovery, membership, order } = r;
  if (recovery === undefined || recovery.unsent.length === 0) return false;
  const full = (token.seq - order.queue.released) >>> 0 >= SORT_QUEUE_SIZE - 1;
  if (!full) return false;
  const newcomers = without(membership.newMembers, recovery.survivors);
  if (newcomers.length === 0) return false;
  r.ports.log.warn(
    'the merging rings have too many messages to recover at once: the members of each old ring recover theirs first',
  );
  membership.declareFailed(newcomers, 'tooManyToRecover');
  r.transitions.gather('tooManyToRecover');
  return true;
}

/** Restores the old ring when the new one has failed before its installation (totemsrp old_ring_state_restore). */
export function abandonRecovery(r: RingContext, { old, unsent }: Recovery): void {
  r.order.queue.clear();
  unsent.clear();
  r.order = old;
  r.recovery = undefined;
}

/** Adds the recovered messages to those of the old ring (totemsrp deliver_messages_from_recovery_to_regular). */
export function adoptRecovered(r: RingContext, { old }: Recovery): void {
  const { packet, inner } = r.scratch;
  const { queue, highSeqReceived } = r.order;
  for (let seq = seqAdd(r.startSeq, 1); seqLte(seq, highSeqReceived); seq = seqAdd(seq, 1)) {
    if (!queue.get(seq, packet)) continue;
    const slab = packet.slab!;
    const offset = packet.offset + MCAST_SIZE;
    const length = packet.length - MCAST_SIZE;
    if (decodeMcastHeader(slab.view, offset, length, inner) !== undefined) continue;
    if (inner.representative !== r.oldRing.representative || inner.ringSequence !== r.oldRing.sequence)
      continue;
    if (!old.queue.inWindow(inner.seq) || old.queue.has(inner.seq)) continue;
    slab.retain();
    old.queue.add(inner.seq, slab, offset, length);
    if (seqLt(old.highSeqReceived, inner.seq)) old.highSeqReceived = inner.seq;
  }
}
