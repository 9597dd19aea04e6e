import { headerNodeId } from '../wire/header.js';
import { MCAST_SIZE, wantsSafe } from '../wire/mcast.js';
import { seqLt } from '../wire/sequence.js';
import type { MessageOrder, Recovery, RingContext } from './context.js';
import { areMajority } from './failure/nodelists.js';
import { stateReasons } from './gather-reasons.js';
import { without, type NodeSet } from './node-set.js';
import { adoptRecovered } from './recovery.js';

/**
 * Enters the operational state, and installs the new ring. The layer above gets the rest of the old ring up to the
 * first gap, the transitional configuration, the survivors' messages after the gap, and the regular configuration
 * (extended virtual synchrony; the order of steps is that of totemsrp memb_state_operational_enter).
 */
export function enterOperational(r: RingContext, recovery: Recovery): void {
  const { membership } = r;
  const { old, survivors } = recovery;
  membership.consensus.clear();
  adoptRecovered(r, recovery);

  deliver(r, old);
  const left = without(membership.members, survivors);
  const joined = without(membership.newMembers, survivors);
  const members = membership.newMembers;
  membership.members = members;
  r.upcalls.configuration({ kind: 'transitional', ring: r.ring, members: survivors, left, joined: [] });
  r.groups.awaitSynchronised();
  deliver(r, old, survivors);
  r.groups.transitional();
  r.groups.drop(left);
  if (left.length + joined.length === 0 && areMajority(r, members)) r.disturbances.renewBackoffs();
  startRing(r, recovery);
  r.counters.operational_entered++;
  r.counters.continuous_gather = 0;
  r.enter('operational', stateReasons.operational);
  r.upcalls.configuration({ kind: 'regular', ring: r.ring, members, left: [], joined });
}

/** Replaces the old ring. The new ring's messages so far only encapsulated old ones, so they count as delivered. */
function startRing(r: RingContext, recovery: Recovery): void {
  const { order, membership } = r;
  recovery.old.queue.clear();
  let highest = order.highSeqReceived;
  while (highest !== r.startSeq && !order.queue.has(highest)) highest = (highest - 1) >>> 0;
  order.highDelivered = highest;
  order.queue.release(highest);
  r.acks.beginRing();
  r.token.lastAru = r.startSeq;
  r.disturbances.ringFormed();
  r.oneWayLinks.ringFormed(membership.newMembers);
  r.excluded.ringFormed(membership.newMembers);
  r.lease.end();
  r.failureTimeout.installed();
  membership.reset(membership.newMembers);
  r.oldRing = r.ring;
  r.recovery = undefined;
}

/**
 * Delivers the messages of the last installed ring in order, up to the first gap (totemsrp messages_deliver_to_app).
 * @param survivors given when that ring ends, so that gaps are skipped. After a gap only the survivors' messages are
 * delivered, because those of other nodes may depend on a missing one.
 */
export function deliver(r: RingContext, order: MessageOrder, survivors?: NodeSet): void {
  const { queue, highSeqReceived: end } = order;
  const { packet } = r.scratch;
  while (seqLt(order.highDelivered, end) && !r.left) {
    const seq = (order.highDelivered + 1) >>> 0;
    if (!queue.get(seq, packet)) {
      if (survivors === undefined) return;
      order.highDelivered = seq;
      continue;
    }
    order.highDelivered = seq;
    const { offset, length } = packet;
    const view = packet.slab!.view;
    const from = headerNodeId(view, offset);
    if (survivors?.includes(from) === false) continue;
    r.ports.observer?.delivered(r.oldRing, seq, from, view, offset, length);
    r.deliversSafe = wantsSafe(view, offset);
    r.groups.deliver(from, view, offset + MCAST_SIZE, length - MCAST_SIZE);
  }
}
