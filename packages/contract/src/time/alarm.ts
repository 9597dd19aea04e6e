import type { Cluster } from '../ports/cluster.js';
import type { Timer, Timers } from '../ports/runtime.js';

/** Between two members: the first one acts when something is due, and the next one only if nothing was heard. */
const STAGGER_MS = 100;
const RETRY_MS = 1000;
const MAX_DELAY_MS = 2 ** 30;

/**
 * A timer that wakes a node at an agreed time, so that the node can tell the other members that this time has been
 * reached.
 */
export class Alarm {
  private readonly timer: Timer;
  private setFor: number | undefined;

  /**
   * @param due returns the agreed time at which the alarm is due, or Infinity if nothing is due
   * @param now returns the current agreed time
   */
  constructor(
    private readonly cluster: Cluster,
    timers: Timers,
    private readonly due: () => number,
    private readonly now: () => number,
    act: () => void,
  ) {
    this.timer = timers.timer(() => {
      if (now() < due()) return this.restart();
      this.setFor = undefined;
      // In case the message gets lost with its ring.
      this.timer.start(RETRY_MS);
      act();
    });
  }

  /** Reschedules the alarm. Call it whenever the result of `due` may have changed. */
  update(): void {
    const due = this.due();
    if (due === this.setFor) return;
    this.setFor = due;
    if (due === Infinity) return this.timer.stop();
    const { view, nodeId } = this.cluster;
    const stagger = Math.max(0, view.members.indexOf(nodeId)) * STAGGER_MS;
    // Whole milliseconds: a rest that is too small to change the sum of the clock would never pass.
    this.timer.start(Math.min(MAX_DELAY_MS, Math.max(1, Math.ceil(due - this.now())) + stagger));
  }

  restart(): void {
    this.setFor = undefined;
    this.update();
  }
}
