import type { Timer } from '@coterie/contract';
import type { FailureContext } from './context.js';

export const SAMPLES_PER_TOKEN = 5;
/** The shortest delay of a timer that indicates a pause. */
const MIN_PAUSE_MS = 10;
/**
 * The number and the interval of the samples after a pause. It does not divide the usual periods of a CPU quota. At the
 * normal interval, most pauses of a throttled process would end before the timer is due.
 */
const QUICK_SAMPLES = 4;
const QUICK_INTERVAL_MS = 37;

/**
 * Measures for how long this process does not run, by the delay of one timer. The ring and the layers above apply their
 * own thresholds to its samples.
 */
export class PauseDetector {
  private readonly timer: Timer;
  /** When this process was last seen running. */
  private last = 0;
  /** Milliseconds until the next sample. The token timeout may change meanwhile. */
  private interval = 0;
  private quickSamples = 0;

  constructor(private readonly r: FailureContext<'failureTimeout' | 'joins' | 'quarantine'>) {
    this.timer = r.createTimer(() => this.sample());
  }

  start(): void {
    const { settings, failureTimeout } = this.r;
    this.last = this.r.ports.clock.now();
    // A ring with lengthened timeouts has to see the pauses that the configured ones would not cover.
    const normal = Math.min(settings.token, failureTimeout.configured.token) / SAMPLES_PER_TOKEN;
    this.interval = this.quickSamples > 0 ? Math.min(normal, QUICK_INTERVAL_MS) : normal;
    this.timer.start(this.interval);
  }

  private sample(): void {
    const { r, interval } = this;
    const now = r.ports.clock.now();
    const elapsed = now - this.last;
    const late = elapsed - interval;
    const paused = late >= MIN_PAUSE_MS ? late : 0;
    const { token, join } = r.settings;
    // Each of the old joins in the sockets would begin a membership round (corosync e448603f).
    if (elapsed > token / 2 + interval) {
      this.r.joins.pausedAt = now;
      this.r.joins.ignoredUntil = now + join;
      r.ports.log.warn('this process was paused', { milliseconds: Math.round(elapsed) });
    }
    this.quickSamples = paused > 0 ? QUICK_SAMPLES : Math.max(0, this.quickSamples - 1);
    this.start();
    const { adaptive } = r.failureTimeout;
    adaptive.paused(paused);
    r.quarantine.sample();
    r.upcalls.sampled?.(interval, paused, late);
    if (r.state !== 'operational') return;
    if (adaptive.isExcessive) r.upcalls.timeoutsOutdated?.('shortenTimeouts');
    else if (r.failureTimeout.isOutdated) r.upcalls.timeoutsOutdated?.('timeoutsChanged');
  }
}
