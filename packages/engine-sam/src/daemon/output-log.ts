import type { Clock, Limit, Logger, Refusals } from '@coterie/sdk';
import { printable } from '@coterie/sdk/portable';
import { OUTPUT_LINES, REASON_ROOM, clip } from '../client-wire.js';

const WARNING_INTERVAL_MS = 10_000;
const OUTPUT_RATE: Limit = {
  name: 'output_rate',
  what: 'Output of a supervised program was dropped, because it has exceeded the rate limit of the log.',
  hint: 'The log names the program. Redirect its output in "command", or set "output: inherit".',
};

/** Logs the output of a program, and remembers its last lines. */
export class OutputLog {
  private tail: readonly string[] = [];
  private dropped = 0;
  private warnedAt = -Infinity;

  constructor(
    private readonly log: Pick<Logger, 'warn' | 'info'>,
    private readonly clock: Clock,
    private readonly refusals: Refusals | undefined,
  ) {}

  write(lines: readonly string[], dropped: number): void {
    this.dropped += dropped;
    if (dropped > 0) this.refusals?.report(OUTPUT_RATE);
    if (this.clock.now() - this.warnedAt >= WARNING_INTERVAL_MS) this.warn();
    const texts = lines
      .map((line) => printable(line.replaceAll('\t', '  ').trimEnd()))
      .filter((text) => text !== '');
    // The bar tells the program's words from those of its supervisor.
    for (const text of texts) this.log.info(`| ${text}`);
    this.tail = [...this.tail, ...texts].slice(-OUTPUT_LINES);
  }

  /** Ends the output of one run, and returns its last lines. */
  close(): string {
    this.warn();
    const last = this.tail.map((line) => clip(line, REASON_ROOM)).join('\n');
    this.tail = [];
    return last;
  }

  private warn(): void {
    if (this.dropped === 0) return;
    this.log.warn(`${this.dropped} bytes of output have exceeded the rate limit, and were dropped`);
    this.dropped = 0;
    this.warnedAt = this.clock.now();
  }
}
