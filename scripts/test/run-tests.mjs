/** Builds, and runs tests in an order that keeps the machine busy. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { concernedTests, recentChanges } from './changes.mjs';
import { rotationOf, shardJobs } from './ci-shard.mjs';
import { cpuMsOf } from './cpu-meter.mjs';
import { deadlinesOf, DeadlineWatch } from './deadline.mjs';
import { DURATIONS } from './durations.mjs';
import { runInfiniband } from './infiniband.mjs';
import { mainRuntime, ownRuntime } from '../run/main-runtime.mjs';
import { compiledOf, filesOf, groupOf, projectOf } from './plan.mjs';
import { Pool } from './pool.mjs';
import { build, buildOnly, install, root } from '../build/ready.mjs';
import { runProgram } from '../run/run-program.mjs';
import { runSanitizers } from './sanitizers.mjs';
import { minutesOf, shard, stagesOf } from './schedule.mjs';
import { PORTABLE, SCRIPTS } from './suites.mjs';
import { recorded, resultLine, Verdict } from './verdict.mjs';

/** These tests load the bundles, as users do. The others import single modules, or plant bugs in them. */
const BUNDLED = /^test\/(e2e|interop|faults|deployment|survival\/processes)\//;

/** For scripts/test/min-timeout.mjs. Simulations run at a low priority. */
const MIN_TIMEOUT_MS = { quick: 300_000, long: 300_000, simulation: 1_800_000 };

/**
 * @param {readonly string[]} targets what scripts/test/plan.mjs takes
 * @param {{ title?: string, shard?: string, resume?: boolean }} options those of scripts/test/test.mjs
 * @returns {Promise<Verdict>}
 */
export async function runTests(targets, options) {
  const verdict = new Verdict();
  await runStages(targets, options, verdict).catch((error) => verdict.fail(error.message));
  return verdict;
}

async function runStages(targets, options, verdict) {
  const ci = targets.includes('ci') ? deadlinesOf(process.env, () => performance.now()) : undefined;
  let files = filesOf(targets);
  const runtime = files.every((file) => PORTABLE.includes(groupOf(file).suite)) ? ownRuntime : mainRuntime();
  if (!(await install({ tools: true }))) throw new Error('the installation');
  const projects = new Set(files.map((file) => (SCRIPTS.includes(file) ? 'test' : projectOf(file))));
  if (!(await (options.resume || projects.has('test') ? build() : buildOnly(...projects))))
    throw new Error('the build');

  let others = ci ? filesOf(['slow']).filter((file) => !files.includes(file)) : [];
  if (options.shard !== undefined) [files, others] = [files, others].map((all) => shard(all, options.shard));
  const progress = options.resume ? await resume([files, options.title], verdict) : undefined;
  const how = { runtime, portableRuntime: ownRuntime, title: options.title, progress, deadline: ci?.fixed };
  await runFiles(files, how, verdict);
  if (ci && runtime.node !== ownRuntime.node) {
    console.log(`The quick tests run again, on ${runtime.node}.`);
    const quick = files.filter((file) => groupOf(file).suite === 'quick');
    await runFiles(quick, { ...how, portableRuntime: runtime, progress: undefined }, verdict);
  }
  if (ci && ci.fixed.msLeft() <= 0)
    throw new Error(`The fixed part of CI did not end within the limit of ${ci.minutes} minutes.`);
  if (ci) await runShard(others, { ...how, deadline: ci.shard }, verdict);
  progress?.finish();
  if (options.title !== undefined && verdict.passes + verdict.failures + verdict.pending === 0)
    throw new Error('No test has such a title.');
}

/** Runs as many of the files as CI has time for: the tests of the latest commits, and then those that passed longest ago. */
async function runShard(files, how, verdict) {
  const hasHistory = existsSync(join(root, '.git'));
  if (!hasHistory) console.log('This is no git clone, so the shard cannot prefer what has changed.');
  const rotation = rotationOf(files, DURATIONS).filter((file) => !how.progress?.earlier.has(file));
  const changed = concernedTests(root, rotation, hasHistory ? recentChanges(root) : []);
  const pool = new Pool();
  await pool.run(shardJobs({ changed, rotation }, how.deadline.msLeft), runnerOf(how, verdict));
  await pool.close();
  const hasRun = (file) => file in verdict.durationsMs;
  console.log(
    `The shard has run ${files.filter(hasRun).length} of ${files.length} slow test files, ` +
      `and ${changed.filter(hasRun).length} of the ${changed.length} that the changes since the last release concern.`,
  );
  const next = rotation.find((file) => !hasRun(file));
  if (next !== undefined)
    console.log(`The next in the rotation is ${next}. Its last pass: ${DURATIONS[next]?.[2] ?? 'none'}.`);
}

async function runFiles(all, how, verdict) {
  const files = all.filter((file) => !how.progress?.earlier.has(file));
  if (minutesOf(files) > 3)
    console.log(`${files.length} files: about ${minutesOf(files).toFixed(0)} minutes on two cores.`);
  const [pool, run] = [new Pool(), runnerOf(how, verdict)];
  const { portable, background, alone, shared } = stagesOf(files);
  await pool.run(portable, run);
  await Promise.all([pool.run(background, run), pool.run([...alone, ...shared], run)]);
  await pool.close();
}

