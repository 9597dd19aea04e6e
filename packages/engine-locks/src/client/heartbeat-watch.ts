import type { Heartbeat } from '../wire.js';

const CHECKS_PER_TIMEOUT = 16;
/** After a pause of this process, heartbeats may wait unread. They get this many turns of the event loop. */
const MIN_CHECKS = 4;

/** Notices that the heartbeats of the daemon have stopped while this program has locks. */
export class HeartbeatWatch {
  /** Undefined until the daemon has answered the request for heartbeats. */
  private terms: Heartbeat | undefined;
  private heardAt = 0;
  private silentChecks = 0;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly hasLocks: () => boolean,
    private readonly expired: (terms: Heartbeat) => void,
  ) {}

  /** The daemon has sent a heartbeat, or has granted a lock. */
  heard(terms = this.terms): void {
    if (terms === undefined) return;
    if (terms.timeout !== this.terms?.timeout) this.stop();
    this.terms = terms;
    this.heardAt = performance.now();
    this.silentChecks = 0;
    if (this.timer !== undefined || !this.hasLocks()) return;
    const interval = terms.timeout / CHECKS_PER_TIMEOUT;
    this.timer = setInterval(() => this.check(interval), interval).unref();
  }

  private check(interval: number): void {
    if (!this.hasLocks()) return this.stop();
    const terms = this.terms!;
    const isDue = performance.now() + interval >= this.heardAt + terms.timeout;
    if (++this.silentChecks >= MIN_CHECKS && isDue) this.expired(terms);
  }

  private stop(): void {
    clearInterval(this.timer);
    this.timer = undefined;
  }
}
