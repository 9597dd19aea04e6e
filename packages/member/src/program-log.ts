import { HANDOVER_WAIT_CODE, SESSIONS_ENDED_CODE, SLOW_HANDLER_CODE } from '@coterie/core';
import type { Timer, Timers } from '@coterie/sdk';
import type { Log, LogLevel, Origin } from './log.js';

/** Milliseconds for which slow handlers are collected. The executive reports one a minute for each engine. */
const SUMMARY_DELAY_MS = 10_000;

/** Passes the executive's lines on, and chooses the warnings for the author of a program instead of an operator. */
export class ProgramLog {
  /** The longest duration since the last summary, by subsystem. */
  private readonly slow = new Map<string, number>();
  private readonly summary: Timer;
  private hasAnnouncedWait = false;

  constructor(
    private readonly log: Log,
    timers: Timers,
  ) {
    this.summary = timers.timer(() => this.flush());
  }

  write(level: LogLevel, message: string, { subsystem, code, ms }: Origin): void {
    // The session of every client that connects before the first quorum ends, and the client connects again by itself.
    this.log(code === SESSIONS_ENDED_CODE || code === SLOW_HANDLER_CODE ? 'info' : level, message);
    if (code === SLOW_HANDLER_CODE) {
      if (this.slow.size === 0) this.summary.start(SUMMARY_DELAY_MS);
      this.slow.set(subsystem, Math.max(Number(ms), this.slow.get(subsystem) ?? 0));
    } else if (code === HANDOVER_WAIT_CODE && !this.hasAnnouncedWait) {
      this.hasAnnouncedWait = true;
      this.log(
        'warn',
        `COTERIE_W_MEMBER_LEAVING: waits up to ${Number(ms) / 1000} s for another replica to take over its data (settings.quorum.handover_timeout)`,
      );
    }
  }

  flush(): void {
    this.summary.stop();
    if (this.slow.size === 0) return;
    const parts = [...this.slow].sort(([, a], [, b]) => b - a).map(([name, ms]) => `${ms} ms in ${name}`);
    this.slow.clear();
    this.log(
      'warn',
      `COTERIE_W_MEMBER_SLOW: a busy machine or a slow handler has delayed this replica: ${parts.join(', ')}`,
    );
  }
}
