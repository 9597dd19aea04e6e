/** Prints how often the campaigns find each planted bug: see README.md. */
import { parseArgs } from 'node:util';
import { sourceSeed } from '@coterie/test-support';
import { areas } from './areas.js';
import { withPlanted } from './with-planted.js';

const SEED_TIMEOUT_MS = 120_000;
const program = new URL('detect.js', import.meta.url);

const { values, positionals } = parseArgs({
  options: { count: { type: 'string', default: '20' } },
  allowPositionals: true,
});
const [from, count] = [sourceSeed(), Number(values.count)];
const all = Object.entries(areas).flatMap(([area, { schedules, bugs }]) =>
  bugs.map(({ name }) => ({ area, name, schedules })),
);
const isKnown = (word: string): boolean => all.some(({ area, name }) => word === area || word === name);
if (!Number.isInteger(count) || count < 1 || count > 10_000 || !positionals.every(isKnown)) {
  console.error(`usage: rates.js [--count 1..10000] [BUG | ${Object.keys(areas).join(' | ')}]...`);
  process.exit(2);
}

console.log(`Seeds ${from} to ${from + count - 1}`);
for (const { area, name, schedules } of all) {
  if (positionals.length > 0 && !positionals.includes(area) && !positionals.includes(name)) continue;
  const rate = await withPlanted<number[]>(
    name,
    program,
    [schedules, from, count],
    count * SEED_TIMEOUT_MS,
  ).then(
    (seeds) => `${seeds.length} of ${count}${seeds.length > 0 ? `, first with seed ${seeds[0]}` : ''}`,
    (error: Error) => {
      process.exitCode = 1;
      return error.message;
    },
  );
  console.log(`${area.padEnd(12)} ${name.padEnd(38)} ${rate}`);
}
