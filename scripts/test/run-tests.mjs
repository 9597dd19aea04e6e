/** Builds, and runs tests in an order that suits a machine with two cores. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInfiniband } from './infiniband.mjs';
import { mainRuntime, ownRuntime } from '../run/main-runtime.mjs';
import { compiledOf, plan, projectOf } from './plan.mjs';
import { build, buildOnly, install, root } from '../build/ready.mjs';
import { runProgram } from '../run/run-program.mjs';
import { runSanitizers } from './sanitizers.mjs';
import { PORTABLE } from './suites.mjs';
import { Verdict } from './verdict.mjs';

/**
 * @param {readonly string[]} targets `lint`, `sanitizers`, `infiniband`, and what scripts/test/plan.mjs takes
 * @param {string} [title] selects the tests whose titles contain it
 * @param {boolean} [resumes] keeps its progress, and continues that of an interrupted run
 * @returns {Promise<Verdict>}
 */
export async function runTests(targets, title, resumes = false) {
  const verdict = new Verdict();
  try {
    await runStages(targets, title, resumes, verdict);
  } catch (error) {
    verdict.fail(error.message);
  }
  return verdict;
}

async function runStages(targets, title, resumes, verdict) {
  const jobs = plan(targets.filter((target) => !['lint', 'sanitizers', 'infiniband'].includes(target)));
  const of = (...suites) => jobs.filter(({ suite }) => suites.includes(suite));
  const [sanitizers, infiniband] = ['sanitizers', 'infiniband'].map((name) => targets.includes(name));
  const runtime =
    sanitizers || infiniband || of(...PORTABLE).length < jobs.length ? mainRuntime() : ownRuntime;

  if (!(await install({ tools: true }))) throw new Error('the installation');
  // Lint reads the sources of all packages, so it need not wait for the build.
  const linted = targets.includes('lint') ? lint(verdict) : Promise.resolve();
  const projects = new Set(jobs.flatMap(({ files }) => files.map(({ path }) => projectOf(path))));
  if (
    !(await (sanitizers || infiniband || resumes || projects.has('test') ? build() : buildOnly(...projects)))
  ) {
    await linted;
    throw new Error('the build');
  }

  const progress = resumes ? await resume(targets, title, verdict) : undefined;
  const inTurn = async (waiting, background = false) => {
    for (const job of waiting) {
      const files = job.files.filter(({ path }) => !progress?.earlier.has(path));
      const how = { ...(PORTABLE.includes(job.suite) ? ownRuntime : runtime), background, progress };
      if (files.length > 0) await mocha({ ...job, files }, title, how, verdict);
    }
  };
  // More would compete for the processors of a small machine, and rings of daemons have to answer in time.
  const twoAtATime = (waiting) => Promise.all([inTurn(waiting), linted.then(() => inTurn(waiting))]);

  await twoAtATime(of(...PORTABLE).values());
  // Simulations do not depend on real time, so they take what the real processes leave of the CPUs.
  const simulations = of('simulation').values();
  const background = inTurn(simulations, true);
  const real = of('faults', 'interop', 'e2e');
  await inTurn(real.filter(({ alone }) => alone));
  await twoAtATime(real.filter(({ alone }) => !alone).values());
  await inTurn(of('install'));
  await Promise.all([background, inTurn(simulations)]);
  await inTurn(of('kubernetes'));
  // These last stages run again after an interruption.
  if (sanitizers) await runSanitizers(runtime, verdict);
  if (infiniband) await runInfiniband(runtime.env, verdict);
  progress?.finish();
  if (jobs.length > 0 && verdict.passes + verdict.failures + verdict.pending === 0)
    throw new Error('No test has such a title.');
}

/** Adds what an interrupted run has found to the verdict. Its units are those of scripts/test/reporter.mjs. */
async function resume(targets, title, verdict) {
  const { Progress } = await import('../../test/support/dist/progress.js');
  const progress = new Progress('tests', [targets, title, process.env.TEST_NODE, process.env.COTERIE_SEED]);
  if (progress.file === undefined) console.log('The tree is not clean, so this run cannot be resumed.');
  for (const { failed = [], ...account } of progress.earlier.values())
    verdict.add({ ...account, failed: failed.map((text) => `Before the interruption: ${text}`) });
  if (progress.earlier.size > 0)
    console.log(`Resuming: ${Object.keys(verdict.durationsMs).length} test files are done.`);
  return progress;
}

async function lint(verdict) {
  if ((await runProgram(['npm', 'run', '--silent', 'lint'])) !== 0) verdict.fail('lint');
}

async function mocha({ suite, files }, title, { node, env, background, progress }, verdict) {
  progress?.checkTree();
  const folder = mkdtempSync(join(tmpdir(), 'coterie-test-'));
  const file = join(folder, 'account.json');
  const script = (name) => join(import.meta.dirname, name);
  const code = await runProgram(
    [
      ...[node, join(root, 'node_modules', 'mocha', 'bin', 'mocha.js')],
      ...['--require', script('seed.mjs'), '--require', script('select.mjs')],
      ...(PORTABLE.includes(suite) ? ['--require', script('min-timeout.mjs')] : []),
      ...['--reporter', script('reporter.mjs'), '--reporter-option', `account=${file}`],
      ...(progress?.file === undefined ? [] : ['--reporter-option', `progress=${progress.file}`]),
      ...files.map(({ path }) => compiledOf(path)),
    ],
    { background, env: { ...env, TEST_SELECTION: JSON.stringify({ files, title }) } },
  );
  const account = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
  rmSync(folder, { recursive: true, force: true });
  const name = `The mocha process that began with ${files[0].path}`;
  const fail = (what) => {
    verdict.fail(what);
    progress?.record(what, { failures: 1, failed: [what] });
  };
  if (account === undefined) fail(`${name} ended without its account.`);
  else verdict.add(account);
  if (code !== 0 && account?.failures === 0) fail(`${name} ended with code ${code}.`);
}
