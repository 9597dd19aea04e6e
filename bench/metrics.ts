/*
 * What monitoring costs a daemon: three nodes on 127.0.0.1, of which node 1 answers a scrape a second in half of the
 * time.
 *
 * usage: npm run bench -- metrics [--seconds 20 --rounds 3]
 */
import { type ChildProcess } from 'node:child_process';
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, release } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { freeTcpPort, freeUdpPorts, launch, temporaryFolder } from '@coterie/test-support';

const root = fileURLToPath(new URL('../..', import.meta.url));
const NODES = [1, 2, 3];
const TIMEOUT_MS = 30_000;

const { values } = parseArgs({
  options: { seconds: { type: 'string', default: '20' }, rounds: { type: 'string', default: '3' } },
});
const [seconds, rounds] = [Number(values.seconds), Number(values.rounds)];

/** @param metrics the port of node 1 for monitoring; the others have none */
function start(folder: string, node: number, ports: readonly number[], metrics: number): ChildProcess {
  const nodes = ports.map(
    (port, i) => `node {\nnodeid: ${i + 1}\nring0_addr: 127.0.0.1\nring0_port: ${port}\n}\n`,
  );
  const config = join(folder, `corosync-${node}.conf`);
  writeFileSync(
    config,
    'totem {\nversion: 2\ncluster_name: bench\ncrypto_cipher: none\ncrypto_hash: none\n}\n' +
      `nodelist {\n${nodes.join('')}}\nquorum {\nprovider: corosync_votequorum\n}\nlogging {\nto_syslog: no\n}\n` +
      (node === 1 ? `metrics {\nlisten: 127.0.0.1:${metrics}\n}\n` : ''),
  );
  const places = ['--run-dir', join(folder, `run-${node}`), '--state-dir', join(folder, `state-${node}`)];
  const args = ['packages/core/bin/coteried.js', '-f', '-c', config, '--node', `${node}`, ...places];
  return launch([process.execPath, ...args], { cwd: root });
}

/** Milliseconds of processor time that all threads of a process have used. */
function used(pid: number): number {
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => {
    const [running] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ');
    return sum + Number(running) / 1e6;
  }, 0);
}

/** MB that a process has for itself. */
function memory(pid: number): number {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  return Number(/Private_Dirty:\s+(\d+)/.exec(rollup)?.[1]) / 1000;
}

async function untilReady(url: string): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  const ready = async () => (await fetch(`${url}/readyz?quorate`)).ok;
  while (!(await ready().catch(() => false))) {
    if (performance.now() > deadline) throw new Error('the nodes have formed no ring');
    await delay(100);
  }
}

process.stdout.write(`${cpus().length} x ${cpus()[0]!.model}, Linux ${release()}, Node ${process.version}\n`);
const folder = temporaryFolder('coterie-bench-');
const [ports, port] = [await freeUdpPorts(NODES.length), await freeTcpPort()];
const daemons = NODES.map((node) => start(folder, node, ports, port));
try {
  const url = `http://127.0.0.1:${port}`;
  await untilReady(url);
  await delay(5000);
  const [observed, other] = daemons.map(({ pid }) => pid!) as [number, number, number];
  const rows = [];
  for (let round = 0; round < rounds; round++) {
    const share = { without: 0, with: 0 };
    for (const kind of ['without', 'with'] as const) {
      const [before, began] = [used(observed), performance.now()];
      for (let second = 1; second <= seconds; second++) {
        if (kind === 'with') await (await fetch(`${url}/metrics`)).text();
        await delay(Math.max(0, began + second * 1000 - performance.now()));
      }
      share[kind] = (100 * (used(observed) - before)) / (performance.now() - began);
    }
    rows.push({
      'without scrapes, %': share.without.toFixed(2),
      'a scrape a second, %': share.with.toFixed(2),
      MB: memory(observed).toFixed(1),
      'MB of a node without the section': memory(other).toFixed(1),
    });
  }
  console.table(rows);
} finally {
  for (const daemon of daemons) daemon.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
}
