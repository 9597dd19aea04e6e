import { type ChildProcess } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { freeUdpPorts, killAll, launch, temporaryFolder } from '@coterie/test-support';

/*
 * A node joins three daemons with large tables, while programs on the others write. Prints how long the programs have
 * waited, how long the node has needed, and what the tables take in memory. `--sizes 1,10,100` are MB.
 */
const root = fileURLToPath(new URL('../..', import.meta.url));
const NODES = [1, 2, 3];
/** Bytes of an entry. */
const ENTRY = 10_000;
/** The token timeout in milliseconds: programs have to wait for less. */
const TOKEN = 1000;
const TIMEOUT_MS = 120_000;

class Daemons {
  readonly folder = temporaryFolder('coterie-bench-');
  private readonly children = new Map<number, ChildProcess>();

  private constructor(ports: readonly number[]) {
    const nodes = ports.map(
      (port, i) => `node {\nnodeid: ${i + 1}\nring0_addr: 127.0.0.1\nring0_port: ${port}\n}\n`,
    );
    writeFileSync(
      join(this.folder, 'corosync.conf'),
      `totem {\nversion: 2\ncluster_name: bench\ncrypto_cipher: none\ncrypto_hash: none\ntoken: ${TOKEN}\n}\n` +
        `nodelist {\n${nodes.join('')}}\nquorum {\nprovider: corosync_votequorum\n}\nlogging {\nto_syslog: no\n}\n`,
    );
  }

  static async start(): Promise<Daemons> {
    const daemons = new Daemons(await freeUdpPorts(NODES.length));
    for (const node of NODES) daemons.start(node);
    return daemons;
  }

  runDir(node: number): string {
    return join(this.folder, `run-${node}`);
  }

  start(node: number): void {
    const conf = join(this.folder, 'corosync.conf');
    const places = ['--run-dir', this.runDir(node), '--state-dir', join(this.folder, `state-${node}`)];
    const log = join(this.folder, `log-${node}`);
    const args = ['packages/core/bin/coteried.js', '-f', '-c', conf, '--node', `${node}`, ...places];
    this.children.set(node, launch([process.execPath, ...args], { cwd: root, log }));
  }

  async kill(node: number): Promise<void> {
    const child = this.children.get(node);
    if (child !== undefined) await killAll([child]);
  }

  /** MB that the daemon has in memory. */
  memory(node: number): number {
    const status = readFileSync(`/proc/${this.children.get(node)!.pid}/status`, 'utf8');
    return Math.round(Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1000);
  }

  async members(node: number): Promise<string> {
    await using stats = await ConfdbClient.connect({ runDir: this.runDir(node), wait: TIMEOUT_MS });
    const found: string[] = [];
    for await (const { key, value } of stats.iterate('runtime.members.'))
      if (key.endsWith('.status') && value.value === 'joined') found.push(key.split('.')[2]!);
    return found.join(' ');
  }

  async ring(members: string, ...nodes: readonly number[]): Promise<void> {
    const deadline = performance.now() + TIMEOUT_MS;
    for (const node of nodes) {
      while ((await this.members(node)) !== members) {
        if (performance.now() > deadline) throw new Error(`node ${node} does not see ${members}`);
        await delay(20);
      }
    }
  }

  /** How often the node has lost the token, and how many handlers of the tables took too long. */
  async trouble(node: number): Promise<{ lost: number; slow: number }> {
    await using stats = await ConfdbClient.connect({ runDir: this.runDir(node), map: 'stats' });
    const count = async (key: string) => Number((await stats.get(key))?.value ?? 0);
    return {
      lost: await count('stats.srp.operational_token_lost'),
      slow: await count('stats.checkpoints.slow_handlers'),
    };
  }

  async end(): Promise<void> {
    for (const node of NODES) await this.kill(node);
    rmSync(this.folder, { recursive: true, force: true });
  }
}

async function fill(runDir: string, megabytes: number): Promise<number> {
  const entries = Math.ceil((megabytes * 1_000_000) / ENTRY);
  const began = performance.now();
  let next = 0;
  const writer = async () => {
    await using client = await CheckpointsClient.connect({ runDir, wait: TIMEOUT_MS });
    const table = await client.open('bench');
    const value = new Uint8Array(ENTRY);
    while (next < entries) {
      value.fill(next);
      await table.set(`entry ${next++}`, value, { soon: true });
    }
  };
  await Promise.all(Array.from({ length: 8 }, writer));
  return performance.now() - began;
}

/** Writes small entries one after the other until `signal`. Returns the milliseconds that each write took. */
async function load(runDir: string, signal: AbortSignal): Promise<number[]> {
  await using client = await CheckpointsClient.connect({ runDir });
  const table = await client.open('bench');
  const times: number[] = [];
  for (let n = 0; !signal.aborted; n++) {
    const began = performance.now();
    await table.set(`load ${runDir.at(-1)} ${n % 100}`, new Uint8Array(100));
    times.push(performance.now() - began);
  }
  return times;
}

async function measure(megabytes: number): Promise<Record<string, number | string>> {
  const daemons = await Daemons.start();
  try {
    await daemons.ring('1 2 3', ...NODES);
    const empty = daemons.memory(2);
    const filled = await fill(daemons.runDir(1), megabytes);
    const memory = daemons.memory(2) - empty;
    await daemons.kill(3);
    await daemons.ring('1 2', 1, 2);
    const before = await Promise.all([1, 2].map((node) => daemons.trouble(node)));
    const over = new AbortController();
    const loads = [1, 2].map((node) => load(daemons.runDir(node), over.signal));
    await delay(500);
    const began = performance.now();
    daemons.start(3);
    await daemons.ring('1 2 3', 3);
    const joined = performance.now();
    const client = await CheckpointsClient.connect({ runDir: daemons.runDir(3), wait: TIMEOUT_MS });
    const complete = performance.now();
    await delay(500);
    over.abort();
    const times = (await Promise.all(loads)).flat().sort((a, b) => a - b);
    const entries = [1, 3].map(async (node) => {
      await using reader = await CheckpointsClient.connect({ runDir: daemons.runDir(node) });
      return (await (await reader.open('bench')).status()).entries;
    });
    const [there, here] = await Promise.all(entries);
    if (there !== here) throw new Error(`${here} entries instead of ${there}`);
    await client.close();
    const after = await Promise.all([1, 2].map((node) => daemons.trouble(node)));
    const grown = (of: 'lost' | 'slow') => after.reduce((sum, now, i) => sum + now[of] - before[i]![of], 0);
    return {
      MB: megabytes,
      'fill ms': Math.round(filled),
      'memory MB': memory,
      'start to ring ms': Math.round(joined - began),
      'ring to complete ms': Math.round(complete - joined),
      writes: times.length,
      'median ms': Number(times[Math.floor(times.length / 2)]!.toFixed(1)),
      'p99 ms': Number(times[Math.floor(times.length * 0.99)]!.toFixed(1)),
      'longest ms': Math.round(times.at(-1)!),
      'tokens lost': grown('lost'),
      'slow handlers': grown('slow'),
    };
  } finally {
    await daemons.end();
  }
}

const { values } = parseArgs({ options: { sizes: { type: 'string', default: '1,10,100' } } });
const rows = [];
for (const size of values.sizes.split(',').map(Number)) {
  rows.push(await measure(size));
  console.table(rows);
}
