import { printableJson } from '@coterie/sdk/portable';
import { Flags } from '@oclif/core';
import { paint } from './paint.js';

/**
 * The flag that controls timestamps in commands that print events. By default, timestamps are printed only on a
 * terminal, because a program that reads the output does not expect them.
 */
export const times = Flags.boolean({
  summary: 'Print the time in front of each line; default: only on a terminal',
  allowNo: true,
});

/** Prints one line for each event, either as text or as a JSON object whose field `at` holds the time. */
export class EventLines {
  constructor(
    private readonly json: boolean,
    private readonly timed: boolean = process.stdout.isTTY,
  ) {}

  print(event: object, text: string): void {
    const now = new Date();
    const time = this.timed ? `${paint.quiet(stamp(now))} ` : '';
    process.stdout.write(
      `${this.json ? printableJson(JSON.stringify({ ...event, at: now.toISOString() })) : `${time}${text}`}\n`,
    );
  }
}

/** The format of the daemon's log with `timestamp: hires`, so that the times can be compared. */
export function stamp(now: Date): string {
  const part = (number: number, digits = 2) => `${number}`.padStart(digits, '0');
  const date = `${now.toLocaleString('en-US', { month: 'short' })} ${part(now.getDate())}`;
  const time = [now.getHours(), now.getMinutes(), now.getSeconds()].map((each) => part(each)).join(':');
  return `${date} ${time}.${part(now.getMilliseconds(), 3)}`;
}
