import { seqLt } from '../wire/sequence.js';
import type { RingContext } from './context.js';

/**
 * Returns the first invariant that is violated. All of them hold between two external calls, whatever packets arrive.
 * The ring checks after every batch of packets, timer and request, so this makes only a few comparisons and allocates
 * nothing.
 */
export function brokenInvariant(r: RingContext): string | undefined {
  const { state, membership, order, token } = r;
  if ((state === 'recovery') !== (r.recovery !== undefined))
    return 'there is a recovery in the recovery state and in no other';
  if (seqLt(order.highSeqReceived, order.aru)) return 'the aru is at most the highest number received';
  if (seqLt(order.highDelivered, order.queue.released)) return 'only delivered messages have been freed';
  if (state === 'gather') {
    if (!token.discarded) return 'tokens have no effect in the gather state';
    if (!membership.proc.includes(r.me)) return 'this node is among the nodes that it has heard of';
  } else if (!membership.newMembers.includes(r.me)) return 'this node is a member of its ring';
  if (state === 'operational' && r.ring !== r.oldRing) return 'the running ring is the one installed last';
  return undefined;
}
