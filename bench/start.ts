/*
 * Measures the CPU time of all threads until a daemon is ready, for a program that joins and leaves as a member, and
 * for `coterie status`, beside bare Node.js; and that of `import 'coterie'`, beside fastify's. Each node is alone on its
 * ring. The checkouts take turns, and the first round only fills caches.
 *
 * usage: npm run bench -- start [--before CHECKOUT] [--rounds 9]
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { freeUdpPort, temporaryFolder, until } from '@coterie/test-support';
import { median, printTable } from './report.js';

const IMPORTS = ['fastify', 'coterie', 'coterie/sdk/define'];
const PEERS = { "import 'coterie'": "import 'fastify'", 'coterie status': 'bare Node.js' };

const { values } = parseArgs({
  options: { before: { type: 'string' }, rounds: { type: 'string', default: '9' } },
});
const checkouts: Record<string, string> = {
  ...(values.before !== undefined && { before: resolve(values.before) }),
  now: join(import.meta.dirname, '../..'),
};
const folder = temporaryFolder('coterie-start-');

/** The milliseconds of CPU time that Node.js takes with these arguments. */
function timeOf(cwd: string, ...args: string[]): number {
  const script = 'TIMEFORMAT="%U %S"; { time "$@" >/dev/null 2>&3; } 3>&2 2>&1';
  const times = execFileSync('bash', ['-c', script, 'bash', process.execPath, ...args], {
    cwd,
    encoding: 'utf8',
  });
  return times.split(' ').reduce((sum, seconds) => sum + 1000 * Number(seconds.replace(',', '.')), 0);
}

/** The same for a process that still runs. schedstat begins with a thread's nanoseconds. */
function timeSoFar(pid: number): number {
  return readdirSync(`/proc/${pid}/task`)
    .map((thread) => parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8')))
    .reduce((sum, nanoseconds) => sum + nanoseconds / 1e6, 0);
}

async function daemonAndStatus(cwd: string): Promise<Record<string, number>> {
  const [conf, runDir, state] = [join(folder, 'corosync.conf'), join(folder, 'run'), join(folder, 'state')];
  writeFileSync(
    conf,
    `totem {\nversion: 2\ncluster_name: bench\ncrypto_cipher: none\ninterface {\nlinknumber: 0\nmcastport: ${await freeUdpPort()}\n}\n}
nodelist {\nnode {\nring0_addr: 127.0.0.1\nnodeid: 1\nname: n1\n}\n}
quorum {\nprovider: corosync_votequorum\n}
logging {\nto_stderr: yes\nto_syslog: no\n}\n`,
  );
  const args = ['packages/core/bin/coteried.js', '-f', '-c', conf, '--run-dir', runDir, '--state-dir', state];
  const daemon = spawn(process.execPath, args, { cwd });
  const ended = once(daemon, 'exit');
  let log = '';
  daemon.stderr.on('data', (bytes: Buffer) => (log += bytes.toString()));
  try {
    await until(
      () => log.includes('ready for clients'),
      () => log,
      30_000,
    );
    return {
      daemon: timeSoFar(daemon.pid!),
      'coterie status': timeOf(cwd, 'packages/cli/bin/coterie.js', 'status', '--run-dir', runDir),
    };
  } finally {
    daemon.kill();
    await ended;
    rmSync(state, { recursive: true, force: true });
  }
}

/** Without the start of Node.js. */
function importOf(cwd: string, name: string): number {
  const program = `const before = process.cpuUsage();
    await import('${name}');
    const { user, system } = process.cpuUsage(before);
    console.log(String((user + system) / 1000));`;
  return Number(
    execFileSync(process.execPath, ['--input-type=module', '-e', program], { cwd, encoding: 'utf8' }),
  );
}

function member(cwd: string): number {
  const program = `import { join } from '@coterie/member';
    const [member] = await join.local(1, { thread: 'worker', log() {} });
    await member.close();`;
  return timeOf(cwd, '--input-type=module', '-e', program);
}

try {
  const runs: { column: string; times: Record<string, number> }[] = [];
  for (let round = 0; round <= Number(values.rounds); round++) {
    for (const [column, cwd] of Object.entries(checkouts)) {
      const times = {
        'bare Node.js': timeOf(cwd, '-e', ''),
        ...(await daemonAndStatus(cwd)),
        member: member(cwd),
        ...Object.fromEntries(IMPORTS.map((name) => [`import '${name}'`, importOf(cwd, name)])),
      };
      if (round > 0) runs.push({ column, times });
    }
  }
  const medianOf = (row: string) => (column: string) =>
    median(runs.filter((run) => run.column === column).map(({ times }) => times[row]!));
  const rows = new Map(Object.keys(runs[0]!.times).map((row) => [row, medianOf(row)]));
  printTable(
    `Node.js ${process.version}: milliseconds of CPU time`,
    'start of',
    Object.keys(checkouts),
    rows,
  );
  for (const [row, peer] of Object.entries(PEERS))
    for (const column of Object.keys(checkouts))
      console.log(
        `${column}: ${row} takes ${(medianOf(row)(column)! / medianOf(peer)(column)!).toFixed(2)} times as long as ${peer}`,
      );
} finally {
  rmSync(folder, { recursive: true, force: true });
}
