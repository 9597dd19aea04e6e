import { createRequire } from 'node:module';

/** The first time of a schedule after this one, both in milliseconds since 1970. Infinity: there is none. */
export type Schedule = (after: number) => number;

/** A cron expression, in UTC unless `CRON_TZ=Europe/Berlin` precedes it. @throws Error with what is wrong */
export function scheduleOf(expression: string): Schedule {
  const [, timezone = 'UTC', pattern] = /^(?:CRON_TZ=(\S+)\s+)?([^:]*)$/.exec(expression.trim()) ?? [];
  if (pattern === undefined) throw new TypeError('it is no cron expression');
  // Few engines need the library, and loading it would delay each start.
  const { Cron } = createRequire(import.meta.url)('croner') as typeof import('croner');
  const cron = new Cron(pattern, { timezone });
  if (cron.nextRun() === null) throw new TypeError('it never matches');
  let last = { after: NaN, next: Infinity };
  return (after) => {
    if (after !== last.after) last = { after, next: cron.nextRun(new Date(after))?.getTime() ?? Infinity };
    return last.next;
  };
}
