import type { Log } from './log.js';

/** Milliseconds of waiting until the first warning, and between further ones. */
export const FIRST_WARNING_MS = 3000;
export const WARNING_INTERVAL_MS = 30_000;

/** Says what a member waits for, once that has taken some seconds, and again soon after the cause has changed. */
export class WaitWarning {
  private since = performance.now();
  private last: string | undefined;

  constructor(private readonly log: Log) {}

  waits(what: string): void {
    const now = performance.now();
    if (now - this.since < (what === this.last ? WARNING_INTERVAL_MS : FIRST_WARNING_MS)) return;
    [this.since, this.last] = [now, what];
    this.log('warn', `COTERIE_W_MEMBER_WAITING: waits for ${what}`);
  }

  reset(): void {
    [this.since, this.last] = [performance.now(), undefined];
  }
}
