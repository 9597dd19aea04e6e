import type { Join } from '../wire/join.js';
import { MCAST_ENCAPSULATED, type McastHeader } from '../wire/mcast.js';
import type { MergeDetect } from '../wire/merge-detect.js';
import type { RingContext } from './context.js';
import { isStaleGoodbye } from './failure/goodbyes.js';
import { isUnlisted } from './failure/nodelists.js';
import { scheduleJoin } from './gather.js';

/**
 * The gate for joins and LEAVEs. Returns the reason to drop one, or undefined if the membership protocol processes it.
 * A join from an acceptable sender counts as evidence even if a later check drops it.
 */
export function joinRefusal(r: RingContext, join: Join): string | undefined {
  const { systemFrom: from, ringSequence } = join;
  const isLeave = join.nodeId === 0;
  if (!isLeave && isUnlisted(r.settings, from)) return 'join_unlisted';
  // A node that stops may return with another release.
  if (isLeave) r.peers.refusedUntil.delete(from);
  else if (r.peers.isRefused(from, r.ports.clock.now())) return 'refused';
  if (isStaleGoodbye(r, join)) return 'join_stale_goodbye';
  if (r.quarantine.refuses(from)) return 'quarantined';
  r.upcalls.joinHeard?.(from, isLeave, join.crashed === true, isLeave && r.disk.hung.includes(from));
  const now = r.ports.clock.now();
  if (!r.sequences.isPlausible(ringSequence, now, r.settings.token)) return 'join_ring_seq';
  r.counters.memb_join_rx++;
  if (!isLeave) {
    r.peers.sequence.record(from, ringSequence);
    r.peers.ignoresRenewals.record(from, join.grantsLeases ? undefined : true);
  }
  // After a pause the queues are full of old joins, each of which would begin a membership round.
  if (now < r.joins.ignoredUntil) return 'join_after_pause';
  r.lease.silence.joinReceived(from, now);
  if (isLeave) r.peers.joinedAt.delete(from);
  else r.peers.joinedAt.record(from, now);
  if (r.state === 'operational') r.excluded.record(from, now);
  else r.excluded.joined(join);
  r.connectivity.record(join);
  r.missedJoins.joined(join);
  r.lease.joinHeard(join);
  if (r.disk.defers(from, ringSequence)) return 'join_before_disk';
  if (ringSequence > r.sequences.highest) r.sequences.highest = ringSequence;
  // The sender repeats its join. This ring continues until the disk holds the next sequence.
  if (!r.disk.holdsNext && r.state === 'operational') {
    if (r.membership.members.includes(from) && ringSequence >= r.ring.sequence) r.disk.ringEnded();
    return 'join_before_disk';
  }
  if (r.state === 'gather' && failsFormerIncarnation(r, join)) return 'join_former_life';
  return r.state === 'operational' && r.disturbances.waits(from) ? 'foreign_waits' : undefined;
}

/** The same gate for a packet of another ring, which may add its sender to a membership round as a join does. */
export function foreignRefusal(r: RingContext, packet: McastHeader | MergeDetect): string | undefined {
  const { systemFrom: from, representative, ringSequence: sequence } = packet;
  if (isUnlisted(r.settings, from)) return 'foreign_unlisted';
  if (r.peers.isRefused(from, r.ports.clock.now())) return 'refused';
  if (r.quarantine.refuses(from)) return 'quarantined';
  r.excluded.record(from, r.ports.clock.now());
  r.lease.foreignPacketReceived(from, representative, sequence);
  const isInRecovery = 'encapsulated' in packet && packet.encapsulated === MCAST_ENCAPSULATED;
  // With a join, the representative proposes the ring, and another node asks for the commit token that it has refused.
  if (!isInRecovery && r.lease.foreignRingInstalled(from, sequence) && r.timers.join.running)
    scheduleJoin(r, false);
  if (r.state !== 'operational') return undefined;
  // Ring sequences only grow, so a member's packet from a lower ring is an old one that was delayed.
  if (from === r.me || (r.membership.members.includes(from) && sequence < r.ring.sequence))
    return 'foreign_delayed';
  if (r.disk.defers(from, sequence) || !r.disk.holdsNext) return 'foreign_before_disk';
  if (r.disturbances.waits(from)) return 'foreign_waits';
  return r.disturbances.allow(from) ? undefined : 'foreign_too_often';
}

/**
 * Returns whether the join declares an earlier incarnation of this node failed. Such a join was in flight during the
 * restart. If this node answered in kind, the two would declare each other failed in turn.
 */
function failsFormerIncarnation({ me, firstSequence }: RingContext, { failed, ringSequence }: Join): boolean {
  return failed.includes(me) && ringSequence < firstSequence;
}
