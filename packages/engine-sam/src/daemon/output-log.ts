import type { Clock, Limit, Logger, Refusals } from '@coterie/sdk';
import { Redactor } from '@coterie/sdk/host';
import { printable } from '@coterie/sdk/portable';
import { OUTPUT_LINES, REASON_ROOM, clip } from '../client-wire.js';
import { secretValues } from './secret-values.js';

const WARNING_INTERVAL_MS = 10_000;
/** The keeper cuts a line after 4,096 bytes, which are at least this many characters. */
const CUT_LINE_CHARS = 1024;
const OUTPUT_RATE: Limit = {
  name: 'output_rate',
  what: 'Output of a supervised program was dropped, because it has exceeded the rate limit of the log.',
  hint: 'The log names the program. Redirect its output in "command", or set "output: inherit".',
};

/** Logs the output of a program without the secrets of its environment, and remembers its last lines. */
export class OutputLog {
  private tail: readonly string[] = [];
  private readonly redactor = new Redactor();
  private previousLine = '';
  private isMuted = false;
  private dropped = 0;
  private warnedAt = -Infinity;

  constructor(
    private readonly log: Pick<Logger, 'warn' | 'info'>,
    private readonly clock: Clock,
    private readonly refusals: Refusals,
  ) {}

  /** Masks the values of these variables from now on. Earlier values stay masked, because a process may still have them. */
  mask(variables: readonly string[] = []): void {
    this.redactor.absorb(new Redactor(secretValues(variables)));
  }

  /** Discards the output of the current run, whose environment is unknown. */
  mute(): void {
    this.isMuted = true;
  }

  write(lines: readonly string[], dropped: number): void {
    if (this.isMuted) return;
    this.dropped += dropped;
    if (dropped > 0) this.refusals.report(OUTPUT_RATE);
    if (this.clock.now() - this.warnedAt >= WARNING_INTERVAL_MS) this.warn();
    const texts = lines
      .map((line) => printable(this.redacted(line).replaceAll('\t', '  ').trimEnd()))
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
    this.isMuted = false;
    return last;
  }

  private redacted(line: string): string {
    const before = this.previousLine;
    this.previousLine = line;
    return before.length < CUT_LINE_CHARS
      ? this.redactor.text(line)
      : this.redactor.continuation(before, line);
  }

  private warn(): void {
    if (this.dropped === 0) return;
    this.log.warn(`${this.dropped} bytes of output have exceeded the rate limit, and were dropped`);
    this.dropped = 0;
    this.warnedAt = this.clock.now();
  }
}
