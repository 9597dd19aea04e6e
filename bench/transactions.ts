/*
 * Durable transfers between random accounts: with tables and with etcd's transactions, in turns on one
 * machine. Each cluster has three nodes on 127.0.0.1, and this process has a connection to each. Then the cluster with
 * the large table goes through a restart, a backup, a new index and a migration.
 *
 * usage: npm run bench -- transactions [--seconds 3 --rounds 3 --callers 64 --rows 1000000
 *   --parts peers,size,operations --folder /var/tmp]
 */
import { readdirSync, rmSync } from 'node:fs';
import { cpus, loadavg, release } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { backup } from '@coterie/store-leveldb/client';
import { Cluster } from './durable/cluster.js';
import { freePorts, versionOf } from './locks/etcd.js';
import { NODES } from './locks/service.js';
import { accountOf, bank, nameOf } from './transactions/banks.js';
import { etcdBank, type EtcdBank } from './transactions/etcd.js';
import { Members } from './transactions/members.js';

const ROWS_PER_CALL = 200;
const PEER_ACCOUNTS = 10_000;
const WARM_UP_ROUNDS = 2;

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
    callers: { type: 'string', default: '64' },
    rows: { type: 'string', default: '1000000' },
    parts: { type: 'string', default: 'peers,size,operations' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});

interface Case {
  readonly name: string;
  readonly accounts: number;
  readonly cluster: { readonly processorTime: number };
  readonly clients: readonly { transfer(from: string, to: string, amount: number): Promise<unknown> }[];
}

const print = (line: string): unknown => process.stdout.write(`${line}\n`);
const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1]!;
const below = (bound: number): number => Math.floor(Math.random() * bound);
const inParallel = (count: number, loop: (at: number) => Promise<void>): Promise<unknown> =>
  Promise.all(Array.from({ length: count }, (_, at) => loop(at)));
const members = async (): Promise<Members> => new Members(values.folder, await freePorts(NODES.length));

async function filled(name: string, cluster: Members, accounts: number): Promise<Case> {
  const clients = cluster.use(bank);
  let next = 0;
  await inParallel(8, async () => {
    while (next < accounts) await clients[0]!.open(next, Math.min(accounts, (next += ROWS_PER_CALL)));
  });
  return { name, accounts, cluster, clients };
}

/** Transfers a second, and microseconds of CPU time for one in the three nodes. */
async function measure({ accounts, cluster, clients }: Case): Promise<readonly [number, number]> {
  const [start, before] = [performance.now(), cluster.processorTime];
  let transfers = 0;
  await inParallel(Number(values.callers), async (at) => {
    for (; performance.now() < start + 1000 * Number(values.seconds); transfers++) {
      const from = below(accounts);
      await clients[at % clients.length]!.transfer(
        nameOf(from),
        nameOf((from + 1 + below(accounts - 1)) % accounts),
        1,
      );
    }
  });
  return [
    (1000 * transfers) / (performance.now() - start),
    (1000 * (cluster.processorTime - before)) / transfers,
  ];
}

async function compare(cases: readonly Case[]): Promise<void> {
  const rounds = cases.map((): (readonly [number, number])[] => []);
  for (let round = -WARM_UP_ROUNDS; round < Number(values.rounds); round++)
    for (const [at, each] of cases.entries()) rounds[at]!.push(await measure(each));
  const medians = rounds.map(
    (all) =>
      [0, 1].map((column) => median(all.slice(WARM_UP_ROUNDS).map((round) => round[column]!))) as [
        number,
        number,
      ],
  );
  print(
    `\n${values.callers} callers, median of ${values.rounds} rounds, load average ${loadavg()[0]!.toFixed(1)}`,
  );
  cases.forEach(({ name, accounts }, at) => {
    const [rate, cost] = medians[at]!;
    const ratio = at === 0 ? '' : `; the first has ${(medians[0]![0] / rate).toFixed(2)} times this rate`;
    print(
      `${name.padEnd(7)}${`${accounts}`.padStart(8)} accounts: ${Math.round(rate)} a second, ${Math.round(cost)} µs of CPU each${ratio}`,
    );
  });
}

