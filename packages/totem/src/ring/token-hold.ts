import { encodeHoldCancel, HOLD_CANCEL_SIZE } from '../wire/hold-cancel.js';
import type { RingContext } from './context.js';

/** Does the representative hold the token because the ring is idle? The thresholds differ by one, as in totemsrp. */
export function tokenIsHeld(r: RingContext): boolean {
  const { seqnoUnchangedConst } = r.settings;
  const { seqUnchanged } = r.token;
  return r.isRepresentative ? seqUnchanged > seqnoUnchangedConst : seqUnchanged >= seqnoUnchangedConst;
}

/** This node has a message to send: it asks the representative for the token, once. */
export function cancelHold(r: RingContext): void {
  if (!r.token.held || r.state !== 'operational') return;
  r.token.held = false;
  r.arena.reserve(HOLD_CANCEL_SIZE);
  const { representative, sequence } = r.ring;
  const cancel = { nodeId: r.me, representative, ringSequence: sequence };
  r.broadcast(encodeHoldCancel(cancel, r.arena.slab.view, r.arena.offset));
  r.counters.token_hold_cancel_tx++;
  // The representative does not hear its own multicast.
  if (r.isRepresentative) releaseHeldToken(r);
}

/** Sends the held token, at most once in a rotation: a flood of hold cancels must not multiply tokens. */
export function releaseHeldToken(r: RingContext): void {
  r.token.seqUnchanged = 0;
  if (!r.isRepresentative || !r.token.holdCancelDue) return;
  r.token.holdCancelDue = false;
  r.timers.hold.stop();
  resendToken(r);
}

/** Retransmits the last token. In the gather state there is none. */
export function resendToken(r: RingContext): void {
  if (r.state === 'gather' || r.left) return;
  r.transmitToken();
  r.timers.tokenRetransmit.start(r.settings.tokenRetransmit);
}
