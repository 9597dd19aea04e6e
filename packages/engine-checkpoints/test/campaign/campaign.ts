import { parseArgs } from 'node:util';
import { runSeeds } from '@coterie/test-support';
import { runSchedule } from './schedule.js';

/*
 * Runs many random schedules: `npm run campaign -- --from 1 --count 20000`. It resumes after Ctrl-C.
 * Prints the seed of each schedule with a violation.
 */
const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string', default: '1000' },
  },
});
const from = Number(values.from);
const count = Number(values.count);
if (!(from >= 0 && count > 0)) {
  console.error('--from and --count are numbers');
  process.exit(2);
}

const { seeds, seconds, failed } = await runSeeds({ name: 'checkpoints', from, count }, async (seed) => {
  const violations = await runSchedule(seed);
  return violations.length === 0 ? {} : { failure: `seed ${seed}: ${violations.slice(0, 3).join('\n')}` };
});
console.log(`${seeds} schedules in ${Math.round(seconds)} s, ${failed} with a violation`);
