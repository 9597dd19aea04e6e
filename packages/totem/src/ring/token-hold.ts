import { encodeHoldCancel, HOLD_CANCEL_SIZE } from '../wire/hold-cancel.js';
import type { OrfToken } from '../wire/orf-token.js';
import type { RingContext } from './context.js';

/** The default of `token_linger`. While messages follow each other within this interval, the token keeps circulating. */
const LINGER_MS = 10;
/** A lingering token circulates for at most this many times `seqno_unchanged_const` rotations. */
const LINGER_FACTOR = 8;
/**
 * A value of `retrans_flg`, which otherwise only recovery uses. It means that no member since the representative needs
 * another visit.
 */
const IDLE_MARK = 2;
/** A token that takes longer for a rotation costs little CPU time, and asking for it would delay the next message. */
const SLOW_ROTATION_MS = 5;
/** An operator who raises `seqno_unchanged_const` above this default wants the token to circulate. */
const DEFAULT_IDLE_ROTATIONS = 30;

/**
 * Decides at a visit whether the representative holds the token because the ring is idle. The thresholds differ by one,
 * as in totemsrp.
 */
export function decideHold(r: RingContext): void {
  const { seqnoUnchangedConst } = r.settings;
  const { token } = r;
  const idle = token.seqUnchanged >= seqnoUnchangedConst + (r.isRepresentative ? 1 : 0);
  // The other members assume that a lingering token is held, and would be slow to retransmit it. So it counts as
  // requested.
  token.wanted = idle && lingers(r);
  token.held = idle && !token.wanted;
}

/**
 * Returns whether the token keeps circulating although the ring is idle. A fast ring completes its idle rotations in
 * 3 ms, and waking it from a hold takes several times as long as a rotation.
 */
function lingers(r: RingContext): boolean {
  return (
    r.isRepresentative &&
    r.membership.newMembers.length > 1 &&
    expectsMessage(r) &&
    r.token.seqUnchanged <= LINGER_FACTOR * r.settings.seqnoUnchangedConst
  );
}

/** Returns whether the last two messages were close together and recent, so that another is likely to follow. */
function expectsMessage({ token, settings }: RingContext): boolean {
  return Math.max(token.messageGap, token.lastAt - token.messageAt) < (settings.tokenLinger ?? LINGER_MS);
}

/**
 * Ends a visit. Between infrequent messages, the idle rotations would take most of a node's CPU time. So the
 * representative marks the token, a member that needs another visit removes the mark, and a token that returns with it
 * is held at once.
 */
export function decideEarlyHold(r: RingContext, token: OrfToken): void {
  const state = r.token;
  const idle = token.seq === r.order.queue.released && !state.requested && r.groups.sendQueue.length === 0;
  let marked = idle && token.retransFlag === IDLE_MARK;
  if (marked && (state.offered || !r.isRepresentative)) state.held = true;
  if (r.isRepresentative) marked = state.offered = idle && mayHoldEarly(r);
  token.retransFlag = marked ? IDLE_MARK : 0;
}

function mayHoldEarly(r: RingContext): boolean {
  return (
    !expectsMessage(r) &&
    r.resend.shortest < SLOW_ROTATION_MS &&
    r.settings.seqnoUnchangedConst <= DEFAULT_IDLE_ROTATIONS
  );
}

/**
 * Returns whether this node must ask for the token. If the token is lost in the rotation that begins a hold, the
 * members that it has visited assume that it is held, and are slow to retransmit it. So the others must ask for an
 * overdue token too.
 */
export function mayBeHeld({ token, resend }: Pick<RingContext, 'token' | 'resend'>): boolean {
  return token.held || (token.quiet && !token.wanted && resend.overdue);
}

/** Asks the representative for the token, because this node has a message to send. */
export function cancelHold(r: RingContext): void {
  if (!mayBeHeld(r) || r.state !== 'operational') return;
  r.token.held = false;
  r.token.wanted = true;
  broadcastHoldCancel(r);
  // A node does not receive its own multicast.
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
 * Handles a hold cancel: the representative releases the token, and all members expect it soon. This happens at most
 * once per rotation, because a flood of hold cancels must not multiply tokens.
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

/** Forwards the token of a ring that is still idle at the end of the hold. */
export function endHold(r: RingContext): void {
  if (r.state !== 'operational') return;
  r.transmitToken();
  r.resend.slowly();
}

/** Retransmits the last token, and the hold cancel, which may have been lost instead. The gather state has no token. */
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
