import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@coterie/test-support';
import type { Tally } from './tally.js';

/** Far more than the timeouts within one round. */
const LAST_ROUND_MS = 120_000;

/** Repeats rounds of work at a steady pace. Each loop has one round in flight, so a slow cluster builds no backlog. */
export class Pacer {
  private stopped = false;
  private readonly running = new Set<{ kind: string }>();

  /** @param rate multiplies all frequencies */
  constructor(
    private readonly tally: Tally,
    private readonly rate: number,
  ) {}

  repeat(kind: string, perSecond: number, work: () => Promise<unknown>): void {
    void this.loop(kind, 1000 / perSecond / this.rate, work);
  }

  async stop(): Promise<void> {
    this.stopped = true;
    const stuck = (): string => `the end of ${[...this.running].map(({ kind }) => kind).join(', ')}`;
    await until(() => this.running.size === 0, stuck, LAST_ROUND_MS);
  }

  private async loop(kind: string, periodMs: number, work: () => Promise<unknown>): Promise<void> {
    const loop = { kind };
    this.running.add(loop);
    while (!this.stopped) {
      // The jitter keeps the loops from running in lockstep.
      await Promise.all([this.tally.round(kind, work), sleep(periodMs * (0.5 + Math.random()))]);
    }
    this.running.delete(loop);
  }
}
