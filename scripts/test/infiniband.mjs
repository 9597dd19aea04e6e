/**
 * Runs the tests of test/deployment/infiniband, in emulated machines with soft-RoCE devices that
 * test/deployment/infiniband/run starts.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../build/ready.mjs';
import { runProgram } from '../run/run-program.mjs';

/** Each file gets a process of its own, because a process that has used a device prevents its deletion. */
const files = ['controls', 'conformance', 'doctor', 'rings'];

/** @param {{ env: NodeJS.ProcessEnv }} runtime @param {import('./verdict.mjs').Verdict} total */
export async function runInfiniband({ env }, total) {
  // The native part for arm64 does there what it does here. More would take long. Most of the time, each machine keeps
  // one processor busy, so both run at the same time.
  await Promise.all([
    runInGuest(env, total, 'amd64', files),
    runInGuest(env, total, 'arm64', ['conformance'], '--grep IPv4'),
  ]);
  if (total.pending > 0) total.fail('An emulated machine has skipped tests.');
}

/** Runs the tests of some files in an emulated machine of this architecture. */
async function runInGuest(environment, total, architecture, names, options = '') {
  const reporter = '--reporter scripts/test/reporter.mjs --reporter-option account=/run/out';
  const mocha = `code=0
for file in ${names.join(' ')}; do
  node node_modules/mocha/bin/mocha.js --exit ${options} ${reporter}/$file test/dist-test/deployment/infiniband/$file.guest.js || code=1
done
exit $code`;
  const out = mkdtempSync(join(tmpdir(), 'coterie-guest-'));
  const env = {
    GUEST_TIMEOUT: '1800',
    ...environment,
    GUEST_OUT: out,
    GUEST_ARCHITECTURE: architecture,
  };
  const code = await runProgram([join(root, 'test/deployment/infiniband/run'), 'bash', '-c', mocha], { env });
  for (const name of names) {
    const account = join(out, name);
    if (existsSync(account)) total.add(JSON.parse(readFileSync(account, 'utf8')));
    else total.fail(`${name}.guest.js ended without its account on ${architecture}.`);
  }
  if (code !== 0 && total.failures === 0)
    total.fail(`The emulated machine for ${architecture} ended with code ${code}.`);
  rmSync(out, { recursive: true, force: true });
}
