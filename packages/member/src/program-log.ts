import { HANDOVER_WAIT_CODE, SESSIONS_ENDED_CODE, SLOW_HANDLER_CODE } from '@coterie/core';
import type { Timer, Timers } from '@coterie/sdk';
import type { Log, LogLevel, Origin } from './log.js';
import { LASTING_WAIT_MS, READY_CODE } from './quorum-watch.js';

/** Milliseconds for which slow handlers are collected. The executive reports one a minute for each engine. */
const SUMMARY_DELAY_MS = 10_000;
/** The longest first run of a handler that is put down to V8's compiler: half of the members' token timeout. */
const COLD_HANDLER_MS = 200;

/** Passes the executive's lines on, and chooses the warnings for the author of a program instead of an operator. */
export class ProgramLog {
  /** The longest duration since the last summary, by subsystem. */
  private readonly slow = new Map<string, number>();
  private readonly wereSlow = new Set<string>();
  private isSummaryDue = false;
  private readonly summary: Timer;
  /** The warnings of waiting engines, by reason. The last engine's wins, because the program's own engines come last. */
  private readonly waits = new Map<string, string>();
  private readonly lastingWait: Timer;
  private hasAnnouncedWait = false;

  constructor(
    private readonly log: Log,
    timers: Timers,
  ) {
    this.summary = timers.timer(() => this.summarise());
    this.lastingWait = timers.timer(() => {
      for (const line of this.waits.values()) log('warn', line);
      this.waits.clear();
    });
  }

  write(level: LogLevel, message: string, { subsystem, fields }: Origin): void {
    const { code, ms } = fields;
    // Two lines are dropped: `QuorumWatch` reports the quorum, and a program knows that its own clients are disconnected.
    if (subsystem === 'quorum' && 'members' in fields) return;
    if (subsystem === 'ipc' && level === 'info' && 'engine' in fields) return;
    if (code === 'COTERIE_W_STATE_WAITS' && level === 'warn') {
      this.waits.set(message.slice(subsystem.length), message);
      if (!this.lastingWait.running) this.lastingWait.start(LASTING_WAIT_MS);
      return;
    }
    // The session of every client that connects before the first quorum ends, and the client connects again by itself.
    const isRoutine = code === SESSIONS_ENDED_CODE || code === SLOW_HANDLER_CODE;
    const isKnownWait = this.hasAnnouncedWait && subsystem === 'member';
    const isOfExecutive = code === SLOW_HANDLER_CODE || subsystem === 'main' || subsystem === 'ipc';
    this.log(
      isRoutine || isKnownWait ? 'info' : level,
      isOfExecutive ? message.replaceAll(/\bcmap\b/g, 'confdb') : message,
    );
    if (code === READY_CODE) this.forgetWaits();
    else if (code === SLOW_HANDLER_CODE)
      this.noteSlow(subsystem === 'cmap' ? 'confdb' : subsystem, Number(ms));
    else if (code === HANDOVER_WAIT_CODE && !this.hasAnnouncedWait) {
      this.hasAnnouncedWait = true;
      this.log(
        'warn',
        `COTERIE_W_MEMBER_LEAVING: waits up to ${Number(ms) / 1000} s for another replica to take over its data (settings.quorum.handover_timeout)`,
      );
    }
  }

  /** Called when the node has ended. */
  flush(): void {
    this.forgetWaits();
    this.summarise();
  }

  private forgetWaits(): void {
    this.lastingWait.stop();
    this.waits.clear();
  }

  private noteSlow(name: string, ms: number): void {
    if (this.slow.size === 0) this.summary.start(SUMMARY_DELAY_MS);
    this.slow.set(name, Math.max(ms, this.slow.get(name) ?? 0));
    this.isSummaryDue ||= ms > COLD_HANDLER_MS || this.wereSlow.has(name);
    this.wereSlow.add(name);
  }

  private summarise(): void {
    this.summary.stop();
    const parts = [...this.slow].sort(([, a], [, b]) => b - a).map(([name, ms]) => `${ms} ms in ${name}`);
    this.slow.clear();
    if (!this.isSummaryDue) return;
    this.isSummaryDue = false;
    this.log(
      'warn',
      `COTERIE_W_MEMBER_SLOW: a busy machine or a slow handler has delayed this replica: ${parts.join(', ')}`,
    );
  }
}
