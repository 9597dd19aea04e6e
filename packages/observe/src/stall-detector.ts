import { ValueType, value, type Clock, type Database, type Logger } from '@coterie/contract';

const KEPT = 10;

/**
 * Reports when the process has not run for a large part of the token timeout: the other members may have taken it for
 * dead. As corosync does, it keeps the last ten cases under `stats.schedmiss.`, the newest as number 0.
 */
export class StallDetector {
  private readonly stalls: { timestamp: bigint; delay: number }[] = [];

  /**
   * @param token returns the effective token timeout in milliseconds
   * @param noticed is told how long the process did not run
   */
  constructor(
    private readonly clock: Clock,
    private readonly database: Database,
    private readonly log: Logger,
    private readonly token: () => number,
    private readonly noticed: (milliseconds: number) => void = () => undefined,
  ) {}

  /** Forgets all cases. */
  clear(): void {
    this.stalls.length = 0;
    for (const key of this.database.keys('stats.schedmiss.')) this.database.delete(key);
  }

  /** @param paused milliseconds for which the process has not run, as the ring has measured them */
  sampled(paused: number): void {
    const threshold = 0.8 * this.token();
    if (paused <= threshold) return;
    this.noticed(paused);
    this.log.warn(
      `the daemon was paused for ${Math.round(paused)} ms (more than ${Math.round(threshold)} ms): ` +
        'the other members may have formed a ring without this node. If this happens often, set a longer totem.token.',
    );
    this.stalls.unshift({ timestamp: BigInt(Math.round(this.clock.wall())), delay: paused });
    this.stalls.length = Math.min(this.stalls.length, KEPT);
    this.stalls.forEach(({ timestamp, delay }, index) => {
      this.database.set(`stats.schedmiss.${index}.timestamp`, value.u64(timestamp));
      this.database.set(`stats.schedmiss.${index}.delay`, { type: ValueType.float, value: delay });
    });
  }
}
