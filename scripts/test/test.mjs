/**
 * `npm test -- [TARGET...] [--title TEXT] [--watch] [--resume]` installs, builds, and runs tests. A target is a tier or
 * a suite of scripts/test/suites.mjs, a package, a folder of tests or a test file. The last line is the sum. With
 * `--resume`, which the tier `all` implies, the same command continues an interrupted run.
 */
import { existsSync, watch } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { projects, root } from '../build/ready.mjs';
import { runTests } from './run-tests.mjs';
import { TIERS } from './suites.mjs';

/** An editor saves a file in several steps. */
const DEBOUNCE_MS = 200;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { title: { type: 'string' }, watch: { type: 'boolean' }, resume: { type: 'boolean' } },
});
const targets =
  positionals.length > 0 ? positionals.flatMap((name) => TIERS[name] ?? name) : ['lint', 'quick'];

let onSave = () => {};
if (values.watch) {
  for (const project of projects()) {
    const folder = [join(root, project, 'src'), join(root, project)].find(existsSync);
    watch(folder, { recursive: true }, (_, file) => /(?<!\.d)\.ts$/.test(file) && onSave());
  }
}
for (;;) {
  const saved = new Promise((resolve) => (onSave = resolve));
  const verdict = await runTests(targets, values.title, values.resume || positionals.includes('all'));
  verdict.recordDurations(join(root, 'build', 'test-durations.json'));
  process.exitCode = verdict.tell() ? 0 : 1;
  if (!values.watch) break;
  console.log('Waiting for a change.');
  await saved;
  await delay(DEBOUNCE_MS);
}
