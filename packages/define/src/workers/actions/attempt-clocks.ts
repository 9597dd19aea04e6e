import { createHook, executionAsyncResource } from 'node:async_hooks';

/** The property of an async resource that holds the number of the attempt that has created it. */
const ATTEMPT = Symbol('attempt');
const NONE = 0;

interface Resource {
  [ATTEMPT]?: number;
}

/**
 * Measures the timeouts of the attempts that share this process. An attempt's clock stands still while a callback of
 * another attempt occupies the event loop.
 */
export class AttemptClocks {
  /** The attempt whose callback has begun last. Another thread can read it while that callback blocks. */
  readonly latest = new Int32Array(new SharedArrayBuffer(4));
  private readonly clocks = new Map<number, { timer: NodeJS.Timeout; busyMs: number }>();
  private current = NONE;
  private since = 0;
  /** The time that the callbacks of all attempts have taken. */
  private busyMs = 0;

  constructor() {
    // Callbacks nest, as with `AsyncResource.runInAsyncScope`.
    const outer: number[] = [];
    createHook({
      init: (_id, _type, _trigger, resource: Resource) => void (resource[ATTEMPT] = this.current),
      before: () => {
        outer.push(this.current);
        this.switchTo((this.latest[0] = (executionAsyncResource() as Resource)[ATTEMPT] ?? NONE));
      },
      after: () => {
        this.switchTo(outer.pop() ?? NONE);
        if (outer.length > 0) this.latest[0] = this.current;
      },
    }).enable();
  }

  /** Starts the clock of an attempt, and runs `begin` as its first callback. */
  start<T>(attempt: number, timeout: number, timedOut: () => void, begin: () => T): T {
    const outer = this.current;
    const deadline = performance.now() - this.busyMs + timeout;
    const check = (): void => {
      const left = deadline - (performance.now() - this.busyMs + clock.busyMs);
      if (left > 0) clock.timer = setTimeout(check, left);
      else timedOut();
    };
    const clock = { timer: setTimeout(check, timeout), busyMs: 0 };
    this.clocks.set(attempt, clock);
    this.switchTo(attempt);
    try {
      return begin();
    } finally {
      this.switchTo(outer);
    }
  }

  stop(attempt: number): void {
    clearTimeout(this.clocks.get(attempt)?.timer);
    this.clocks.delete(attempt);
  }

  private switchTo(attempt: number): void {
    if (attempt === this.current) return;
    const now = performance.now();
    if (this.current !== NONE) {
      const clock = this.clocks.get(this.current);
      if (clock !== undefined) clock.busyMs += now - this.since;
      this.busyMs += now - this.since;
    }
    this.current = attempt;
    this.since = now;
  }
}
