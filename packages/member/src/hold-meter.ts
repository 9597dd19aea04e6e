import type { Clock, Observations } from '@coterie/sdk';

/** Two intervals count as equal within this share. */
const TOLERANCE = 0.02;
/** Milliseconds. Shorter intervals are no hold, or belong to a timeout below corosync's default. */
const MIN_HOLD_MS = 500;

/**
 * Finds the token timeout of a node that does not tell it. The first node of an idle ring holds the token for a fixed
 * share of its timeout in each rotation (totemconfig.c: `hold`). A lost token or a paused node does not give the same
 * interval twice.
 */
export class HoldMeter {
  private unwatch: (() => void) | undefined;

  /** @param measured gets the timeout in milliseconds */
  constructor(
    private readonly observations: Observations,
    private readonly clock: Clock,
    private readonly measured: (token: number) => void,
  ) {}

  start(): void {
    this.stop();
    let last = this.clock.now();
    let before = 0;
    this.unwatch = this.observations.watch({
      tokenForwarded: () => {
        const now = this.clock.now();
        const interval = now - last;
        if (interval > MIN_HOLD_MS && Math.abs(interval - before) < TOLERANCE * interval) {
          this.stop();
          this.measured(Math.round(((Math.min(interval, before) + 10) / 0.8) * 4.2));
        }
        [last, before] = [now, interval];
      },
      stateChanged: () => (before = 0),
      synchronisationEnded: () => undefined,
    });
  }

  stop(): void {
    this.unwatch?.();
    this.unwatch = undefined;
  }
}
