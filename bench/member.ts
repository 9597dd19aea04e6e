import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { launch, temporaryFolder } from '@coterie/test-support';

/*
 * Compares a program that is a member itself with one beside a daemon, in turns: time until it is in a process group,
 * processor time until then, memory, messages per second and round trips. These clusters have one node. Then three
 * members start at once, until one of them leads. It needs no root. Prints the medians.
 */
const TURNS = 5;
/** Round trips that are measured each time. */
const TRIPS = 3000;
const PORT = 5499;
const root = fileURLToPath(new URL('../..', import.meta.url));
const program = fileURLToPath(new URL('clients/cpg-bench.js', import.meta.url));
const leader = fileURLToPath(new URL('clients/leader.js', import.meta.url));

type Results = Record<string, number>;

function client(env: Readonly<Record<string, string>>, ...args: readonly string[]): Record<string, unknown> {
  const options = { env: { ...process.env, ...env }, encoding: 'utf8' } as const;
  return JSON.parse(execFileSync(process.execPath, [program, ...args], options)) as Record<string, unknown>;
}

function measure(env: Readonly<Record<string, string>>): Results {
  const results = client(env, 'start') as Results;
  for (const size of [64, 1600, 40_000]) {
    const { messages, seconds } = client(env, 'throughput', `${size}`, '2') as {
      messages: number;
      seconds: number;
    };
    results[`${size} bytes`] = Math.round(messages / seconds);
  }
  const { microseconds } = client(env, 'latency', '64', `${2 * TRIPS}`) as { microseconds: number[] };
  // A new member is slower at first, because V8 has not compiled its code yet. The daemon has had the messages before.
  const warm = microseconds.slice(TRIPS).sort((a, b) => a - b);
  results['round trip'] = warm[TRIPS / 2]!;
  results['slowest in a hundred'] = warm[TRIPS * 0.99]!;
  return results;
}

/** The same beside a daemon, which is there already. */
function besideDaemon(): Results {
  const folder = temporaryFolder('coterie-bench-');
  const conf = join(folder, 'corosync.conf');
  const node = `node {\nnodeid: 1\nring0_addr: 127.0.0.1\nring0_port: ${PORT}\n}\n`;
  writeFileSync(
    conf,
    `totem {\nversion: 2\ncluster_name: bench\ncrypto_cipher: none\ncrypto_hash: none\n}\n` +
      `nodelist {\n${node}}\nquorum {\nprovider: corosync_votequorum\n}\nlogging {\nto_syslog: no\n}\n`,
  );
  const args = [
    'packages/core/bin/coteried.js',
    '-f',
    '-c',
    conf,
    '--run-dir',
    folder,
    '--state-dir',
    folder,
  ];
  const daemon = launch([process.execPath, ...args], { cwd: root });
  try {
    const env = { COTERIE_RUN_DIR: folder };
    client(env, 'start');
    const idle = usage(daemon.pid!);
    return { ...measure(env), ...idle };
  } finally {
    daemon.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  }
}

/** What a daemon has needed to start. */
function usage(pid: number): Results {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  // The name of the program is in parentheses. Times are in hundredths of a second.
  const [, , , , , , , , , , , user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .split(') ')[1]!
    .split(' ');
  return {
    'processor, daemon': (Number(user) + Number(system)) * 10,
    'memory, daemon': Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1000,
  };
}

function bare(): Results {
  const code = `const { user, system } = process.cpuUsage();
    console.log(JSON.stringify({
      ready: performance.now(), processor: (user + system) / 1000, memory: process.memoryUsage.rss() / 1e6
    }))`;
  return JSON.parse(execFileSync(process.execPath, ['-e', code], { encoding: 'utf8' })) as Results;
}

/** Milliseconds from the start of three members until one leads. */
async function firstLeader(): Promise<number> {
  const began = performance.now();
  const ports = [PORT, PORT + 1, PORT + 2].map(String);
  const members = ports.map((_, i) =>
    spawn(process.execPath, [leader, `${i + 1}`, ...ports], { stdio: ['ignore', 'pipe', 'inherit'] }),
  );
  await Promise.race(members.map(({ stdout }) => once(stdout, 'data')));
  const led = performance.now();
  for (const member of members) member.kill('SIGKILL');
  await Promise.all(members.map((member) => once(member, 'exit')));
  return led - began;
}

function median(values: readonly number[]): number {
  return Math.round(values.toSorted((a, b) => a - b)[(values.length - 1) / 2]!);
}

const kinds = { bare, member: () => measure({ MEMBER_PORT: `${PORT}` }), 'beside a daemon': besideDaemon };
const all = Object.entries(kinds).map(([kind, run]) => ({ kind, run, turns: [] as Results[] }));
for (let turn = 0; turn < TURNS; turn++) for (const { run, turns } of all) turns.push(run());
console.table(
  Object.fromEntries(
    all.map(({ kind, turns }) => [
      kind,
      Object.fromEntries(
        Object.keys(turns[0]!).map((what) => [what, median(turns.map((turn) => turn[what]!))]),
      ),
    ]),
  ),
);
const leaders: number[] = [];
for (let turn = 0; turn < TURNS; turn++) leaders.push(await firstLeader());
console.log(`Three members that start at once have a leader after ${median(leaders)} ms.`);
