import { parseArgs } from 'node:util';
import { runSeeds } from '@coterie/test-support';
import { runOperations } from './schedule.js';

/* Runs many schedules of operations: `npm run campaign:operations -- --from 1 --count 10000`. Prints each seed with a violation. */
const { values } = parseArgs({
  options: { from: { type: 'string', default: '1' }, count: { type: 'string', default: '1000' } },
});
const from = Number(values.from);
const count = Number(values.count);
if (!(from >= 0 && count > 0)) {
  console.error('--from and --count are numbers');
  process.exit(2);
}

const total = await runSeeds({ name: 'checkpoint-operations', from, count }, async (seed) => {
  const { violations, writes } = await runOperations(seed);
  const failure = violations.length === 0 ? undefined : `seed ${seed}: ${violations.slice(0, 3).join('\n')}`;
  return { failure, counts: { writes } };
});
console.log(
  `${total.seeds} schedules with ${total.sum('writes')} acknowledged writes in ${Math.round(total.seconds)} s, ${total.failed} with a violation`,
);
