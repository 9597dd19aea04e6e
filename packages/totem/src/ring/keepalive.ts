import type { NodeId, Timer } from '@coterie/contract';
import { encodeNotice, Notice, NOTICE_SIZE } from '../wire/notice.js';
import type { RingContext } from './context.js';

/**
 * A node sends no joins once it has committed to a ring. If a third node then loses the token of that ring, the others
 * would take this node for failed too. So it sends keepalives until the ring is installed.
 */
export class Keepalive {
  private readonly timer: Timer;

  constructor(private readonly r: RingContext) {
    this.timer = r.ports.timers.timer(() => r.transitions.resume(() => this.send()));
  }

  /** The last join may be almost an interval old. */
  start(): void {
    const { membership, joinPace } = this.r;
    if (membership.proc.length > 2) this.timer.start(0.4 * joinPace.maxInterval);
  }

  stop(): void {
    this.timer.stop();
  }

  received(from: NodeId): void {
    const { state, membership, disturbances, lease, missedJoins, ports } = this.r;
    if (state === 'operational' || !membership.proc.includes(from) || membership.failed.includes(from))
      return;
    disturbances.record(from, ports.clock.now(), false);
    missedJoins.heard(from);
    lease.keepaliveReceived(from);
  }

  private send(): void {
    const { state, me, membership, joinPace, arena, ports } = this.r;
    if (state === 'gather' || state === 'operational') return;
    this.timer.start(joinPace.maxInterval);
    arena.reserve(NOTICE_SIZE);
    const { slab, offset } = arena;
    const length = encodeNotice(Notice.keepalive, me, slab.view, offset);
    for (const id of membership.newMembers) if (id !== me) ports.transport.unicast(id, slab, offset, length);
  }
}
