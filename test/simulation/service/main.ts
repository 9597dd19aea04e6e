/** The command line of the campaign: see README.md. */
import { inspect, parseArgs } from 'node:util';
import { runSeeds } from '@coterie/test-support';
import { runSeed } from './run.js';

const { values: options } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string' },
    minutes: { type: 'string' },
    replay: { type: 'string' },
  },
});
const replays = options.replay !== undefined;
const from = positive(options.replay ?? options.from);
const count = replays ? 1 : positive(options.count ?? (options.minutes === undefined ? '100' : 'Infinity'));
const minutes = positive(options.minutes ?? 'Infinity');

function positive(text: string): number {
  if (Number(text) > 0) return Number(text);
  throw new RangeError(`"${text}" is not a positive number`);
}

const total = await runSeeds({ name: 'service', options, from, count, minutes }, async (seed) => {
  try {
    const { violation, story, acknowledged, struck } = await runSeed(seed);
    if (replays) console.log(story.join('\n'));
    const counts = { acknowledged, faults: struck.length };
    return violation
      ? { counts, failure: `seed ${seed}: ${violation.rule}: ${violation.message}` }
      : { counts };
  } catch (error) {
    return { failure: `seed ${seed}: ${inspect(error)}` };
  }
});
console.log(
  `${total.seeds} seeds from ${from}: ${total.failed} failed, ${total.sum('faults')} faults, ${total.sum('acknowledged')} acknowledged calls`,
);
