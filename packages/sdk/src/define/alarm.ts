import type { Timer } from '../ports/runtime.js';
import type { Ports } from './ports.js';

/** Between two members: the first one acts when something is due, and the next one only if nothing was heard. */
const STAGGER_MS = 100;
const RETRY_MS = 1000;
const MAX_DELAY_MS = 2 ** 30;

/** Wakes a node when the engine has something to do without a call. */
export class Alarm {
  private readonly timer: Timer;
  private setFor: number | undefined;

  /** @param due and `now` in agreed time */
  constructor(
    private readonly ports: Ports,
    private readonly due: () => number,
    private readonly now: () => number,
    act: () => void,
  ) {
    this.timer = ports.Timers.timer(() => {
      if (now() < due()) return this.restart();
      this.setFor = undefined;
      act();
      // In case that gets lost with its ring.
      this.timer.start(RETRY_MS);
    });
  }

  /** What is due may have changed. */
  update(): void {
    const due = this.due();
    if (due === this.setFor) return;
    this.setFor = due;
    if (due === Infinity) return this.timer.stop();
    const { view, nodeId } = this.ports.Cluster;
    const stagger = Math.max(0, view.members.indexOf(nodeId)) * STAGGER_MS;
    this.timer.start(Math.min(MAX_DELAY_MS, Math.max(1, Math.ceil(due - this.now())) + stagger));
  }

  restart(): void {
    this.setFor = undefined;
    this.update();
  }
}
