import { formatEvent } from '@coterie/testkit';
import type { Run } from './run.js';

/** Default number of trace lines to show. */
const LINES = 80;

/**
 * Formats the trace up to the first violation, one line per event, followed by all violations. Pass `Infinity` as
 * `lines` for the whole trace.
 */
export function describeRun({ violations, trace: { events } }: Run, lines = LINES): string {
  const first = violations[0]?.at ?? Infinity;
  const after = lines < events.length ? events.findIndex(({ at }) => at > first) : -1;
  const end = after < 0 ? events.length : after;
  const begin = Math.max(0, end - lines);
  return [
    ...(begin > 0 ? [`(${begin} lines before)`] : []),
    ...events.slice(begin, end).map(formatEvent),
    ...(end < events.length ? [`(${events.length - end} lines after)`] : []),
    ...violations.map(({ property, message, at }) => `${property} at ${at.toFixed(3)} ms: ${message}`),
  ].join('\n');
}
