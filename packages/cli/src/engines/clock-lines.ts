import { columns, printable } from '@coterie/cli-kit';
import type { ClockReport } from '@coterie/sdk/define';
import { roundedDuration } from '../live/duration.js';

/** An engine's time, and a line for the clock of each node. */
export function clockLines(engine: string, { now, clocks, absent }: ClockReport): string[] {
  const rows = [
    [`Engine ${printable(engine)}`, dateOf(now)],
    ...clocks.map(({ node, wall }) => [`Node ${node}`, `${dateOf(wall)}${differenceOf(wall - now)}`]),
    ...absent.map((node) => [`Node ${node}`, 'not in the ring']),
  ];
  return columns(rows, '');
}

/** What a reset would do. */
export function resetLines({ reset }: ClockReport): string[] {
  if ('refusal' in reset) return [`No reset is possible: ${printable(reset.refusal)}.`];
  const { byMs } = reset;
  if (Math.abs(byMs) < 1000) return ['The time of the engine agrees with the clocks.'];
  const isBack = byMs < 0;
  return [
    `A reset moves the time of the engine ${isBack ? 'back' : 'ahead'} by ${roundedDuration(byMs)}.`,
    '- Timers and the leases of actions keep their remaining durations. No idempotency key is forgotten earlier.',
    isBack
      ? '- Cron jobs continue from the new time, so they may repeat runs.'
      : '- Each cron job that is due in between runs once.',
    '- Times that your commands have stored stay as they are, and timers that have fired do not come back.',
  ];
}

function dateOf(time: number): string {
  return new Date(time).toJSON()?.replace(/\.\d+Z$/, 'Z') ?? 'beyond all dates';
}

function differenceOf(milliseconds: number): string {
  if (Math.abs(milliseconds) < 1000) return '';
  return `  ${roundedDuration(milliseconds)} ${milliseconds > 0 ? 'ahead of' : 'behind'} the engine`;
}
