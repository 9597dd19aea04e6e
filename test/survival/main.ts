/** The command line of the campaign: see README.md. */
import { parseArgs } from 'node:util';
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
const endMs = performance.now() + 60_000 * positive(options.minutes ?? 'Infinity');

const interrupt = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interrupt.abort());

function positive(text: string): number {
  if (Number(text) > 0) return Number(text);
  throw new RangeError(`"${text}" is not a positive number`);
}

async function run(schedule: Schedule): Promise<Outcome & Pick<Schedule, 'steps'>> {
  if (options.processes) return { ...schedule, ...(await runOnProcesses(schedule, interrupt.signal)) };
  const outcome = await simulate(schedule, replays);
  const [rule] = outcome.violations.keys();
  if (!options.shrink || rule === undefined) return { ...schedule, ...outcome };
  const shortest = await shrink(schedule, rule);
  return { ...shortest, ...(await simulate(shortest, replays)) };
}

const total = { schedules: 0, failed: 0, acknowledged: 0, withOperator: 0 };
for (; total.schedules < count && performance.now() < endMs && !interrupt.signal.aborted; total.schedules++) {
  const schedule = generate(first + total.schedules);
  const title = `seed ${schedule.seed}: ${describeSetup(schedule.setup)}: ${schedule.incidents.join(' + ')}`;
  try {
    const { violations, story, steps, acknowledged, interventions } = await run(schedule);
    total.acknowledged += acknowledged;
    total.withOperator += Number(interventions > 0);
    total.failed += Number(violations.size > 0);
    if (replays) console.log(story.join('\n'));
    if (replays || options.processes || violations.size > 0) console.log(title);
    if (options.shrink && violations.size > 0) console.log(`  ${steps.map(describeStep).join('; ')}`);
    for (const [rule, message] of violations) console.log(`  ${rule}: ${message}`);
  } catch (error) {
    if (interrupt.signal.aborted) break;
    total.failed++;
    console.log(`${title}\n  error:`, error);
  }
}
const { user, system } = process.cpuUsage();
console.log(
  `${total.schedules} schedules from seed ${first}: ${total.failed} failed, ${total.withOperator} needed an operator, ` +
    `${total.acknowledged} acknowledged writes, ${((user + system) / 1e6).toFixed(1)} s of CPU in this process`,
);
process.exitCode = Number(total.failed > 0);
