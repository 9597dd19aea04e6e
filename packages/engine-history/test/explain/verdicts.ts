/*
 * Lets each fault strike many simulated clusters, alone, and counts the verdicts of "coterie why".
 *
 * usage: node packages/engine-history/dist-test/explain/verdicts.js [--count 100] [--from 1] [--alone] [FAULT...]
 *
 * --alone: the node that is asked has its own history only
 */
import { parseArgs } from 'node:util';
import { faults, verdictOn, type FaultName } from './faults.js';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    count: { type: 'string', default: '100' },
    from: { type: 'string', default: '1' },
    alone: { type: 'boolean', default: false },
  },
});
const [from, count] = [Number(values.from), Number(values.count)];
const names = Object.keys(faults) as FaultName[];
for (const name of names.filter((each) => positionals.length === 0 || positionals.includes(each))) {
  const verdicts = new Map<string, number[]>();
  for (let seed = from; seed < from + count; seed++) {
    const { verdict, namesNode } = await verdictOn(name, seed, values.alone);
    const cause = `${verdict?.cause ?? 'no change'}${namesNode ? '' : ' of another node'}`;
    verdicts.set(cause, [...(verdicts.get(cause) ?? []), seed]);
  }
  const right = verdicts.get(faults[name].cause)?.length ?? 0;
  const others = [...verdicts].filter(([cause]) => cause !== faults[name].cause);
  const rest = others.map(
    ([cause, seeds]) => `${cause} ${seeds.length} (seeds ${seeds.slice(0, 5).join(' ')})`,
  );
  process.stdout.write(`${[`${name}: ${right} of ${count} right`, ...rest].join(', ')}\n`);
  if (others.some(([cause]) => !cause.startsWith('unknown')) || right < 0.95 * count) process.exitCode = 1;
}
