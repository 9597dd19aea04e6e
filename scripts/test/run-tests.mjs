/** Builds, and runs tests in an order that keeps the machine busy. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { concernedTests, recentChanges } from './changes.mjs';
import { cpuMsOf } from './cpu-meter.mjs';
import { DeadlineWatch } from './deadline.mjs';
import { runInfiniband } from './infiniband.mjs';
import { mainRuntime, ownRuntime } from '../run/main-runtime.mjs';
import { compiledOf, filesOf, groupOf, projectOf } from './plan.mjs';
import { Pool } from './pool.mjs';
import { build, buildOnly, install, root } from '../build/ready.mjs';
import { runProgram } from '../run/run-program.mjs';
import { runSanitizers } from './sanitizers.mjs';
import { jobsOf, minutesOf, rounds, shard, shuffled, stagesOf } from './schedule.mjs';
import { CI_MINUTES, PORTABLE, SCRIPTS } from './suites.mjs';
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
  let files = filesOf(targets);
  const runtime = files.every((file) => PORTABLE.includes(groupOf(file).suite)) ? ownRuntime : mainRuntime();
  if (!(await install({ tools: true }))) throw new Error('the installation');
  const projects = new Set(files.map((file) => (SCRIPTS.includes(file) ? 'test' : projectOf(file))));
  if (!(await (options.resume || projects.has('test') ? build() : buildOnly(...projects))))
    throw new Error('the build');

  let others = targets.includes('ci') ? filesOf(['slow']).filter((file) => !files.includes(file)) : [];
  if (options.shard !== undefined) [files, others] = [files, others].map((all) => shard(all, options.shard));
  const progress = options.resume ? await resume([files, options.title], verdict) : undefined;
  const how = { runtime, portableRuntime: ownRuntime, title: options.title, progress, msLeft: undefined };
  await runFiles(files, how, verdict);
  if (targets.includes('ci') && runtime.node !== ownRuntime.node) {
    console.log(`The quick tests run again, on ${runtime.node}.`);
    const quick = files.filter((file) => groupOf(file).suite === 'quick');
    await runFiles(quick, { ...how, portableRuntime: runtime, progress: undefined }, verdict);
  }
  if (others.length > 0) await runUntilDeadline(others, how, verdict);
  progress?.finish();
  if (options.title !== undefined && verdict.passes + verdict.failures + verdict.pending === 0)
    throw new Error('No test has such a title.');
}

/** Runs as many of the files as CI has time for, and first those that the recent changes concern. */
async function runUntilDeadline(files, how, verdict) {
  const { sourceSeed } = await import('../../test/support/dist/source-seed.js');
  console.log(`COTERIE_SEED=${sourceSeed()} orders the shard, and selects the seeds of the campaigns.`);
  const all = shuffled(files, sourceSeed());
  const hasHistory = existsSync(join(root, '.git'));
  if (!hasHistory) console.log('This is no git clone, so the shard cannot prefer what has changed.');
  const { changed, related } = concernedTests(root, all, hasHistory ? recentChanges(root) : []);
  const installMs = 1000 * Number(process.env.CI_INSTALL_SECONDS ?? 0);
  const msLeft = () => 60_000 * CI_MINUTES.deadline - installMs - performance.now();
  const due = new Set(changed);
  for (const round of rounds({ changed, related, all }, () => msLeft() / 60_000)) {
    for (const file of round) due.add(file);
    await runFiles(round, { ...how, msLeft }, verdict);
  }
  const hasRun = (file) => file in verdict.durationsMs;
  for (const file of due) if (!hasRun(file)) console.log(`No time was left for ${file}`);
  console.log(
    `${related.filter(hasRun).length} of the ${related.length} slow test files of changed packages have run.`,
  );
}

async function runFiles(all, { runtime, portableRuntime, title, progress, msLeft }, verdict) {
  const files = all.filter((file) => !progress?.earlier.has(file));
  if (minutesOf(files) > 3)
    console.log(`${files.length} files: about ${minutesOf(files).toFixed(0)} minutes on two cores.`);
  /** @param {import('./schedule.mjs').Job} job @param {string | undefined} cgroup */
  const run = async (job, cgroup) => {
    if (msLeft?.() <= 0) return;
    const { node, env } = PORTABLE.includes(job.suite) ? portableRuntime : runtime;
    const how = { node, env: { ...env, TEST_CGROUP: cgroup }, progress, msLeft };
    try {
      progress?.checkTree();
      await (SCRIPTS.includes(job.suite) ? script(job, how, verdict) : mocha(job, title, how, verdict));
    } catch (error) {
      verdict.fail(`${job.files[0]}: ${error.message}`);
    }
  };
  const pool = new Pool();
  const { portable, background, alone, shared } = stagesOf(jobsOf(files));
  await pool.run(portable, run);
  await Promise.all([pool.run(background, run), pool.run([...alone, ...shared], run)]);
  await pool.close();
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

async function lint({ env }, verdict) {
  if ((await runProgram(['npm', 'run', '--silent', 'lint'], { env })) !== 0) verdict.fail('lint');
}

/** A script counts as one test file. */
async function script({ suite }, how, verdict) {
  const own = new Verdict();
  const run = { lint, sanitizers: runSanitizers, infiniband: runInfiniband }[suite];
  await run(how, own).catch((error) => own.fail(error.message));
  own.durationsMs = { [suite]: [performance.now() - own.began, cpuMsOf(how.env.TEST_CGROUP)] };
  console.log(resultLine(suite, own.durationsMs[suite], own));
  own.failedFiles = own.failures > 0 ? [suite] : [];
  verdict.add(own);
  how.progress?.record(suite, own);
}

/** Runs the files in one process, which ends at the deadline of `msLeft`, if there is one. */
export async function mocha(
  { suite, files, background = false },
  title,
  { node, env, progress, msLeft },
  verdict,
) {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-test-'));
  const file = join(folder, 'account.json');
  const beside = (name) => join(import.meta.dirname, name);
  const running = () => recorded(`${file}.partial`)?.running ?? { file: files[0], results: 0 };
  const watch = msLeft && new DeadlineWatch(running, msLeft);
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
