/**
 * `npm test`, and `npm run test:simulation`, `test:e2e`, `test:interop` and `test:faults`: install, build, then the suites of that name. `npm run
 * test:slow` runs those of the last four, so that no processor waits for the end of one of them.
 * `npm test` also runs lint, beside the build and the first suite. The last line sums them up. A suite that cannot run here
 * says why and counts as skipped; with CI=true, where everything must be there, a skip is a failure.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build, install, root } from './ready.mjs';
import { runProgram } from './run-program.mjs';
import { saturating, slow, suites } from './suites.mjs';
import { Verdict } from './verdict.mjs';

const names = process.argv.length > 2 ? process.argv.slice(2) : ['test'];

const total = new Verdict();
const installed = await install({ tools: true });
// Lint reads the sources of all packages, so it need not wait for the build.
const linted = installed && names.includes('test') ? lint() : Promise.resolve();
if (installed && (await build())) {
  // Simulations do not depend on real time, so they take what the other suites leave of the CPUs.
  const background = runInTurn(names.includes('slow') ? suites.simulation : [], { background: true });
  const all = names.flatMap((name) => (name === 'slow' ? slow : suites[name]));
  await runInTurn(all.filter((suite) => saturating.includes(suite)));
  const waiting = all.filter((suite) => !saturating.includes(suite)).values();
  await Promise.all([linted.then(() => runInTurn(waiting)), runInTurn(waiting), background]);
} else {
  total.fail('the build');
  await linted;
}

const inCi = process.env.CI === 'true';
if (inCi && total.pending > 0)
  console.error('Skipped tests are failures where CI=true: something they need is missing.');
total.tell();
process.exitCode = total.failures > 0 || (inCi && total.pending > 0) ? 1 : 0;

async function lint() {
  if ((await runProgram(['npm', 'run', '--silent', 'lint'])) !== 0) total.fail('lint');
}

/**
 * Runs suites that have not begun yet, one after the other. Two of these run at a time, with lint: more would compete for the
 * processors of a small machine, and rings of daemons have to answer in time. What a suite prints appears when it has ended.
 */
async function runInTurn(waiting, how) {
  for (const suite of waiting) {
    const { account, code } = await mocha(suite, how);
    if (account === undefined) total.fail(`The suite ${suite} ended without its account.`);
    else total.add(account);
    if (code !== 0 && account?.failures === 0) total.fail(`The suite ${suite} ended with code ${code}.`);
  }
}

/** Runs the test files of a pattern. Returns no account if the process ended without one. */
async function mocha(pattern, how) {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-test-'));
  const file = join(folder, 'account.json');
  const program = join(root, 'node_modules', 'mocha', 'bin', 'mocha.js');
  const reporter = join(root, 'scripts', 'reporter.mjs');
  const seed = join(root, 'scripts', 'seed.mjs');
  const options = ['--require', seed, '--reporter', reporter, '--reporter-option', `account=${file}`];
  const code = await runProgram([process.execPath, program, ...options, pattern], how);
  const account = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
  rmSync(folder, { recursive: true, force: true });
  return { account, code };
}
