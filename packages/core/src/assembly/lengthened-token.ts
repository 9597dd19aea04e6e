import { value, type Database, type Logger, type Timer, type Timers } from '@coterie/contract';

const KEY = 'runtime.ring.lengthened_token';

/**
 * Publishes the token timeout that the ring has lengthened: to operators, and to the transport, whose links would
 * otherwise go down in a pause.
 */
export class LengthenedToken {
  /** The timeout in milliseconds, or undefined if the configured one applies. */
  token: number | undefined;
  private readonly publish: Timer;

  constructor(database: Database, timers: Timers, log: Logger, reconfigureTransport: () => void) {
    this.publish = timers.timer(() => {
      reconfigureTransport();
      if (this.token === undefined) {
        database.delete(KEY);
        log.info('the configured token timeout applies again');
      } else {
        database.set(KEY, value.u32(this.token));
        log.warn(`members were paused repeatedly, so the token timeout is ${this.token} ms for now`);
      }
    });
  }

  changed(token: number | undefined): void {
    this.token = token;
    // This is deferred, because the transport may be delivering packets.
    this.publish.start(0);
  }
}
