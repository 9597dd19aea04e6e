import type { Timer, Timers } from '@coterie/sdk';

/** The time that a holder has to notice the end of its connection. */
export const LOCK_DELAY_MS = 200;

/**
 * A program can outlive its node, and then learns of the loss from its closed connection. The others hear the node's
 * LEAVE at the same moment. So the locks that it held are announced to nobody for a while: the lock-delay of Burrows,
 * "The Chubby lock service for loosely-coupled distributed systems", 2006. The table is not affected, so the members
 * need not agree on the time.
 */
export class LockDelay {
  private readonly names = new Set<string>();
  private readonly timer: Timer;

  constructor(timers: Timers, over: () => void) {
    this.timer = timers.timer(() => {
      this.names.clear();
      over();
    });
  }

  begin(name: string): void {
    this.names.add(name);
    this.timer.start(LOCK_DELAY_MS);
  }

  covers(name: string): boolean {
    return this.names.has(name);
  }
}
