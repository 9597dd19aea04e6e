/**
 * Runs the tests of test/deployment/infiniband, in emulated machines with soft-RoCE devices that
 * test/deployment/infiniband/run starts.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../build/ready.mjs';
import { runProgram } from '../run/run-program.mjs';

/**
 * What a run tests beside the ring: an architecture, and files with their options. Each file gets a process of its own,
 * because a process that has used a device prevents its deletion.
 *
 * @type {[string, string[]][]}
 */
const VARIANTS = [
  ['amd64', ['conformance -g IPv4']],
  ['amd64', ['conformance -g IPv6']],
  ['amd64', ['controls', 'doctor']],
  ['arm64', ['conformance -g IPv4']],
];

/** @param {{ env: NodeJS.ProcessEnv }} runtime @param {import('./verdict.mjs').Verdict} total */
export async function runInfiniband({ env }, total) {
  const { rotate, sourceSeed } = await import('../../test/support/dist/index.js');
  const picked = [...rotate('infiniband', VARIANTS), ['amd64', ['rings']]];
  const settings = `export COTERIE_SEED=${sourceSeed()}${process.env.COTERIE_VARIANTS === 'all' ? ' COTERIE_VARIANTS=all' : ''}`;
  // Most of the time, each machine keeps one processor busy, so both run at the same time.
  await Promise.all(
    ['amd64', 'arm64'].map(async (architecture) => {
      const files = picked.filter(([each]) => each === architecture).flatMap(([, files]) => files);
      if (files.length > 0) await runInGuest(env, total, architecture, files, settings);
    }),
  );
  if (total.pending > 0) total.fail('An emulated machine has skipped tests.');
}

/** Runs the tests of some files in an emulated machine of this architecture. */
async function runInGuest(environment, total, architecture, files, settings) {
  const { memoryFolder } = await import('../../test/support/dist/projects/memory.js');
  // With the flags of .mocharc.json, mocha would start a second process, and load the unbundled modules with their source maps.
  const options = '--no-config --timeout 120000 --exit';
  const reporter = '--reporter scripts/test/reporter.mjs --reporter-option account=/run/out';
  // The folder of a failed cluster is lost with the machine.
  const onFailure = '{ code=1; tail -n 60 /tmp/coterie-*/*/log 2>/dev/null; }';
  const commands = files.map((file, index) => {
    const words = file.replace(/^\w+/, 'test/dist-test/deployment/infiniband/$&.guest.js');
    return `node node_modules/mocha/bin/mocha.js ${options} ${reporter}/${index} ${words} || ${onFailure}`;
  });
  const mocha = [settings, 'code=0', ...commands, 'exit $code'].join('\n');
  const out = memoryFolder('coterie-guest-');
  const env = {
    GUEST_TIMEOUT: '1800',
    ...environment,
    GUEST_OUT: out,
    TMPDIR: out,
    GUEST_ARCHITECTURE: architecture,
  };
  const code = await runProgram([join(root, 'test/deployment/infiniband/run'), 'bash', '-c', mocha], { env });
  for (const [index, file] of files.entries()) {
    const account = join(out, `${index}`);
    if (existsSync(account)) total.add(JSON.parse(readFileSync(account, 'utf8')));
    else total.fail(`"${file}" ended without its account on ${architecture}.`);
  }
  if (code !== 0 && total.failures === 0)
    total.fail(`The emulated machine for ${architecture} ended with code ${code}.`);
  rmSync(out, { recursive: true, force: true });
}
