/** The command line of the campaign: see README.md. */
import { inspect, parseArgs } from 'node:util';
import { runSeeds } from '@coterie/test-support';
import { generate } from './generate.js';
import { runOnProcesses } from './processes/run-on-processes.js';
import type { Outcome } from './run.js';
import { describeSetup, describeStep, type Schedule } from './schedule.js';
import { shrink, simulate } from './simulation/simulate.js';

const { values: options } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string' },
    minutes: { type: 'string' },
    replay: { type: 'string' },
    shrink: { type: 'boolean', default: false },
    processes: { type: 'boolean', default: false },
  },
});
const replays = options.replay !== undefined;
const first = positive(options.replay ?? options.from);
const count = replays ? 1 : positive(options.count ?? (options.minutes === undefined ? '100' : 'Infinity'));
const minutes = positive(options.minutes ?? 'Infinity');

function positive(text: string): number {
  if (Number(text) > 0) return Number(text);
  throw new RangeError(`"${text}" is not a positive number`);
}

async function run(schedule: Schedule, interrupted: AbortSignal): Promise<Outcome & Pick<Schedule, 'steps'>> {
  if (options.processes) return { ...schedule, ...(await runOnProcesses(schedule, interrupted)) };
  const outcome = await simulate(schedule, replays);
  const [rule] = outcome.violations.keys();
  if (!options.shrink || rule === undefined) return { ...schedule, ...outcome };
  const shortest = await shrink(schedule, rule);
  return { ...shortest, ...(await simulate(shortest, replays)) };
}

const campaign = { name: 'survival', options, from: first, count, minutes };
const total = await runSeeds(campaign, async (seed, interrupted) => {
  const schedule = generate(seed);
  const title = `seed ${seed}: ${describeSetup(schedule.setup)}: ${schedule.incidents.join(' + ')}`;
  try {
    const { violations, story, steps, acknowledged, interventions } = await run(schedule, interrupted);
    const counts = { acknowledged, withOperator: Number(interventions > 0) };
    if (replays) console.log(story.join('\n'));
    if (violations.size === 0) {
      if (replays || options.processes) console.log(title);
      return { counts };
    }
    const lines = Array.from(violations, ([rule, message]) => `${rule}: ${message}`);
    if (options.shrink) lines.unshift(steps.map(describeStep).join('; '));
    return { counts, failure: [title, ...lines].join('\n  ') };
  } catch (error) {
    return { failure: `${title}\n  error: ${inspect(error)}` };
  }
});
const { user, system } = process.cpuUsage();
console.log(
  `${total.seeds} schedules from seed ${first}: ${total.failed} failed, ${total.sum('withOperator')} needed an operator, ` +
    `${total.sum('acknowledged')} acknowledged writes, ${((user + system) / 1e6).toFixed(1)} s of CPU in this process`,
);
