import type { Clock } from '../ports/runtime.js';

/**
 * The time that this node puts on its messages. A state's time begins at the wall clock of the node that sends its first step,
 * and then follows the monotonic clocks. So no timer runs early because a node's wall clock is wrong, or is set.
 */
export class AgreedClock {
  /** From the monotonic clock to the agreed time. Undefined: this node has heard no member yet. */
  private offset: number | undefined;

  constructor(private readonly clock: Clock) {}

  /** @param least the time of the state */
  read(least: number): number {
    const { clock, offset } = this;
    return Math.max(least, Math.floor(offset === undefined ? clock.wall() : clock.now() + offset));
  }

  /** The agreed time is at least this. */
  heard(time: number): void {
    this.offset = Math.max(this.offset ?? -Infinity, time - this.clock.now());
  }
}
