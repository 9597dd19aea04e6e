import { parseArgs } from 'node:util';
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

const began = performance.now();
let [run, failed, acknowledged] = [0, 0, 0];
let stopped = false;
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => (stopped = true));
for (; run < count && !stopped; run++) {
  const { violations, writes } = await runOperations(from + run);
  acknowledged += writes;
  if (violations.length === 0) continue;
  failed++;
  console.log(`seed ${from + run}: ${violations.slice(0, 3).join('\n')}`);
}
const seconds = Math.round((performance.now() - began) / 1000);
console.log(
  `${run} schedules with ${acknowledged} acknowledged writes in ${seconds} s, ${failed} with a violation`,
);
process.exitCode = failed > 0 ? 1 : 0;
