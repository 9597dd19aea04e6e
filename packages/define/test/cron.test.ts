import assert from 'node:assert/strict';
import { scheduleOf } from '../dist/definition/cron.js';

const STEP_MS = 15 * 60_000;
const DAY_MS = 86_400_000;

/** The runs in four days around a date, as a node finds them that wakes a little late. */
function runs(zone: string, pattern: string, date: string): number[] {
  const next = scheduleOf(`CRON_TZ=${zone} ${pattern}`);
  const times: number[] = [];
  for (
    let time = next(Date.parse(date) - 2 * DAY_MS);
    time <= Date.parse(date) + 2 * DAY_MS;
    time = next(time + 7)
  )
    times.push(time);
  return times;
}

/** Watches a local clock, and runs when it reaches a time for the first time, or for `everyHour` whenever it shows one. */
function expected(
  zone: string,
  date: string,
  matches: (local: Date) => boolean,
  everyHour: boolean,
): number[] {
  const format = new Intl.DateTimeFormat('sv', { timeZone: zone, dateStyle: 'short', timeStyle: 'short' });
  const localAt = (time: number): number => Date.parse(`${format.format(time)}Z`);
  const times: number[] = [];
  let time = Date.parse(date) - 2 * DAY_MS;
  for (let reached = localAt(time); (time += STEP_MS) <= Date.parse(date) + 2 * DAY_MS;) {
    const local = localAt(time);
    let isDue = everyHour && matches(new Date(local));
    while (reached < local) if (matches(new Date((reached += STEP_MS))) && !everyHour) isDue = true;
    if (isDue) times.push(time);
  }
  return times;
}

describe('a cron schedule in a time zone', () => {
  it('runs twice a day also when the clocks change', () => {
    const around = (date: string): string[] =>
      runs('Europe/Berlin', '30 2,14 * * *', date)
        .map((time) => new Date(time).toISOString())
        .filter((time) => time.startsWith(date))
        .map((time) => time.slice(11, 16));
    assert.deepEqual(around('2027-03-28'), ['01:00', '12:30']);
    assert.deepEqual(around('2027-10-31'), ['00:30', '13:30']);
  });

  const at = (minutes: number[], hours?: number[], day?: number) => (local: Date) =>
    minutes.includes(local.getUTCMinutes()) &&
    (hours?.includes(local.getUTCHours()) ?? true) &&
    local.getUTCDay() === (day ?? local.getUTCDay());
  const patterns = {
    '30 2 * * *': at([30], [2]),
    '0,15,45 0-3,23 * * *': at([0, 15, 45], [0, 1, 2, 3, 23]),
    '0 */12 * * *': at([0], [0, 12]),
    '*/15 * * * *': at([0, 15, 30, 45]),
    '45 * * * 6': at([45], undefined, 6),
    '0 * * * 0': at([0], undefined, 0),
  };
  for (const [zone, ...dates] of [
    ['Europe/Berlin', '2027-03-28', '2027-10-31'],
    // At midnight, and by half an hour.
    ['America/Santiago', '2024-04-07', '2024-09-08'],
    ['Australia/Lord_Howe', '2027-04-03', '2027-10-02'],
  ] as const)
    it(`loses and doubles no run in ${zone}`, () => {
      for (const [pattern, matches] of Object.entries(patterns))
        for (const date of dates)
          assert.deepEqual(
            runs(zone, pattern, date),
            expected(zone, date, matches, pattern.split(' ')[1] === '*'),
            `${pattern} around ${date}`,
          );
    });
});
