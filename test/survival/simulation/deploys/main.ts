/** The command line of the campaign of deploys: see the README.md of the survival campaign. */
import { parseArgs } from 'node:util';
import { runSeeds } from '@coterie/test-support';
import { drawPlan } from './plan.js';
import { simulateDeploy } from './platform.js';
import { releases } from './releases.js';

const { values: options } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string', default: '100' },
    replay: { type: 'string' },
  },
});
const replays = options.replay !== undefined;
const [from, count] = [Number(options.replay ?? options.from), replays ? 1 : Number(options.count)];
if (!(from > 0 && count > 0)) throw new RangeError('a seed and a count are positive numbers');
const code = await releases();

const total = await runSeeds({ name: 'deploys', options, from, count }, async (seed) => {
  const plan = drawPlan(seed);
  const { violations, counts, story } = await simulateDeploy(plan, code);
  if (replays) console.log(story.join('\n'));
  const lines = Array.from(violations, ([rule, message]) => `${rule}: ${message}`);
  return { counts, failure: lines.length > 0 ? [JSON.stringify(plan), ...lines].join('\n  ') : undefined };
});
console.log(
  `${total.seeds} deploys from seed ${from}: ${total.failed} failed, ${total.sum('acknowledged')} acknowledged writes, ` +
    `${total.sum('lost')} lost with a replica that was given up, ${total.sum('grants')} grants of the lock, ${total.seconds.toFixed(0)} s`,
);
