/*
 * Grades "coterie why" on real daemons. Needs root. Each run leaves its plan, answers and histories in FOLDER/SEED.
 *
 * usage: node test/dist-test/faults/verdicts/main.js [--from 1] [--count 40] [--jobs 8] FOLDER
 */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Site } from '../site.js';
import { grade, type Grade } from './grade.js';
import { drawPlan } from './plan.js';
import { play } from './run.js';

/** Milliseconds between the starts of the jobs: daemons that boot together starve each other. */
const STAGGER = 2500;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string', default: '40' },
    jobs: { type: 'string', default: '4' },
  },
});
const seeds = Array.from({ length: Number(values.count) }, (_, i) => Number(values.from) + i).values();
const results: { readonly first: Grade; readonly last: Grade }[] = [];

async function run(seed: number): Promise<string> {
  const plan = drawPlan(seed);
  const folder = resolve(positionals[0] ?? 'verdicts', `${seed}`);
  const site = await Site.create('coteried', { ...plan, byAddress: true });
  try {
    const outcome = await play(site, plan, folder);
    const grades = { first: grade(plan, outcome, outcome.first), last: grade(plan, outcome, outcome.last) };
    results.push(grades);
    writeFileSync(join(folder, 'run.json'), JSON.stringify({ plan, ...outcome, grades }));
    return `${grades.first}, then ${grades.last}: ${plan.faults.map(({ kind }) => kind).join(' and ')}${outcome.changed ? '' : ' (no new ring)'}`;
  } finally {
    await site.dispose(false);
  }
}

await Promise.all(
  Array.from({ length: Number(values.jobs) }, async (_, job) => {
    await delay(job * STAGGER);
    for (const seed of seeds) {
      const said = await run(seed).catch((error: Error) => `not graded: ${error.message}`);
      process.stdout.write(`seed ${seed}: ${said}\n`);
    }
  }),
);
for (const [answer, title] of [
  ['first', 'by itself'],
  ['last', 'with copies'],
] as const) {
  const counts = ['right', 'unknown', 'wrong'].map(
    (each) => `${results.filter((grades) => grades[answer] === each).length} ${each}`,
  );
  process.stdout.write(`${title}: ${counts.join(', ')}\n`);
}
if (
  results.length < Number(values.count) ||
  results.some(({ first, last }) => first === 'wrong' || last === 'wrong')
)
  process.exitCode = 1;
