import type { Timer } from '@coterie/contract';
import type { RingContext } from './context.js';
import { union, without, type NodeSet } from './node-set.js';
import { votesOf } from './nodelists.js';
import { broadcastLeave } from './send-join.js';

/** The initial and the maximum duration of a withdrawal, in token timeouts. Each return can stall the others again. */
const MIN_ABSENCE_TIMEOUTS = 8;
const MAX_ABSENCE_TIMEOUTS = 64;

/** Returns whether these nodes have more than half of the votes of all listed nodes and members. */
export function areMajority({ settings, membership }: RingContext, nodes: NodeSet): boolean {
  const sum = (ids: NodeSet): number => ids.reduce((all, id) => all + votesOf(settings, id), 0);
  return 2 * sum(nodes) > sum(union(membership.newMembers, [...(settings.votes?.keys() ?? [])]));
}

/**
 * A member that stalls the ring leaves it, and neither receives nor sends for a while. It forms a singleton ring before
 * it sends its LEAVE, so it has lost quorum when the others continue. An eviction by the others could not guarantee
 * that order.
 */
export class Withdrawal {
  /** Whether packets from and to other nodes are dropped. */
  active = false;
  /** The duration of the last withdrawal in milliseconds, and the time at which it ends. */
  private absence = 0;
  private until = -Infinity;
  private readonly goodbye: Timer;
  private readonly comeBack: Timer;

  constructor(private readonly r: RingContext) {
    this.goodbye = r.ports.timers.timer(() =>
      r.transitions.resume(() => {
        // Without the LEAVE, the others wait as they do for a dead node.
        if (r.state !== 'operational') return;
        this.active = false;
        broadcastLeave(r);
        this.active = true;
      }),
    );
    this.comeBack = r.ports.timers.timer(() => (this.active = false));
  }

  /**
   * Returns the duration of the withdrawal in milliseconds, or 0 if this node stays because the others would have no
   * majority.
   */
  begin(): number {
    const { r } = this;
    if (this.active || !areMajority(r, without(r.membership.newMembers, [r.me]))) return 0;
    const { token } = r.settings;
    const now = r.ports.clock.now();
    const relapse = now - this.until < MAX_ABSENCE_TIMEOUTS * token;
    this.absence = relapse
      ? Math.min(2 * this.absence, MAX_ABSENCE_TIMEOUTS * token)
      : MIN_ABSENCE_TIMEOUTS * token;
    this.until = now + this.absence;
    this.active = true;
    this.goodbye.start(token / 4);
    this.comeBack.start(this.absence);
    r.membership.proc = [r.me];
    r.membership.failed = [];
    r.transitions.gather('withdrawal');
    return this.absence;
  }

  stop(): void {
    this.goodbye.stop();
    this.comeBack.stop();
  }
}
