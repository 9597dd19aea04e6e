import { randomBytes } from 'node:crypto';
import type { Timer, Timers } from '@coterie/contract';
import type { ClientHost, LocalReads } from './host.js';

const MAX_TIMER_MS = 2 ** 31 - 1;

/** Timers that do not keep the process running. */
export const systemTimers: Timers = {
  timer(expire: () => void): Timer {
    let handle: NodeJS.Timeout | undefined;
    const stop = (): void => {
      clearTimeout(handle);
      handle = undefined;
    };
    return {
      get running() {
        return handle !== undefined;
      },
      start(milliseconds) {
        stop();
        handle = setTimeout(
          () => (stop(), expire()),
          Math.min(Math.max(0, milliseconds), MAX_TIMER_MS),
        ).unref();
      },
      stop,
    };
  },
};

/** Runs a client on the timers and the event loop of Node.js. */
export class SystemHost implements ClientHost {
  private callsUnderway = 0;
  /** The one handle that keeps the program running. */
  private keepAlive: NodeJS.Timeout | undefined;

  constructor(
    readonly connect: ClientHost['connect'],
    readonly reads?: LocalReads,
  ) {}

  now(): number {
    return performance.now();
  }

  /**
   * When called from a promise's continuation, `step` runs after the continuations of all calls that were
   * answered together.
   */
  soon(step: () => void): void {
    // Under load, the calls of all requests in this turn of the event loop share a frame.
    if (this.callsUnderway > 1) setImmediate(step);
    else queueMicrotask(() => process.nextTick(step));
  }

  id(): string {
    return randomBytes(12).toString('base64url');
  }

  end(): void {
    clearInterval(this.keepAlive);
    this.reads?.close();
  }

  waiting(calls: number, listening: boolean): void {
    this.callsUnderway = calls;
    if (calls > 0 || listening) (this.keepAlive ??= setInterval(() => undefined, MAX_TIMER_MS)).ref();
    else this.keepAlive?.unref();
  }

  timer(expire: () => void): Timer {
    return systemTimers.timer(expire);
  }
}
