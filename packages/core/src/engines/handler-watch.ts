import type { Clock } from '@coterie/contract';
import type { Guard } from './guard.js';

/** Milliseconds between two warnings about one engine. */
const WARNING_INTERVAL = 60_000;

type Watched = Pick<Guard, 'log' | 'slow'>;

/**
 * Logs handlers that block the event loop for long. The token does not move meanwhile, and the other members may take
 * this node for dead.
 */
export class HandlerWatch {
  /** When the handler has begun, or the one before it has ended. */
  private since = 0;
  /** True from the first handler of a turn of the event loop to the end of the turn. */
  private running = false;
  private readonly warned = new Map<Watched, number>();

  /** @param budget returns the milliseconds that a handler may take */
  constructor(
    private readonly clock: Clock,
    private readonly budget: () => number,
  ) {}

  /** Handlers follow each other closely within a turn. So the clock, which takes long to read, is read once for each. */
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
    if (last !== undefined && now - last < WARNING_INTERVAL) return;
    this.warned.set(engine, now);
    engine.log.warn(
      `${handler} blocked the daemon for ${Math.round(now - this.since)} ms; it may take ${Math.round(this.budget())} ms`,
    );
  }
}
