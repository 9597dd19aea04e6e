import type { Log } from './log.js';

/** Milliseconds of waiting until the first warning, and between further ones. */
export const FIRST_WARNING_MS = 3000;
export const WARNING_INTERVAL_MS = 30_000;

/** Says what a member waits for, once that has taken some seconds. */
export class WaitWarning {
  private due = performance.now() + FIRST_WARNING_MS;

  constructor(private readonly log: Log) {}

  waits(what: string): void {
    if (performance.now() < this.due) return;
    this.due = performance.now() + WARNING_INTERVAL_MS;
    this.log('warn', `COTERIE_W_MEMBER_WAITING: waits for ${what}`);
  }

  reset(): void {
    this.due = performance.now() + FIRST_WARNING_MS;
  }
}
