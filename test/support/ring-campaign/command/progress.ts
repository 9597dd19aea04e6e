import { paint } from '@coterie/cli-kit';
import type { Results } from '../index.js';
import { impossible, ringEvents, ringStates } from '@coterie/testkit/internal';

/** Milliseconds between two updates of the bar on a terminal. */
const REDRAW_INTERVAL = 250;
/** Milliseconds between two lines without a terminal. */
const LINE_INTERVAL = 10_000;
/** Characters of the bar. */
const WIDTH = 24;
/** The units of time, each with its length in seconds. */
const UNITS = [
  ['d', 86_400],
  ['h', 3600],
  ['min', 60],
] as const;

/** Number of possible pairs of a state and an event. */
const POSSIBLE_PAIRS = ringStates.reduce(
  (sum, state) => sum + ringEvents.filter((event) => impossible(state, event) === undefined).length,
  0,
);

/** Shows the progress of a campaign on standard error: as a bar on a terminal, else as a line from time to time. */
export class Progress {
  private readonly began = performance.now();
  private readonly doneBefore: number;
  private readonly terminal = process.stderr.isTTY;
  private shown = -Infinity;

  /** @param total number of schedules of the campaign, with those that earlier runs have done */
  constructor(
    private readonly results: Results,
    private readonly total: number,
    private readonly done: () => number,
  ) {
    this.doneBefore = done();
    if (!this.terminal) this.shown = this.began;
  }

  /** Call this after each schedule. */
  update(): void {
    const now = performance.now();
    if (now - this.shown < (this.terminal ? REDRAW_INTERVAL : LINE_INTERVAL)) return;
    this.shown = now;
    process.stderr.write(this.terminal ? `\r\x1b[2K${this.bar()} ${this.line()}` : `${this.line()}\n`);
  }

  /** Removes the bar, before other output and at the end. */
  clear(): void {
    if (this.terminal) process.stderr.write('\r\x1b[2K');
    this.shown = -Infinity;
  }

  private bar(): string {
    const full = Math.floor((WIDTH * this.done()) / Math.max(1, this.total));
    return `${'█'.repeat(full)}${paint.quiet('░'.repeat(WIDTH - full))}`;
  }

  private line(): string {
    const { figures, failures, pairs } = this.results;
    const done = this.done();
    const rate = (done - this.doneBefore) / ((performance.now() - this.began) / 1000);
    const left = rate > 0 ? duration((this.total - done) / rate) : '?';
    return [
      `${done}/${this.total}`,
      `${rate.toFixed(1)}/s, ${left} left`,
      `${short(figures.events)} events`,
      `${short(figures.packets)} packets`,
      `${duration(figures.simulated / 1000)} simulated`,
      `coverage ${pairs}/${POSSIBLE_PAIRS}`,
      failures.length === 0 ? 'no failures' : paint.bad(`${failures.length} failures`),
    ].join(' · ');
  }
}

/** Writes seconds in the largest unit that gives at least 2. */
export function duration(seconds: number): string {
  const [name, size] = UNITS.find(([, each]) => seconds >= 2 * each) ?? ['s', 1];
  return `${Math.round(seconds / size)} ${name}`;
}

/** Writes 12345678 as 12.3M. */
function short(count: number): string {
  const [name, size] = (
    [
      ['G', 1e9],
      ['M', 1e6],
      ['k', 1e3],
    ] as const
  ).find(([, each]) => count >= each) ?? ['', 1];
  return size === 1 ? `${count}` : `${(count / size).toFixed(1)}${name}`;
}
