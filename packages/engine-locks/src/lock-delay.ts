import type { Timer, Timers } from '@coterie/sdk';

/**
 * A program can outlive its node, and then learns of the loss from its closed connection. The others hear the node's
 * LEAVE at the same moment. So the locks that it held are announced to nobody for a while: the lock-delay of Burrows,
 * "The Chubby lock service for loosely-coupled distributed systems", 2006. The table is not affected, so the members
 * need not agree on the time.
 */
export class LockDelay {
  private readonly names = new Set<string>();
  private readonly timer: Timer;

  constructor(
    timers: Timers,
    private readonly ms: number,
    over: () => void,
  ) {
    this.timer = timers.timer(() => {
      this.names.clear();
      over();
    });
  }

  begin(name: string): void {
    this.names.add(name);
    this.timer.start(this.ms);
  }

  covers(name: string): boolean {
    return this.names.has(name);
  }
}