/** @returns {(job: import('./schedule.mjs').Job, cgroup: string | undefined) => Promise<void>} */
function runnerOf({ runtime, portableRuntime, title, progress, deadline }, verdict) {
  return async (job, cgroup) => {
    if (deadline?.msLeft() <= 0) return;
    const { node, env } = PORTABLE.includes(job.suite) ? portableRuntime : runtime;
    const how = { node, env: { ...env, TEST_CGROUP: cgroup }, progress, deadline };
    try {
      progress?.checkTree();
      await (SCRIPTS.includes(job.suite) ? script(job, how, verdict) : mocha(job, title, how, verdict));
    } catch (error) {
      verdict.fail(`${job.files[0]}: ${error.message}`);
    }
  };
}

/** Adds what an interrupted run has found to the verdict. Its units are those of scripts/test/reporter.mjs. */
async function resume(selection, verdict) {
  const { Progress } = await import('../../test/support/dist/progress.js');
  const { TEST_NODE, COTERIE_SEED, COTERIE_VARIANTS } = process.env;
  const progress = new Progress('tests', [selection, TEST_NODE, COTERIE_SEED, COTERIE_VARIANTS]);
  if (progress.file === undefined) console.log('The tree is not clean, so this run cannot be resumed.');
  for (const { failed = [], ...account } of progress.earlier.values())
    verdict.add({ ...account, failed: failed.map((text) => `Before the interruption: ${text}`) });
  if (progress.earlier.size > 0)
    console.log(`Resuming: ${Object.keys(verdict.durationsMs).length} test files are done.`);
  return progress;
}

async function lint({ env, deadline }, verdict) {
  const signal = deadline && AbortSignal.timeout(Math.max(0, Math.ceil(deadline.msLeft())));
  const code = await runProgram(['npm', 'run', '--silent', 'lint'], { env, signal });
  if (code !== 0) verdict.fail(signal?.aborted ? 'lint was ended at the deadline.' : 'lint');
}

/** A script counts as one test file. */
async function script({ suite }, how, verdict) {
  const own = new Verdict();
  const run = { lint, sanitizers: runSanitizers, infiniband: runInfiniband }[suite];
  await run(how, own).catch((error) => own.fail(error.message));
  own.durationsMs = { [suite]: [performance.now() - own.began, cpuMsOf(how.env.TEST_CGROUP)] };
  console.log(resultLine(suite, own.durationsMs[suite], own));
  own.failedFiles = own.failures > 0 ? [suite] : [];
  own.skippedFiles = own.pending > 0 ? [suite] : [];
  verdict.add(own);
  how.progress?.record(suite, own);
}

/** Runs the files in one process, which ends at the deadline, if there is one. */
export async function mocha(
  { suite, files, background = false },
  title,
  { node, env, progress, deadline },
  verdict,
) {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-test-'));
  const file = join(folder, 'account.json');
  const beside = (name) => join(import.meta.dirname, name);
  const running = () => recorded(`${file}.partial`)?.running ?? { file: files[0], results: 0 };
  const watch = deadline && new DeadlineWatch(running, deadline);
  const minTimeoutMs = MIN_TIMEOUT_MS[suite] ?? 0;
  const code = await runProgram(
    [
      ...[node, join(root, 'node_modules', 'mocha', 'bin', 'mocha.js')],
      ...['--require', beside('seed.mjs'), '--require', beside('select.mjs')],
      ...(minTimeoutMs > 0 ? ['--require', beside('min-timeout.mjs')] : []),
      // This replaces the flags of .mocharc.json, whose condition selects the unbundled modules.
      ...(files.every((file) => BUNDLED.test(file)) ? ['--node-option', 'enable-source-maps'] : []),
      ...['--reporter', beside('reporter.mjs'), '--reporter-option', `account=${file}`],
      ...(progress?.file === undefined ? [] : ['--reporter-option', `progress=${progress.file}`]),
      ...files.map(compiledOf),
    ],
    {
      session: true,
      background,
      signal: watch?.signal,
      env: { ...env, TEST_TITLE: title, TEST_MIN_TIMEOUT_MS: `${minTimeoutMs}` },
    },
  ).finally(() => watch?.stop());
  const [account, partial = {}] = [file, `${file}.partial`].map(recorded);
  rmSync(folder, { recursive: true, force: true });
  if (watch?.interrupted !== undefined) {
    const { file: last, seconds, hangs } = watch.interrupted;
    const what = `${last} was ended at the deadline, after ${seconds} s without a result`;
    verdict.add(partial);
    if (hangs) verdict.add({ failures: 1, failed: [`${what}: it hangs.`], failedFiles: [last] });
    else console.log(`${what}.`);
    return;
  }
  const name = `The mocha process that began with ${files[0]}`;
  const fail = (what) => {
    const failure = { failures: 1, failed: [what], failedFiles: files };
    verdict.add(failure);
    progress?.record(what, failure);
  };
  if (account === undefined) fail(`${name} ended without its account.`);
  else verdict.add(account);
  if (code !== 0 && account?.failures === 0) fail(`${name} ended with code ${code}.`);
}
