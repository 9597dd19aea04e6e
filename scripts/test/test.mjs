/**
 * `npm test -- [TARGET...] [--title TEXT] [--shard I/N] [--failed] [--watch] [--resume] [--record]` installs, builds,
 * and runs tests: see CONTRIBUTING.md. The last line is the sum.
 */
import { existsSync, watch } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { projects, root } from '../build/ready.mjs';
import { DURATIONS, RECORD, recordRun, slownessOf } from './durations.mjs';
import { filesOf } from './plan.mjs';
import { runTests } from './run-tests.mjs';
import { recorded, write } from './verdict.mjs';

/** An editor saves a file in several steps. */
const DEBOUNCE_MS = 200;
const FAILURES = join(root, 'build/test-failures.json');
/** A run of a few files cannot tell the speed of the machine, so it uses the result of the last larger run. */
const SLOWNESS = join(root, 'build/test-slowness.json');

const [text, flag] = /** @type {const} */ ([{ type: 'string' }, { type: 'boolean' }]);
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { title: text, shard: text, failed: flag, watch: flag, resume: flag, record: flag },
});
let targets = positionals.length > 0 ? positionals : values.failed ? ['all'] : ['lint', 'quick'];
if (values.failed) {
  const failures = recorded(FAILURES) ?? [];
  // The shard of `ci` may have had any file.
  targets = filesOf(targets.includes('ci') ? ['all'] : targets).filter((file) => failures.includes(file));
  if (targets.length === 0) console.log('No test file has failed in its last run.');
}

let onSave = () => {};
if (values.watch) {
  for (const project of projects()) {
    const folder = join(root, project, existsSync(join(root, project, 'src')) ? 'src' : '');
    watch(folder, { recursive: true }, (_, file) => /(?<!\.d)\.ts$/.test(file ?? '') && onSave());
  }
}
for (;;) {
  /** @type {Promise<void>} */
  const saved = new Promise((resolve) => (onSave = resolve));
  const verdict = await runTests(targets, { resume: targets.includes('all'), ...values });
  // A part of a file says nothing about the whole.
  if (values.title !== undefined) verdict.durationsMs = {};
  verdict.recordFailures(FAILURES);
  const slowness = slownessOf(verdict, DURATIONS);
  if (slowness !== undefined) write(SLOWNESS, `${slowness}`);
  if (values.record) record(verdict, recorded(SLOWNESS));
  process.exitCode = verdict.tell() ? 0 : 1;
  if (!values.watch) break;
  console.log('Waiting for a change.');
  await saved;
  await delay(DEBOUNCE_MS);
}

/** @param {import('./verdict.mjs').Verdict} verdict @param {number | undefined} slowness */
function record(verdict, slowness) {
  console.log(
    slowness === undefined
      ? 'The CPU times are recorded as measured. To scale them to the record, first run "npm test" as root.'
      : `This machine takes ${slowness.toFixed(2)} times the recorded CPU time, so its CPU times are divided by that.`,
  );
  recordRun(RECORD, verdict, { files: filesOf(['all']), slowness: slowness ?? 1, now: new Date() });
}
