import type { NodeId } from '@coterie/contract';
import type { CommitToken } from '../wire/commit-token.js';
import { decodeCommitToken } from '../wire/commit-token.js';
import type { Join } from '../wire/join.js';
import { decodeJoin } from '../wire/join.js';
import { commitTokenFits } from './commit.js';
import type { RingContext } from './context.js';
import { processJoin } from './gather.js';
import { isStaleGoodbye } from './goodbyes.js';
import { isSubset, nodeSet, sameSet } from './node-set.js';
import { isUnlisted } from './nodelists.js';
import { originateToken } from './recovery.js';
import { resendToken } from './token-hold.js';

/** The minimum interval between log lines about nodes that use another's id. */
const IMPOSTOR_LOG_INTERVAL_MS = 60_000;

/**
 * Handles a join or a LEAVE, in any state (totemsrp message_handler_memb_join).
 * @param sender the node that owns the packet's source address, or 0 if the transport does not know it
 */
export function receiveJoin(
  r: RingContext,
  view: DataView,
  offset: number,
  length: number,
  sender: NodeId,
): void {
  const { join, reason } = decodeJoin(view, offset, length);
  if (join === undefined) return r.counters.drop(reason);
  if (sender !== 0 && join.systemFrom !== sender) return refuseImpostor(r, join.systemFrom, sender);
  if (join.systemFrom === r.me) return;
  if (join.nodeId !== 0 && isUnlisted(r.settings, join.systemFrom)) return r.counters.drop('join_unlisted');
  if (isStaleGoodbye(r, join)) return r.counters.drop('join_stale_goodbye');
  if (r.quarantine.refuses(join.systemFrom)) return r.counters.drop('quarantined');
  const isLeave = join.nodeId === 0;
  r.upcalls.joinHeard?.(
    join.systemFrom,
    isLeave,
    join.crashed === true,
    isLeave && r.disk.hung.includes(join.systemFrom),
  );
  const now = r.ports.clock.now();
  if (!r.sequences.isPlausible(join.ringSequence, now, r.settings.token))
    return r.counters.drop('join_ring_seq');
  r.counters.memb_join_rx++;
  if (join.nodeId !== 0) r.sequences.record(join.systemFrom, join.ringSequence);
  // After a pause the queues are full of old joins, each of which would begin a membership round.
  if (now < r.joins.ignoredUntil) return r.counters.drop('join_after_pause');
  r.lease.silence.joinReceived(join.systemFrom, now);
  r.disturbances.record(join.systemFrom, now, join.nodeId === 0);
  if (r.state === 'operational') r.excluded.record(join.systemFrom, now);
  else r.excluded.joined(join);
  r.connectivity.record(join);
  r.missedJoins.joined(join);
  if (join.ringSequence > r.sequences.highest) r.sequences.highest = join.ringSequence;
  // A node from a higher ring repeats its join. This ring continues until the disk holds the next sequence.
  if (!r.disk.holdsNext && r.state === 'operational') {
    if (r.membership.members.includes(join.systemFrom) && join.ringSequence >= r.ring.sequence)
      r.disk.ringEnded();
    return r.counters.drop('join_before_disk');
  }

  switch (r.state) {
    case 'gather':
      if (failsFormerIncarnation(r, join)) return r.counters.drop('join_former_life');
      return processJoin(r, join);
    case 'operational':
      if (r.disturbances.waits(join.systemFrom, now)) return r.counters.drop('foreign_waits');
      if (concernsRing(r, join)) processJoin(r, join);
      return;
    case 'commit':
      if (concernsNewRing(r, join) || outgrowsNewRing(r, join) || leavesOut(r, join)) {
        processJoin(r, join);
        // The join may already have begun a round, which must be counted only once.
        if (isState(r, 'commit')) r.transitions.gather('joinInCommit');
      } else if (join.systemFrom === r.token.sentTo && r.timers.tokenRetransmit.running) {
        // The commit token was lost on its way to that node, or arrived before it had reached consensus.
        resendToken(r);
      }
      return;
    case 'recovery':
      if (concernsNewRing(r, join)) {
        clearFailedList(r, join);
        processJoin(r, join);
        r.transitions.gather('joinInRecovery');
      }
  }
}

