import { createRequire } from 'node:module';
import { DAY_MS, TimeZone } from './time-zone.js';

/** Returns the first scheduled time after `after`, or Infinity if there is none. Both are milliseconds since 1970. */
export type Schedule = (after: number) => number;

/**
 * Parses a cron expression, in UTC unless a zone such as `CRON_TZ=Europe/Berlin` precedes it. When the clocks change, a
 * local time that is skipped runs at the change, and one that is repeated runs once. A schedule for every hour keeps its
 * intervals instead.
 * @throws Error if the expression is invalid or never matches
 */
export function scheduleOf(expression: string): Schedule {
  const [, timezone, pattern] = /^(?:CRON_TZ=(\S+)\s+)?([^:]*)$/.exec(expression.trim()) ?? [];
  if (pattern === undefined) throw new TypeError('it is no cron expression');
  // Few engines need the library, and loading it would delay each start.
  const { Cron, CronPattern } = createRequire(import.meta.url)('croner') as typeof import('croner');
  // The library's own time zones skip and repeat runs when the clocks change.
  const cron = new Cron(pattern, { utcOffset: 0 });
  if (cron.nextRun() === null) throw new TypeError('it never matches');
  const match: Schedule = (after) => cron.nextRun(new Date(after))?.getTime() ?? Infinity;
  const inZone = new CronPattern(pattern).hour.every(Boolean) ? everyHour : atFixedHours;
  const next = timezone === undefined ? match : inZone(match, new TimeZone(timezone));
  let last = { after: NaN, next: Infinity };
  return (after) => {
    if (after !== last.after) last = { after, next: next(after) };
    return last.next;
  };
}

/** @param match the schedule in local times */
function atFixedHours(match: Schedule, zone: TimeZone): Schedule {
  return (after) => {
    let local = match(after + zone.offsetAt(after));
    while (local < Infinity && zone.firstReaches(local) <= after) local = match(local);
    return local < Infinity ? zone.firstReaches(local) : Infinity;
  };
}

/** @param match the schedule in local times */
function everyHour(match: Schedule, zone: TimeZone): Schedule {
  return (after) => {
    for (;;) {
      const offset = zone.offsetAt(after + 1);
      const next = match(after + offset) - offset;
      if (next === Infinity) return next;
      // Up to two days before a match, no change of the clocks can bring another one.
      const from = Math.max(after + 1, next - 2 * DAY_MS);
      const soon = zone.changeBetween(after + 1, Math.min(next, after + DAY_MS));
      const change = soon ?? (zone.offsetAt(from) === offset ? zone.changeBetween(from, next) : from);
      if (change === undefined) return next;
      after = change - 1;
    }
  };
}
