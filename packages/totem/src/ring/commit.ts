import type { NodeId, RingId } from '@coterie/contract';
import { commitTokenSize, encodeCommitToken, type CommitToken } from '../wire/commit-token.js';
import { seqLt } from '../wire/sequence.js';
import { FlowState, type RingContext } from './context.js';
import { exclude } from './failure/exclusion-policy.js';
import { prepareGoodbye } from './failure/goodbyes.js';
import { Preference } from './failure/preference.js';
import { stateReasons } from './gather-reasons.js';
import { nodeSet, sameSet, without } from './node-set.js';
import { RING_SEQUENCE_STEP } from './ring-sequences.js';

/**
 * Returns the token route of the new ring. Only the representative calls it, after consensus. If no route exists, it
 * returns undefined, and may exclude one end of a broken link.
 */
export function chooseRoute(r: RingContext): readonly NodeId[] | undefined {
  const { membership, ring } = r;
  const { proc, failed, consensus } = membership;
  // A node that has received a commit token puts that ring sequence into its next join.
  const taken = (member: NodeId) => (consensus.get(member) ?? 0) >= ring.sequence;
  const { isComplete } = r.connectivity;
  const isBroken = (from: NodeId, to: NodeId): boolean => isComplete && r.connectivity.isBroken(from, to);
  const { route, brokenHop } = r.routes.choose(without(proc, failed), taken, isBroken);
  // Without a route, the ends of the reported links declare each other failed at their consensus timeout.
  if (brokenHop === undefined) return route;
  const preference = new Preference(r);
  const [out, stays] = [...brokenHop].sort((a, b) => preference.compare(a, b)) as [NodeId, NodeId];
  exclude(r, [[out, stays]]);
  return undefined;
}

/** Creates the commit token with which the representative proposes a ring (totemsrp memb_state_commit_token_create). */
export function createCommitToken(r: RingContext, members: readonly NodeId[]): CommitToken {
  return {
    nodeId: r.me,
    tokenSeq: 0,
    representative: r.me,
    ringSequence: r.sequences.highest + RING_SEQUENCE_STEP,
    retransFlag: 0,
    membIndex: 0,
    members,
    entries: members.map(() => ({
      representative: 0,
      ringSequence: 0,
      aru: 0,
      highDelivered: 0,
      receivedFlag: 0,
    })),
  };
}

/**
 * Enters the commit state at the commit token's first rotation, and records which messages of the old ring this node
 * has (totemsrp memb_state_commit_enter).
 */
export function enterCommit(r: RingContext, token: CommitToken): void {
  const { timers } = r;
  r.membership.newMembers = nodeSet(token.members);
  r.membership.route = token.members;
  r.failureTimeout.vote(token);
  fillEntry(r, token);
  keepCommitToken(r, token);

  timers.join.stop();
  timers.joinDelay.stop();
  r.keepalive.start();
  r.joins.ownDue = false;
  timers.consensus.stop();
  r.ring = { representative: token.representative, sequence: token.ringSequence };
  r.committedAt = r.ports.clock.now();
  if (!r.isRepresentative) r.routes.interrupted();
  r.sequences.highest = r.ring.sequence;
  r.flow = new FlowState();
  r.counters.commit_entered++;
  r.enter('commit', stateReasons.commit);
  timers.tokenLoss.start(r.settings.token);
  const { ring } = r;
  r.disk.holds(ring.sequence);
  r.ports.ringIds.reserve(ring.sequence, (error) =>
    r.transitions.resume(() => forwardCommitToken(r, ring, error)),
  );
}

/** Forwards the commit token once the ring id is on stable storage. Otherwise a restarted node could reuse the id. */
function forwardCommitToken(r: RingContext, ring: RingId, error: Error | undefined): void {
  // If the disk was slower than the other nodes' timeout, they are forming another ring by now.
  if (r.state !== 'commit' || r.ring !== ring) return;
  if (error !== undefined) return r.fail(error);
  prepareGoodbye(r);
  r.resend.quickly();
  r.transmitToken();
}

/** Fills this node's entry (totemsrp memb_state_commit_token_update). */
function fillEntry({ oldRing, order }: RingContext, token: CommitToken): void {
  const index = token.membIndex;
  const mine = token.entries[index]!;
  mine.representative = oldRing.representative;
  mine.ringSequence = oldRing.sequence;
  mine.aru = order.aru;
  mine.highDelivered = order.highDelivered;
  mine.receivedFlag = order.aru === order.highSeqReceived ? 1 : 0;

  // A member that is behind another one from the same old ring lacks messages.
  const sameOldRing = token.entries
    .slice(0, index + 1)
    .filter((e) => e.representative === mine.representative && e.ringSequence === mine.ringSequence);
  const highest = sameOldRing.reduce((aru, e) => (seqLt(aru, e.aru) ? e.aru : aru), mine.aru);
  for (const entry of sameOldRing) if (seqLt(entry.aru, highest)) entry.receivedFlag = 0;
  token.membIndex = index + 1;
}

/** Stores this commit token for transmission and retransmission to the next member. */
export function keepCommitToken(r: RingContext, token: CommitToken): void {
  token.nodeId = r.me;
  token.tokenSeq = (token.tokenSeq + 1) >>> 0;
  const next = token.members[(token.members.indexOf(r.me) + 1) % token.members.length]!;
  r.arena.reserve(commitTokenSize(token.members.length, token));
  r.keepToken(next, encodeCommitToken(token, r.arena.slab.view, r.arena.offset));
  r.counters.memb_commit_token_tx++;
}

/** Returns whether this node, in the gather state, may commit to the ring of this token. */
export function commitTokenFits({ me, membership, ring }: RingContext, token: CommitToken): boolean {
  return (
    sameSet(nodeSet(token.members), without(membership.proc, membership.failed)) &&
    token.ringSequence > ring.sequence &&
    // The members fill the token in order, so it is this node's turn if the first empty entry is its own.
    token.members[token.membIndex] === me
  );
}