/** Two nodes with the same id would evict each other forever, so only the one at the nodelist's address is accepted. */
function refuseImpostor(r: RingContext, claimed: NodeId, sender: NodeId): void {
  r.counters.drop('join_address');
  const now = r.ports.clock.now();
  if (now - r.joins.impostorLoggedAt < IMPOSTOR_LOG_INTERVAL_MS) return;
  r.joins.impostorLoggedAt = now;
  r.ports.log.error(
    `node ${sender} claims to be node ${claimed}, which has another address in the nodelist: its joins are ignored`,
  );
}

/**
 * A running ring ignores joins that declare this node failed, and old joins that a member sent before the ring
 * (corosync cfbb021e).
 */
function concernsRing({ me, membership, ring }: RingContext, join: Join): boolean {
  if (join.failed.includes(me)) return false;
  return !(membership.members.includes(join.systemFrom) && join.ringSequence < ring.sequence);
}

/**
 * Returns whether the join declares an earlier incarnation of this node failed. Such a join was in flight during the
 * restart. If this node answered in kind, the two would declare each other failed in turn.
 */
function failsFormerIncarnation({ me, firstSequence }: RingContext, { failed, ringSequence }: Join): boolean {
  return failed.includes(me) && ringSequence < firstSequence;
}

function concernsNewRing({ membership, ring }: RingContext, join: Join): boolean {
  // A daemon that died before the commit token reached it sends its LEAVE with the sequence of its old ring.
  const current = join.crashed === true || join.ringSequence >= ring.sequence;
  return current && membership.newMembers.includes(join.systemFrom);
}

/**
 * Returns whether a member of the new ring has learnt of more nodes since it agreed. It then waits for a larger ring,
 * and the commit token never completes its rotation. corosync waits for the token timeout here.
 */
function outgrowsNewRing({ membership }: RingContext, { systemFrom, proc }: Join): boolean {
  return membership.newMembers.includes(systemFrom) && !isSubset(proc, membership.proc);
}

/**
 * Returns whether a member has declared a node of the new ring failed, and so refuses its commit token. That may be this
 * node: one that receives but cannot send sees consensus. corosync waits for the token timeout here, and keeps its
 * quorum meanwhile.
 */
function leavesOut(
  { membership, oldRing }: RingContext,
  { systemFrom, failed, ringSequence }: Join,
): boolean {
  const { members, newMembers } = membership;
  const isMember = members.includes(systemFrom) && newMembers.includes(systemFrom);
  return isMember && failed.some((id) => newMembers.includes(id)) && ringSequence >= oldRing.sequence;
}

/**
 * Clears the failed list when a join shows that a member has installed the new ring and cleared its own. Otherwise the
 * members would keep passing the list to each other, and all later rings would exclude the same nodes.
 */
function clearFailedList({ membership }: RingContext, join: Join): void {
  if (isSubset(membership.failed, join.failed)) return;
  membership.proc = membership.newMembers;
  membership.failed = [];
}

/** Defeats the compiler's narrowing, which does not see that a call changes the state. */
function isState(r: RingContext, state: RingContext['state']): boolean {
  return r.state === state;
}

/** Handles a commit token, in any state (totemsrp message_handler_memb_commit_token). */
export function receiveCommitToken(r: RingContext, view: DataView, offset: number, length: number): void {
  const { token, reason } = decodeCommitToken(view, offset, length);
  if (token === undefined) return r.counters.drop(reason);
  r.counters.memb_commit_token_rx++;
  if (r.state === 'gather') {
    // This node's next join asks for the token again.
    if (commitTokenFits(r, token) && !r.lease.awaitsLeases) r.transitions.commit(token);
  } else if (r.state === 'commit') {
    if (isComplete(r, token)) r.transitions.recovery(token);
  } else if (r.recovery !== undefined) {
    if (isComplete(r, token)) originateToken(r, r.recovery);
  }
}

/** Returns whether this is the token of the ring that this node has committed to, with the entries of all members. */
function isComplete({ membership, ring }: RingContext, token: CommitToken): boolean {
  return (
    token.representative === ring.representative &&
    token.ringSequence === ring.sequence &&
    token.membIndex === token.members.length &&
    sameSet(nodeSet(token.members), membership.newMembers)
  );
}