async function besidePeers(): Promise<void> {
  print(versionOf('etcd'));
  await using etcd = new Cluster(await etcdBank('etcd'), values.folder);
  await etcd.start();
  let next = 0;
  await inParallel(64, async () => {
    while (next < PEER_ACCOUNTS)
      await etcd.writers[0]!.put(nameOf(next), Buffer.from(JSON.stringify(accountOf(next++))));
  });
  await using own = await members();
  const cases = [
    await filled('tables', own, PEER_ACCOUNTS),
    { name: 'etcd', cluster: etcd, clients: etcd.writers as EtcdBank[] },
  ];
  for (const accounts of [PEER_ACCOUNTS, 10]) await compare(cases.map((each) => ({ ...each, accounts })));
}

async function operations(cluster: Members): Promise<void> {
  const clients = cluster.use(bank);
  const turns = () => Promise.all(clients.map((client) => client.longestTurn()));
  const timed = async (what: string, operation: () => Promise<unknown>): Promise<void> => {
    await turns();
    cluster.takePeaks();
    const start = performance.now();
    await operation();
    const seconds = ((performance.now() - start) / 1000).toFixed(1);
    const longest = (await turns()).map(
      ({ cpuMs, wallMs }) => `${Math.round(cpuMs)} (${Math.round(wallMs)})`,
    );
    print(
      `${what}: ${seconds} s; longest turn ${longest.join(', ')}; peak ${cluster.takePeaks().map(Math.round).join(', ')} MB; load ${loadavg()[0]!.toFixed(1)}`,
    );
  };
  const restart = async (node: number, code: number, wipe = false): Promise<void> => {
    await cluster.kill(node);
    if (wipe) rmSync(join(cluster.folder, `${node}`), { recursive: true });
    cluster.start(node, code);
    await clients[node - 1]!.transfer(nameOf(0), nameOf(1), 1);
  };
  print(
    '\nThe longest turn of the event loop of nodes 1, 2 and 3 is in ms of CPU time (and on the clock), sampled every 5 ms.',
  );
  await timed('backup on node 1', () =>
    backup(join(cluster.folder, 'backup'), { runDir: cluster.runDir(1) }),
  );
  await timed('restart of node 3', () => restart(3, 1));
  await timed('node 3 joins with an empty folder', async () => {
    await restart(3, 1, true);
    // The node serves before it has stored what it has received.
    const files = () => readdirSync(join(cluster.folder, '3'), { recursive: true, encoding: 'utf8' });
    while (!files().some((name) => /(^|\/)bank[^/]*\.commit$/.test(name))) await sleep(100);
  });
  await restart(1, 2);
  await timed('new index', () => clients[0]!.ownedBy(accountOf(0).owner));
  for (const node of [2, 3]) await restart(node, 2);
  await timed('migration', async () => {
    while ((await clients[0]!.migrate()) !== 'done') await sleep(200);
  });
}

print(`${cpus().length} x ${cpus()[0]!.model}, Linux ${release()}, Node ${process.version}`);
const parts = values.parts.split(',');
if (parts.includes('peers')) await besidePeers();
if (parts.includes('size') || parts.includes('operations')) {
  await using cluster = await members();
  const large = await filled('tables', cluster, Number(values.rows));
  print(
    `resident memory with ${values.rows} rows: ${cluster.megabytes('VmRSS').map(Math.round).join(', ')} MB, of which files: ${cluster.megabytes('RssFile').map(Math.round).join(', ')}`,
  );
  if (parts.includes('size')) {
    await using small = await members();
    await compare([large, await filled('tables', small, 1000)]);
    print(
      `peak memory of a node: ${Math.round(Math.max(...cluster.takePeaks()))} MB and ${Math.round(Math.max(...small.takePeaks()))} MB`,
    );
  }
  if (parts.includes('operations')) await operations(cluster);
}
