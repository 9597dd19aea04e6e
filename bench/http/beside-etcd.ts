import type { Socket } from 'node:net';
import { cpus, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '../durable/cluster.js';
import { watch, type HttpWriter } from './connections.js';
import { httpProducts } from './products.js';
import { versionOf } from '../locks/etcd.js';
import { NODES } from '../locks/service.js';

const KEYS = 10_000;
const VALUE = Buffer.alloc(256, 'v');
const WARM_UP_ROUNDS = 3;
const SETTLE_MS = 2000;

type Options = Readonly<Record<'seconds' | 'rounds' | 'writers' | 'watchers' | 'folder', string>>;

/** Calls a second, and microseconds of CPU time for one in the three nodes. */
type Round = readonly [rate: number, cost: number];

const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1]!;
const inParallel = (count: number, loop: (at: number) => Promise<void>): Promise<unknown> =>
  Promise.all(Array.from({ length: count }, (_, at) => loop(at)));

async function measure(values: Options, cluster: Cluster, kind: 'put' | 'get' = 'put'): Promise<Round> {
  const [start, before] = [performance.now(), cluster.processorTime];
  let writes = 0;
  await inParallel(Number(values.writers), async (at) => {
    for (; performance.now() < start + 1000 * Number(values.seconds); writes++) {
      // A row that does not change would not be replicated.
      VALUE.write(`${Math.random()}`);
      await (cluster.writers[at % NODES.length] as HttpWriter)[kind](
        `key-${Math.floor(Math.random() * KEYS)}`,
        VALUE,
      );
    }
  });
  return [(1000 * writes) / (performance.now() - start), (1000 * (cluster.processorTime - before)) / writes];
}

async function withWatchers(values: Options, cluster: Cluster): Promise<Round> {
  const sockets: Socket[] = [];
  let next = 0;
  await inParallel(60, async (at) => {
    const { port } = cluster.writers[at % NODES.length] as HttpWriter;
    // Their keys lie between those that are written.
    while (next < Number(values.watchers)) sockets.push(await watch(port, `key-${next++}w`));
  });
  await sleep(SETTLE_MS);
  const round = await measure(values, cluster);
  if (sockets.some(({ destroyed }) => destroyed)) throw new Error('a stream has ended');
  for (const socket of sockets) socket.resetAndDestroy();
  await sleep(SETTLE_MS);
  return round;
}

export async function besideEtcd(values: Options): Promise<void> {
  const products = await httpProducts();
  await using own = new Cluster(products.Coterie, values.folder);
  await using etcd = new Cluster(products.etcd, values.folder);
  console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}, ${versionOf('etcd')}`);
  await Promise.all([own.start(), etcd.start()]);
  for (let round = 0; round < WARM_UP_ROUNDS; round++) await measure(values, own);
  for (let round = 0; round < WARM_UP_ROUNDS; round++) await measure(values, own, 'get');
  await measure(values, etcd);
  type Case = readonly [name: string, run: () => Promise<Round>, rounds: Round[]];
  const cases: readonly Case[] = [
    ['Coterie, writes', () => measure(values, own), []],
    ['etcd, writes', () => measure(values, etcd), []],
    ['Coterie, linearizable reads', () => measure(values, own, 'get'), []],
    ['etcd, linearizable reads', () => measure(values, etcd, 'get'), []],
    ...(values.watchers === '0'
      ? []
      : [[`Coterie, writes with ${values.watchers} watchers`, () => withWatchers(values, own), []] as Case]),
  ];
  for (let round = 0; round < Number(values.rounds); round++)
    for (const [, run, rounds] of cases) rounds.push(await run());
  console.log(
    `${values.writers} writers, median of ${values.rounds} rounds, load average ${loadavg()[0]!.toFixed(1)}`,
  );
  for (const [name, , rounds] of cases) {
    const [rate, cost] = [0, 1].map((column) => Math.round(median(rounds.map((round) => round[column]!))));
    console.log(
      `${name}: ${rate} a second (${rounds.map(([each]) => Math.round(each)).join(', ')}), ${cost} µs of CPU each`,
    );
  }
}
