import { parseArgs } from 'node:util';
import { runSeeds } from '@coterie/test-support';
import { plants, type Plant } from './plants.js';
import { runSchedule } from './schedule.js';

/*
 * Runs many random schedules: `npm run campaign -- --from 1 --count 20000`. It resumes after Ctrl-C. With `--plant NAME` the engine has a bug,
 * and the first schedule that finds it ends the run. Prints the seed of each schedule with a violation.
 */
const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string', default: '1000' },
    plant: { type: 'string' },
  },
});
const from = Number(values.from);
const count = Number(values.count);
const plant = values.plant as Plant | undefined;
if (!(from >= 0 && count > 0) || (plant !== undefined && !(plant in plants))) {
  console.error(`--from and --count are numbers, and --plant is one of: ${Object.keys(plants).join(', ')}`);
  process.exit(2);
}

const campaign = { name: 'checkpoints', options: plant, from, count, stopsAtFailure: plant !== undefined };
const { seeds, seconds, failed } = await runSeeds(campaign, async (seed) => {
  const violations = await runSchedule(seed, plant);
  return violations.length === 0 ? {} : { failure: `seed ${seed}: ${violations.slice(0, 3).join('\n')}` };
});
console.log(`${seeds} schedules in ${Math.round(seconds)} s, ${failed} with a violation`);
