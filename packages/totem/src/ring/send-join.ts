import { encodedJoinSize, encodeJoin, type Join } from '../wire/join.js';
import type { RingContext } from './context.js';
import type { FailureContext } from './failure/context.js';
import { isUnlisted } from './failure/nodelists.js';
import { without } from './node-set.js';

/** The fields of the context that a broadcast needs. */
export type Sending = 'arena' | 'broadcast' | 'counters';

/**
 * Broadcasts a LEAVE: a join from node 0, whose sender is the last of the failed nodes (totemsrp
 * memb_leave_message_send).
 */
export function broadcastLeave(
  r: Pick<RingContext, Sending | 'me' | 'ring' | 'membership'>,
  ringSequence = r.ring.sequence,
): void {
  const { proc, failed } = r.membership;
  sendJoin(r, {
    nodeId: 0,
    systemFrom: r.me,
    proc: [...without(proc, [r.me])],
    failed: [...without(failed, [r.me]), r.me],
    ringSequence,
  });
}

export function ownJoin({ me, membership, ring, settings, upcalls }: FailureContext): Join {
  return {
    nodeId: me,
    systemFrom: me,
    proc: [...membership.proc],
    failed: [...membership.failed],
    ringSequence: ring.sequence,
    unlisted: membership.failed.filter((id) => isUnlisted(settings, id)),
    ...(upcalls.quorum?.() && { grantsLeases: true }),
  };
}

export function sendJoin(r: Pick<RingContext, Sending>, join: Join): void {
  r.arena.reserve(encodedJoinSize(join));
  r.broadcast(encodeJoin(join, r.arena.slab.view, r.arena.offset));
  r.counters.memb_join_tx++;
}
