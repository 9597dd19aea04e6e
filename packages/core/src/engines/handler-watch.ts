import type { Clock } from '@coterie/contract';
import type { Guard } from './guard.js';

/** The minimum interval between two warnings about one engine. */
const WARNING_INTERVAL_MS = 60_000;

/** Marks these warnings for a host that sums them up. */
export const SLOW_HANDLER_CODE = 'slow-handler';

type Watched = Pick<Guard, 'log' | 'slow'>;

/**
 * Logs handlers that block the event loop for long. The token does not move meanwhile, and the other members may
 * declare this node failed.
 */
export class HandlerWatch {
  /** When the current handler began, or the previous one ended. */
  private since = 0;
  /** True from the first handler of a turn of the event loop to the end of the turn. */
  private running = false;
  private readonly warned = new Map<Watched, number>();

  /** @param budget returns the milliseconds that a handler may take */
  constructor(
    private readonly clock: Clock,
    private readonly budget: () => number,
  ) {}

  /**
   * Handlers follow each other closely within a turn, so one reading of the clock serves as the end of one and the
   * start of the next.
   */
  begin(): void {
    if (this.running) return;
    this.running = true;
    this.since = this.clock.now();
    void Promise.resolve().then(() => (this.running = false));
  }

  end(engine: Watched, handler: string): void {
    const now = this.clock.now();
    if (now - this.since > this.budget()) this.over(engine, handler, now);
    this.since = now;
  }

  private over(engine: Watched, handler: string, now: number): void {
    engine.slow.value++;
    const last = this.warned.get(engine);
    if (last !== undefined && now - last < WARNING_INTERVAL_MS) return;
    this.warned.set(engine, now);
    const ms = Math.round(now - this.since);
    engine.log.warn(`${handler} blocked the node for ${ms} ms; it may take ${Math.round(this.budget())} ms`, {
      code: SLOW_HANDLER_CODE,
      ms,
    });
  }
}
