import { inspect } from 'node:util';
import type { LoggingSettings } from '@coterie/config';
import { oneLine } from '@coterie/contract/internal';

/** Listed here, because Intl takes 8 MB of memory to name them. */
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** A message with its subsystem, on one line. */
export function logText(
  tag: string,
  message: string,
  fields?: Record<string, unknown>,
  redact = (text: string): string => text,
): string {
  return oneLine(`[${tag.padEnd(6)}] ${redact(`${message}${describe(fields)}`)}`);
}

/** A line in corosync's format: the time if it is wanted, the level, and the {@link logText}. */
export function logLine(timestamp: LoggingSettings['timestamp'], level: string, text: string): string {
  return `${stamp(timestamp)}${level.padEnd(7)} ${text}`;
}

function stamp(kind: LoggingSettings['timestamp']): string {
  if (kind === 'off') return '';
  const now = new Date();
  const month = MONTHS[now.getMonth()];
  const two = (n: number) => String(n).padStart(2, '0');
  const time = `${two(now.getHours())}:${two(now.getMinutes())}:${two(now.getSeconds())}`;
  const fraction = kind === 'hires' ? `.${String(now.getMilliseconds()).padStart(3, '0')}` : '';
  return `${month} ${two(now.getDate())} ${time}${fraction} `;
}

function describe(fields: Record<string, unknown> = {}): string {
  return Object.entries(fields)
    .map(
      ([key, value]) =>
        ` ${key}=${typeof value === 'string' ? value : inspect(value, { breakLength: Infinity, compact: true })}`,
    )
    .join('');
}
