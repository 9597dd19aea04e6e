import type { ThreadLane } from '../../workers/queries/thread-lane.js';
import type { Ports } from '../ports.js';

/** An import that hangs must not hold up a rollout: commands work without the thread. */
const MAX_UNREADY_MS = 10_000;

/** Has a query thread import the engine before the node is ready, so that no first query waits for that. */
export function warmUp(lane: ThreadLane, { Owner, Timers }: Ports): void {
  // The definition may inject the engine's own owner, and give that a reason too.
  const owner = Owner?.child();
  const end = (): void => {
    timeout.stop();
    void owner?.end('its queries are loaded');
  };
  const timeout = Timers.timer(end);
  timeout.start(MAX_UNREADY_MS);
  owner?.setUnready('its query thread is starting');
  lane.preload(end);
}
