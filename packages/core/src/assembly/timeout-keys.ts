import { value, type Clock, type Database, type Timer, type Timers } from '@coterie/contract';

const FORMER_UNTIL = 'runtime.ring.former_timeouts_until';

export interface TimeoutKeysPorts {
  readonly database: Database;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns this node's timeouts, or those of the ring if they are longer. */
  timeouts(): { readonly token: number; readonly consensus: number };
  /** Returns `Totem.formerTimeouts`. */
  former(): number;
}

/**
 * Publishes the timeouts in force, and the time until which a failover can take as long as with the former timeouts.
 * The keys never show less than this node's configuration, because tools derive a watchdog's timeout from them, and
 * `failure_timeout` can cease to apply with any ring.
 */
export class TimeoutKeys {
  private readonly expiry: Timer;

  constructor(private readonly ports: TimeoutKeysPorts) {
    this.expiry = ports.timers.timer(() => this.update());
  }

  /** Call this when the configuration or the ring has changed. */
  update(): void {
    const { database, clock } = this.ports;
    const timeouts = this.ports.timeouts();
    for (const name of ['token', 'consensus'] as const) {
      const key = `runtime.config.totem.${name}`;
      const milliseconds = Math.ceil(timeouts[name]);
      if (database.get(key)?.value !== milliseconds) database.set(key, value.u32(milliseconds));
    }
    const remaining = Math.ceil(this.ports.former());
    if (remaining > 0) {
      database.set(FORMER_UNTIL, value.u64(BigInt(Math.round(clock.wall() + remaining))));
      this.expiry.start(remaining);
    } else {
      database.delete(FORMER_UNTIL);
      this.stop();
    }
  }

  stop(): void {
    this.expiry.stop();
  }
}
