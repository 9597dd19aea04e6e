/** Runs the tests of the native addons and the C libraries under AddressSanitizer and UndefinedBehaviorSanitizer. */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../build/ready.mjs';
import { runProgram } from '../run/run-program.mjs';
import { compiledOf } from './plan.mjs';

const FLAGS = '-fsanitize=address,undefined -fno-sanitize-recover=all -g';
/** transport-ib needs a device, so its `ownership.test.ts` runs its code under the sanitizers on a model of one. */
const ADDONS = ['ipc-qb', 'platform', 'transport-knet', 'udp-sockets'];
/** These tests are about the use of memory, which AddressSanitizer changes. */
const EXCLUDED = ['--invert', '--grep', 'glibc keeps for itself|less than 1 MiB of its own'];
const FILES = [
  'packages/ipc-qb/test/addon.test.ts',
  'packages/platform/test/processes/realtime.test.ts',
  'packages/transport-knet/test/frames.test.ts',
  'packages/transport-knet/test/sealer.test.ts',
  'packages/udp-sockets/test/addon.test.ts',
  'packages/udp-sockets/test/processes/companion.test.ts',
  'packages/udp-sockets/test/segments.test.ts',
  'packages/udp-sockets/test/socket.long.test.ts',
  'test/e2e/c-client.test.ts',
  'test/e2e/openais.test.ts',
  'test/interop/bad-input.test.ts',
  'test/interop/libqb.test.ts',
  'test/interop/qb-server.test.ts',
];

/** @param {{ node: string, env: NodeJS.ProcessEnv }} runtime @param {import('./verdict.mjs').Verdict} total */
export async function runSanitizers({ node, env }, total) {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-sanitizers-'));
  const [copy, reports] = ['project', 'reports'].map((name) => join(folder, name));
  try {
    // Some tests run programs as other users.
    chmodSync(folder, 0o755);
    mkdirSync(reports);
    chmodSync(reports, 0o1777);
    // A local build takes precedence over the prebuilt files, so in this checkout it would break all later runs.
    mkdirSync(copy);
    const parts = readdirSync(root).filter((name) => !['.git', 'build'].includes(name));
    if ((await runProgram(['cp', '--archive', '--reflink=auto', ...parts, copy], { env })) !== 0)
      throw new Error('the copy for the sanitizers');
    for (const name of ADDONS) await buildAddon(join(copy, 'packages', name, 'native'), env);
    const sanitized = {
      ...env,
      // make takes the compiler of the C libraries from here.
      CC: `gcc ${FLAGS}`,
      LD_PRELOAD: execFileSync('gcc', ['-print-file-name=libasan.so'], { encoding: 'utf8' }).trim(),
      // Node.js does not free its memory at exit.
      ASAN_OPTIONS: `detect_leaks=0:verify_asan_link_order=0:log_path=${reports}/asan`,
      UBSAN_OPTIONS: `print_stacktrace=1:log_path=${reports}/ubsan`,
    };
    for (const file of FILES) {
      const account = join(folder, 'account.json');
      const reporter = ['--reporter', 'scripts/test/reporter.mjs', '--reporter-option', `account=${account}`];
      const mocha = [node, 'node_modules/mocha/bin/mocha.js', '--exit', '--timeout', '120000', ...reporter];
      await runProgram(['env', '-C', copy, ...mocha, ...EXCLUDED, compiledOf(file)], { env: sanitized });
      if (existsSync(account)) total.add(JSON.parse(readFileSync(account, 'utf8')));
      else total.fail(`${file} ended without its account under the sanitizers.`);
      rmSync(account, { force: true });
    }
    // A test that expects a process to end may not notice why it did.
    for (const name of readdirSync(reports))
      total.fail(readFileSync(join(reports, name), 'utf8').slice(0, 4000));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function buildAddon(native, environment) {
  const command = ['npx', 'node-gyp', 'rebuild', '--silent', '--jobs', 'max', '--directory', native];
  // Optimising would more than double the time of the build, and the tests spend little time in the addons.
  const env = { ...environment, CXXFLAGS: `${FLAGS} -O0`, LDFLAGS: FLAGS };
  if ((await runProgram(command, { env })) !== 0) throw new Error(`the sanitized build of ${native}`);
}
