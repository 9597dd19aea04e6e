import type { PacketQueue } from '../packets/packet-queue.js';
import { SORT_QUEUE_SIZE } from '../packets/sort-queue.js';
import type { OrfToken } from '../wire/orf-token.js';
import { seqLt } from '../wire/sequence.js';
import type { RingContext } from './context.js';

/** Returns the queue from which this node sends at a token visit. */
export function sendQueueOf(r: RingContext): PacketQueue {
  return r.recovery === undefined ? r.groups.sendQueue : r.recovery.unsent;
}

/**
 * Returns how many packets at the end of that queue must wait for a later visit. A recovering node with a gap does not
 * know which old messages have been sent. Under packet loss, many such nodes would each add a copy, and all members
 * would have to receive all copies.
 */
export function withheld({ recovery, order }: RingContext, token: OrfToken): number {
  if (recovery === undefined || !seqLt(order.aru, token.seq)) return 0;
  return Math.min(recovery.redundant, recovery.unsent.length);
}

/**
 * Returns how many packets this node may send at this visit. Its share of the window is its share of the ring's backlog
 * (Totem §7.4; totemsrp fcc_calculate). Also records this node's backlog for {@link accountSent}.
 */
export function transmitsAllowed(r: RingContext, token: OrfToken): number {
  const { maxMessages, maxMessagesAlone = maxMessages } = r.settings;
  const { flow, groups, membership } = r;
  // Each member has a packet or two for every step of a synchronisation, and its own gaps in recovery. Programs wait for
  // both.
  const windowSize = Math.max(
    r.settings.windowSize,
    groups.synchronising || r.recovery !== undefined ? 2 * membership.newMembers.length : 0,
  );
  const alone = token.fcc === flow.transmitCount && token.backlog === flow.previousBacklog;
  // This is unsigned, as in totemsrp, so a count above the window does not stop the ring.
  const free = (windowSize - token.fcc) >>> 0;
  let allowed = Math.min(maxMessages, free);
  flow.currentBacklog = sendQueueOf(r).length - withheld(r, token);
  // The window still has room for a node that begins to send.
  if (alone && r.recovery === undefined && maxMessagesAlone > maxMessages) return maxMessagesAlone;
  const backlog = (token.backlog + flow.currentBacklog - flow.previousBacklog) >>> 0;
  if (backlog !== 0) {
    const share = Math.floor((windowSize * flow.previousBacklog) / backlog);
    if (share > 0) allowed = Math.min(allowed, share);
  }
  return allowed;
}

/**
 * Limits `allowed` so that the unstable messages of the ring fit into its sort queue. corosync lets them fill the whole
 * queue, and Coterie a quarter: recovery retransmits those of all merging rings, some of them twice, and frees none
 * before it ends. If they did not fit, it would never end.
 */
export function withinSortQueue(r: RingContext, token: OrfToken, allowed: number): number {
  const most = r.recovery === undefined ? SORT_QUEUE_SIZE / 4 : SORT_QUEUE_SIZE - 1;
  return Math.max(0, Math.min(allowed, most - ((token.seq - r.order.queue.released) >>> 0)));
}

/** Adds what this node has sent to the token's counts (totemsrp fcc_token_update). */
export function accountSent(r: RingContext, token: OrfToken, sent: number): void {
  const { flow } = r;
  token.fcc = (token.fcc + sent - flow.transmitCount) >>> 0;
  token.backlog = (token.backlog + flow.currentBacklog - flow.previousBacklog) >>> 0;
  flow.transmitCount = sent;
  flow.previousBacklog = flow.currentBacklog;
  flow.congestion.visited(token.seq);
}
