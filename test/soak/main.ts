/** `npm run soak`: see the README. */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { formatLevels, formatResults, levels } from './report.js';
import { soak } from './soak.js';

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '60' },
    rate: { type: 'string', default: '1' },
    'restart-seconds': { type: 'string', default: '60' },
    samples: { type: 'string', default: 'build/soak.jsonl' },
    rings: { type: 'string', default: 'build/soak-rings.jsonl' },
  },
});

function positive(option: 'minutes' | 'rate' | 'restart-seconds'): number {
  const value = Number(values[option]);
  if (!(value > 0)) throw new Error(`--${option} needs a positive number, and not "${values[option]}"`);
  return value;
}

const seconds = 60 * positive('minutes');
const options = { seconds, rate: positive('rate'), restartSeconds: positive('restart-seconds'), periods: 3 };
for (const file of [values.samples, values.rings]) mkdirSync(dirname(file), { recursive: true });
writeFileSync(values.samples, '');
console.log(`The soak takes ${values.minutes} minutes. Its samples go to ${values.samples}.`);

const { samples, clusters } = await soak({
  ...options,
  hosts: ['daemon', 'member'],
  onSample: (sample) => appendFileSync(values.samples, `${JSON.stringify(sample)}\n`),
});
const changes = clusters.flatMap(({ host, ringChanges }) =>
  ringChanges.map((change) => ({ host, ...change })),
);
writeFileSync(values.rings, changes.map((change) => `${JSON.stringify(change)}\n`).join(''));
const all = levels(samples, seconds);
const failures = [
  ...clusters.flatMap(({ host, violations }) => violations.map((text) => `${host}s: ${text}`)),
  ...all
    .filter(({ outcome }) => outcome === 'grows' || outcome === 'too few samples')
    .map(({ subject, measure, outcome }) => `${subject}, ${measure}: ${outcome}`),
];
console.log([formatLevels(all), ...clusters.map(formatResults)].join('\n\n'));
console.log(failures.length === 0 ? '\nPassed: nothing grows.' : `\nFailed:\n${failures.join('\n')}`);
process.exitCode = failures.length === 0 ? 0 : 1;
