import { encodeHoldCancel, HOLD_CANCEL_SIZE } from '../wire/hold-cancel.js';
import type { OrfToken } from '../wire/orf-token.js';
import type { RingContext } from './context.js';

/** Between messages that come within so many milliseconds of each other, the token keeps circulating. */
const LINGER = 10;
/** It does so for at most so many times `seqno_unchanged_const` rotations. */
const LINGER_FACTOR = 8;
/** In `retrans_flg`, which only recovery uses otherwise: no member since the representative needs another visit. */
const IDLE_MARK = 2;
/** A token that takes longer for a rotation costs little CPU time, and asking for it would delay the next message. */
const SLOW_ROTATION_MS = 5;
/** Who raises `seqno_unchanged_const` above this default wants the token to circulate. */
const DEFAULT_IDLE_ROTATIONS = 30;

/** Decides at a visit whether the representative holds the token because the ring is idle. The thresholds differ by one, as in totemsrp. */
export function decideHold(r: RingContext): void {
  const { seqnoUnchangedConst } = r.settings;
  const { token } = r;
  const idle = token.seqUnchanged >= seqnoUnchangedConst + (r.isRepresentative ? 1 : 0);
  // The others take a lingering token for held, and would be slow to retransmit it: so it counts as asked for.
  token.wanted = idle && lingers(r);
  token.held = idle && !token.wanted;
}

/** A fast ring is through its idle rotations in 3 ms. Waking it from a hold takes several times as long as a rotation. */
function lingers({ isRepresentative, membership, settings, token }: RingContext): boolean {
  return (
    isRepresentative &&
    membership.newMembers.length > 1 &&
    token.messageGap < LINGER &&
    token.lastAt - token.messageAt < LINGER &&
    token.seqUnchanged <= LINGER_FACTOR * settings.seqnoUnchangedConst
  );
}

/**
 * Ends a visit. Between infrequent messages, the idle rotations would take most of a node's CPU time. So the representative marks
 * the token, a member that needs another visit removes the mark, and a token that returns with it is held at once.
 */
export function decideEarlyHold(r: RingContext, token: OrfToken): void {
  const state = r.token;
  const idle = token.seq === r.order.queue.released && !state.requested && r.groups.sendQueue.length === 0;
  let marked = idle && token.retransFlag === IDLE_MARK;
  if (marked && (state.offered || !r.isRepresentative)) state.held = true;
  if (r.isRepresentative) marked = state.offered = idle && mayHoldEarly(r);
  token.retransFlag = marked ? IDLE_MARK : 0;
}

function mayHoldEarly({ token, resend, settings }: RingContext): boolean {
  return (
    (token.messageGap >= LINGER || token.lastAt - token.messageAt >= LINGER) &&
    resend.shortest < SLOW_ROTATION_MS &&
    settings.seqnoUnchangedConst <= DEFAULT_IDLE_ROTATIONS
  );
}

/**
 * A token that is lost in the rotation that begins a hold splits the ring. The members that it has visited take it for held, and are slow to
 * retransmit it. So the others must ask for an overdue token too.
 */
export function mayBeHeld({ token, resend }: RingContext): boolean {
  return token.held || (token.quiet && !token.wanted && resend.overdue);
}

/** This node has a message to send: it asks the representative for the token. */
export function cancelHold(r: RingContext): void {
  if (!mayBeHeld(r) || r.state !== 'operational') return;
  r.token.held = false;
  r.token.wanted = true;
  broadcastHoldCancel(r);
  // A node does not hear its own multicast.
  if (r.isRepresentative) releaseHeldToken(r);
  else r.resend.quickly();
}

/** Retransmissions fill this node's congestion window. They take no new sequence number, but the ring is not idle. */
export function preventHold(r: RingContext): void {
  if (!r.token.held) return;
  cancelHold(r);
  r.token.seqUnchanged = 0;
}

function broadcastHoldCancel(r: RingContext): void {
  r.arena.reserve(HOLD_CANCEL_SIZE);
  const { representative, sequence } = r.ring;
  const cancel = { nodeId: r.me, representative, ringSequence: sequence };
  r.broadcast(encodeHoldCancel(cancel, r.arena.slab.view, r.arena.offset));
  r.counters.token_hold_cancel_tx++;
}

/**
 * A member wants the token: the representative sends it, and all expect it soon. This happens at most once in a rotation, because a
 * flood of hold cancels must not multiply tokens.
 */
export function releaseHeldToken(r: RingContext): void {
  r.token.seqUnchanged = 0;
  r.token.offered = false;
  if (!r.token.holdCancelDue || r.state === 'gather') return;
  r.token.holdCancelDue = false;
  if (r.isRepresentative) {
    r.timers.hold.stop();
    r.transmitToken();
  }
  if (r.state === 'operational') r.resend.quickly();
}

/** The ring is still idle when the hold is over. */
export function endHold(r: RingContext): void {
  if (r.state !== 'operational') return;
  r.transmitToken();
  r.resend.slowly();
}

/** Retransmits the last token, and the hold cancel, which may be what got lost. In the gather state there is none. */
export function resendToken(r: RingContext): void {
  if (r.state === 'gather' || r.left) return;
  const { token } = r;
  r.transmitToken();
  if (r.state === 'operational') {
    token.wanted ||= token.quiet && token.requested;
    if (token.wanted) broadcastHoldCancel(r);
  }
  r.resend.again();
}
