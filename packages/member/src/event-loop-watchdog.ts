import type { Duplex } from 'node:stream';
import type { Log } from './log.js';

const TICKS_PER_TIMEOUT = 10;

/**
 * Ends the connections that hold a program's leases, such as locks, when its event loop has been blocked for too long.
 */
export class EventLoopWatchdog {
  private readonly streams = new Set<Duplex>();
  /** Ticks since the ping that has no answer. Ticks do not count a pause of the whole process, as a clock would. */
  private waited: number | undefined;

  constructor(
    private readonly timeoutMs: number,
    private readonly ping: () => void,
    private readonly log: Log,
  ) {
    setInterval(() => this.tick(), timeoutMs / TICKS_PER_TIMEOUT).unref();
  }

  watch(stream: Duplex): void {
    this.streams.add(stream);
    stream.once('close', () => this.streams.delete(stream));
  }

  answered(): void {
    this.waited = undefined;
  }

  private tick(): void {
    if (this.waited === undefined) {
      this.waited = 0;
      this.ping();
    } else if (++this.waited >= TICKS_PER_TIMEOUT && this.streams.size > 0) {
      this.log(
        'warn',
        `COTERIE_W_MEMBER_STALL: the event loop of the program was blocked for ${this.timeoutMs} ms: its locks are released`,
      );
      for (const stream of this.streams) stream.destroy();
      this.streams.clear();
    }
  }
}
