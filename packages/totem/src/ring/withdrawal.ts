import type { Timer } from '@coterie/contract';
import type { RingContext } from './context.js';
import { union, without, type NodeSet } from './node-set.js';
import { votesOf } from './nodelists.js';
import { broadcastLeave } from './send-join.js';

/** Token timeouts that a node stays away: at first, and at most. Each return can stall the others again. */
const FIRST_ABSENCE = 8;
const MAX_ABSENCE = 64;

/** Do these nodes have more than half of the votes of all nodes that are listed or members? */
export function areMajority({ settings, membership }: RingContext, nodes: NodeSet): boolean {
  const sum = (ids: NodeSet): number => ids.reduce((all, id) => all + votesOf(settings, id), 0);
  return 2 * sum(nodes) > sum(union(membership.newMembers, [...(settings.votes?.keys() ?? [])]));
}

/**
 * A member that holds the ring up leaves it, and neither hears nor answers the others for a while. It forms a ring alone before
 * it says goodbye, so it has lost quorum when they continue. An eviction by the others could not promise that order.
 */
export class Withdrawal {
  /** Packets of other nodes are dropped, and none goes to them. */
  active = false;
  /** The last absence in milliseconds, and when it ends on the clock. */
  private absence = 0;
  private until = -Infinity;
  private readonly goodbye: Timer;
  private readonly comeBack: Timer;

  constructor(private readonly r: RingContext) {
    this.goodbye = r.ports.timers.timer(() =>
      r.transitions.resume(() => {
        // Without the goodbye, the others wait as they do for a dead node.
        if (r.state !== 'operational') return;
        this.active = false;
        broadcastLeave(r);
        this.active = true;
      }),
    );
    this.comeBack = r.ports.timers.timer(() => (this.active = false));
  }

  /** Returns the milliseconds for which this node stays away; 0 if it stays, because the others would have no majority. */
  begin(): number {
    const { r } = this;
    if (this.active || !areMajority(r, without(r.membership.newMembers, [r.me]))) return 0;
    const { token } = r.settings;
    const now = r.ports.clock.now();
    const relapse = now - this.until < MAX_ABSENCE * token;
    this.absence = relapse ? Math.min(2 * this.absence, MAX_ABSENCE * token) : FIRST_ABSENCE * token;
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
