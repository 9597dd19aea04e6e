import type { GatherReason, NodeId } from '@coterie/contract';
import { MAX_NODES } from '../wire/header.js';
import type { Join } from '../wire/join.js';
import { chooseRoute, createCommitToken } from './commit.js';
import type { MembershipState, RingContext } from './context.js';
import { resolveConflicts, isConfirmed, isDoubtful } from './failure/exclusion-policy.js';
import { isUnlisted } from './failure/nodelists.js';
import { describeReason } from './gather-reasons.js';
import { isSubset, nodeSet, sameSet, union, without, type NodeSet } from './node-set.js';
import { abandonRecovery } from './recovery.js';
import { ownJoin, sendJoin } from './send-join.js';

/**
 * Enters the gather state, which begins a membership round. The nodes exchange their processor lists and failed lists
 * until they reach consensus (Totem §6.2; totemsrp memb_state_gather_enter).
 */
export function enterGather(r: RingContext, reason: GatherReason): void {
  const { membership, timers } = r;
  if (r.state === 'operational' || r.state === 'recovery') r.lease.begin();
  if (r.recovery !== undefined) abandonRecovery(r, r.recovery);
  // Another node can end the attempt long before its token counts as lost.
  if (r.state === 'commit' && r.ports.clock.now() - r.committedAt < r.settings.token / 2)
    r.routes.interrupted();
  r.token.discarded = true;
  r.contradicted = false;
  membership.proc = union(membership.proc, [r.me]);
  // Only other members know these nodes. Waiting for their joins would stop the ring for the consensus timeout.
  const unlisted = without(membership.proc, membership.members).filter((id) => isUnlisted(r.settings, id));
  membership.declareFailed(unlisted, 'unlisted');
  const refused = membership.proc.filter((id) => r.peers.isRefused(id, r.ports.clock.now()));
  membership.declareFailed(refused, 'refused');
  r.connectivity.gathering();
  timers.tokenLoss.stop();
  r.lateToken.stop();
  timers.tokenRetransmit.stop();
  timers.merge.stop();
  membership.consensus.clear();
  membership.consensus.set(r.me, r.ring.sequence);
  r.counters.gather_entered++;
  r.counters.continuous_gather++;
  r.enter('gather', describeReason(reason), reason);
  if (r.absence.awaitsDisk) {
    for (const timer of Object.values(timers)) timer.stop();
    r.joins.ownDue = false;
    return;
  }
  scheduleJoin(r, true);
  r.joins.roundBegan = r.ports.clock.now();
  startConsensusTimer(r);
}

/**
 * Starts the consensus timeout. Each change of the lists restarts it, but not for nodes that this one has not heard at
 * all. Otherwise it would declare them failed just when its neighbours declare it failed for disagreeing.
 */
function startConsensusTimer({ connectivity, joins, settings, timers }: RingContext): void {
  const remaining = settings.consensus - connectivity.waited;
  // After the change, the representative may be able to route the token around the broken links.
  const grace = 2 * settings.join + settings.sendJoin;
  const delay = Math.max(remaining, grace + Math.min(0, remaining));
  joins.awaitsUnheard = delay > 0 && delay < settings.consensus && connectivity.unheard.length > 0;
  timers.consensus.start(joins.awaitsUnheard ? delay : settings.consensus);
}

/**
 * Sends a join now, or after a random delay within `send_join`, which spreads the joins of nodes that start together.
 * That delay may exceed `join`.
 */
export function scheduleJoin(r: RingContext, hasChanged: boolean): void {
  const { sendJoin } = r.settings;
  const { wait } = r.joinPace;
  if (sendJoin === 0 && wait <= 0) broadcastJoin(r);
  else if (!r.timers.joinDelay.running)
    r.timers.joinDelay.start(Math.max(wait, sendJoin && r.ports.random.below(sendJoin)));
  r.timers.join.start(r.joinPace.next(hasChanged));
}

export function broadcastJoin(r: RingContext): void {
  const join = ownJoin(r);
  // The others may act on this list even after a reload has changed the nodelist.
  if (join.unlisted?.length) r.peers.unlisted.set(r.me, join.unlisted);
  sendJoin(r, r.connectivity.isReportDue ? { ...join, unheard: r.connectivity.unheard } : join);
  r.joinPace.sent();
  r.joins.ownDue = true;
}

/** Processes this node's own join like any other. That is how a single node forms its ring. */
export function processOwnJoin(r: RingContext): void {
  r.joins.ownDue = false;
  if (r.state === 'gather') processJoin(r, ownJoin(r));
}

