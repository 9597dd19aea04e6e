import type { Logger } from '@coterie/sdk';

/** The minimum interval between two log lines about a path, because each search on a lossy path may end differently. */
const LOG_INTERVAL_MS = 10_000;

/** Logs the changes of a path's MTU. */
export class MtuReport {
  private reported: number | undefined;
  private reportedAt = -Infinity;

  /** @param path names the path at the start of a sentence */
  constructor(
    private readonly path: string,
    private readonly log: Logger,
  ) {}

  /**
   * Records the result of a search. Sizes are in bytes, with the IP header.
   * @param tooLarge `knet_mtu`, if the path carries less
   */
  settled(size: number, tooLarge: number | undefined, now: number): void {
    const before = this.reported;
    if (size === before || now - this.reportedAt < LOG_INTERVAL_MS) return;
    this.reported = size;
    if (before === undefined && tooLarge === undefined) return;
    this.reportedAt = now;
    if (tooLarge === undefined) {
      this.log.info(`${this.path} has a new MTU: ${size} bytes instead of ${before}`);
    } else {
      this.log.warn(
        `${this.path} has a smaller MTU than totem.knet_mtu (${tooLarge}): packets have up to ${size} bytes. Raise the MTU, or remove knet_mtu`,
      );
    }
  }
}