/** Compares a join with this node's own lists (Totem §6.2; totemsrp memb_join_process). */
export function processJoin(r: RingContext, join: Join): void {
  const { membership } = r;
  const from = join.systemFrom;
  const proc = nodeSet(join.proc);
  const failed = nodeSet(join.failed);
  if (from !== r.me) {
    r.peers.unlisted.record(from, join.unlisted?.length ? join.unlisted : undefined);
    r.lease.joinReceived(join);
  }
  if (r.state === 'gather' && join.nodeId !== 0 && from !== r.me) resolveConflicts(r, join);

  if (sameSet(proc, membership.proc) && sameSet(failed, membership.failed)) {
    if (join.nodeId !== 0) membership.consensus.set(from, join.ringSequence);
    if (r.state === 'gather' && consensusAgreed(membership)) {
      r.lease.silence.allAgree();
      if (membership.failedToReceive) {
        // Unlike in the paper, a node that cannot receive declares itself failed and forms a singleton ring.
        membership.failedToReceive = false;
        membership.reset([r.me]);
        return r.transitions.commit(createCommitToken(r, [r.me]));
      }
      if (without(membership.proc, membership.failed)[0] === r.me && !r.lease.holdsBack) {
        const route = chooseRoute(r);
        // Return before the broadcast below. This node processes its own joins, so it would otherwise loop forever.
        if (route === undefined) return;
        // The commit cancels a delayed join, which may be the only one that informs a member of its eviction.
        if (r.timers.joinDelay.running && membership.failed.length > 0) broadcastJoin(r);
        return r.transitions.commit(createCommitToken(r, route));
      }
    }
  } else if (
    !(isSubset(proc, membership.proc) && isSubset(failed, membership.failed)) &&
    !membership.failed.includes(from)
  ) {
    if (learn(r, join, proc, failed)) return r.transitions.gather('joinWithNews');
  }
  if (r.state === 'operational') r.transitions.gather('join');
}

/**
 * Merges the lists of a join into this node's. Returns false if they add nothing. A new round would then be useless:
 * two foreign nodes that disagree about the failed nodes would answer each other's joins forever. The consensus timeout
 * separates them instead.
 */
function learn(r: RingContext, join: Join, proc: NodeSet, failed: NodeSet): boolean {
  const from = join.systemFrom;
  const { me, membership, disturbances } = r;
  // Longer lists name nodes that do not exist, and a join with such a list would be refused everywhere.
  if (union(membership.proc, proc).length > MAX_NODES || union(membership.failed, failed).length > MAX_NODES)
    return false;
  const before = membership.proc.length + membership.failed.length;
  membership.proc = union(membership.proc, proc);
  if (join.nodeId === 0) membership.proc = union(membership.proc, r.quarantine.left(from));
  if (failed.includes(me)) {
    membership.declareFailed([from], 'accuser');
    r.lease.declaredFailed(from, without(proc, failed));
  }
  // Only members of this ring know which of its nodes have failed.
  else if (membership.members.includes(from)) {
    // A member that has restarted, or was left out of the last attempt, knows nothing of the current leases.
    const restarted = r.lease.restarts.members.has(from);
    const believed = failed.filter((id) => {
      if (id === from) return true;
      if (restarted && r.lease.protects([id]) > 0) return false;
      return (!isDoubtful(r, id, from) && !r.lease.isExtended(id)) || isConfirmed(r, id, from);
    });
    const added = without(believed, union(membership.failed, [from]));
    for (const id of added) disturbances.declaredFailed(id, from);
    membership.declareFailed(believed, 'adopted');
    r.lease.adopted(added);
  } else {
    const absent = without(failed, membership.members).filter((id) => isKnownAbsent(r, id));
    membership.declareFailed(absent, 'adopted');
  }
  return membership.proc.length + membership.failed.length > before;
}

/** Returns whether another ring's verdict on this node is credible. Waiting for its join would cost a consensus timeout. */
function isKnownAbsent(r: RingContext, id: NodeId): boolean {
  if (r.disk.hung.includes(id) || r.quarantine.nodes.includes(id)) return true;
  // This node's quarantine has just ended because a member left. It ignored that LEAVE, so a silent node is that member.
  return r.withdrawal.isJustReleased && !r.peers.hasRecentJoin(id, r.ports.clock.now(), r.lease.silence.gap);
}

/**
 * Returns whether all live nodes have the same lists as this node. A node that has declared itself failed forms a
 * singleton ring and needs no other node, even if it has declared all of them failed (corosync d4db2ea5).
 */
export function consensusAgreed({ proc, failed, consensus, failedToReceive }: MembershipState): boolean {
  const alive = without(proc, failed);
  return (alive.length > 0 || failedToReceive) && alive.every((id) => consensus.has(id));
}

/**
 * Handles the consensus timeout, at which nodes that have not agreed are declared failed (totemsrp
 * memb_state_consensus_timeout_expired).
 */
export function consensusTimedOut(r: RingContext): void {
  const { membership, connectivity, joins } = r;
  const elapsed = r.ports.clock.now() - joins.roundBegan;
  if (joins.awaitsUnheard && (connectivity.unheard.length === 0 || !connectivity.isComplete)) {
    joins.awaitsUnheard = false;
    return r.timers.consensus.start(Math.max(0, r.settings.consensus - elapsed));
  }
  r.counters.consensus_timeouts++;
  if (consensusAgreed(membership)) {
    // There is consensus, but the representative's commit token has not arrived. It gets another token timeout.
    membership.consensus.clear();
    membership.consensus.set(r.me, r.ring.sequence);
    r.timers.tokenLoss.start(r.settings.token);
    return;
  }
  const missing = without(membership.proc, membership.failed).filter((id) => !membership.consensus.has(id));
  const silent =
    joins.awaitsUnheard && elapsed < r.settings.consensus
      ? r.failureTimeout.overdue(connectivity.unheard, connectivity.waited)
      : r.failureTimeout.overdue(missing, elapsed);
  if (silent.length === 0 && missing.length > 0) return r.timers.consensus.start(r.settings.token / 4);
  // A join has begun this round, so a member that is cut off may not even have missed the token yet.
  const lease = Math.max(r.lease.protects(silent), r.disk.deferredFor);
  if (lease > 0) return r.timers.consensus.start(lease);
  membership.declareFailed(silent, 'consensusTimeout');
  r.lease.evicted(silent);
  r.transitions.gather('consensusTimeout');
}
