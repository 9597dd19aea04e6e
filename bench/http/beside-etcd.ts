import { mkdtempSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { cpus, loadavg } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { temporaryFolder } from '@coterie/test-support';
import { atRandomTimes } from '../arrivals.js';
import { Cluster, type Product } from '../durable/cluster.js';
import { watch, type HttpWriter } from './connections.js';
import { copyMember, httpProducts } from './products.js';
import { versionOf } from '../locks/etcd.js';
import { NODES } from '../locks/service.js';
import { median, percentiles, saveTable, type Percentiles } from '../report.js';

const KEYS = 10_000;
const VALUE = Buffer.alloc(256, 'v');
const SETTLE_MS = 2000;

type Option = 'loads' | 'seconds' | 'rounds' | 'warm-up' | 'writers' | 'rates' | 'watchers' | 'folder';
type Options = Readonly<Record<Option, string> & { before: readonly string[] }>;

/** Calls a second, microseconds of CPU time for one call in the three nodes, and the latency in milliseconds. */
type Round = Percentiles & { readonly rate: number; readonly cost: number };
type Kind = 'put' | 'get' | 'getWithLease';
type Run = () => Promise<Round>;

const inParallel = (count: number, loop: (at: number) => Promise<void>): Promise<unknown> =>
  Promise.all(Array.from({ length: count }, (_, at) => loop(at)));

function call(cluster: Cluster, at: number, kind: Kind): Promise<void> {
  // A row that does not change would not be replicated.
  VALUE.write(`${Math.random()}`);
  const writer = cluster.writers[at % NODES.length] as HttpWriter;
  return writer[kind](`key-${Math.floor(Math.random() * KEYS)}`, VALUE);
}

/** @param load returns the duration of each call */
async function roundOf(cluster: Cluster, load: () => Promise<number[]>): Promise<Round> {
  const [start, before] = [performance.now(), cluster.processorTime];
  const durations = await load();
  const rate = (1000 * durations.length) / (performance.now() - start);
  return {
    rate,
    cost: (1000 * (cluster.processorTime - before)) / durations.length,
    ...percentiles(durations),
  };
}

function measure(values: Options, cluster: Cluster, kind: Kind = 'put'): Promise<Round> {
  return roundOf(cluster, async () => {
    const durations: number[] = [];
    const end = performance.now() + 1000 * Number(values.seconds);
    await inParallel(Number(values.writers), async (at) => {
      for (let start = performance.now(); start < end; start = performance.now()) {
        await call(cluster, at, kind);
        durations.push(performance.now() - start);
      }
    });
    return durations;
  });
}

/** All writes go to one node, whose client then has as many of them pending as possible. */
function atRate(values: Options, cluster: Cluster, rate: number): Promise<Round> {
  return roundOf(cluster, () =>
    atRandomTimes(rate, 1000 * Number(values.seconds), () => call(cluster, 0, 'put')),
  );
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

/** Returns the product of this checkout, and those of other built checkouts, by their names. */
async function checkouts({ before }: Options, folder: string): Promise<Map<string, Product>> {
  const products = new Map([['Coterie', (await httpProducts()).Coterie]]);
  for (const checkout of before) {
    const programs = mkdtempSync(join(folder, 'programs-'));
    copyMember(programs, resolve(checkout));
    products.set(basename(checkout), (await httpProducts(programs)).Coterie);
  }
  return products;
}

function casesOf(values: Options, name: string, cluster: Cluster): Record<string, Run> {
  const arrivals = values.rates
    .split(',')
    .filter(Boolean)
    .map((rate) => [`${rate} writes a second at random times`, () => atRate(values, cluster, Number(rate))]);
  const watched = { [`writes with ${values.watchers} watchers`]: () => withWatchers(values, cluster) };
  const cases: Record<string, Record<string, Run>> = {
    writes: { writes: () => measure(values, cluster) },
    reads: { 'linearizable reads': () => measure(values, cluster, 'get') },
    leased: {
      "reads with Coterie's lease, and etcd's linearizable reads": () =>
        measure(values, cluster, 'getWithLease'),
    },
    lone: { 'writes of a lone caller': () => measure({ ...values, writers: '1' }, cluster) },
    arrivals: Object.fromEntries(arrivals),
    watchers: name === 'Coterie' && values.watchers !== '0' ? watched : {},
  };
  const chosen = values.loads.split(',').map((load) => {
    if (Object.hasOwn(cases, load)) return cases[load];
    throw new Error(`--loads takes ${Object.keys(cases).join(', ')}, but not "${load}"`);
  });
  return Object.assign({}, ...chosen);
}

export async function besideEtcd(values: Options): Promise<void> {
  console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}, ${versionOf('etcd')}`);
  const programs = temporaryFolder('coterie-bench-');
  const clusters = new Map<string, Cluster>();
  /** The rounds by load and product. */
  const results = new Map<string, Map<string, Round[]>>();
  try {
    const products = (await checkouts(values, programs)).set('etcd', (await httpProducts()).etcd);
    for (const [name, product] of products) clusters.set(name, new Cluster(product, values.folder));
    const cases = [...clusters].map(([name, cluster]) => [name, casesOf(values, name, cluster)] as const);
    await Promise.all([...clusters.values()].map((cluster) => cluster.start()));
    const warmUp = { ...values, seconds: values['warm-up'] };
    for (const [name, cluster] of clusters) {
      // etcd has no just-in-time compiler.
      await measure(name === 'etcd' ? values : warmUp, cluster);
      if (name !== 'etcd' && values.loads.includes('reads')) await measure(warmUp, cluster, 'get');
      if (name !== 'etcd' && values.loads.includes('leased')) await measure(warmUp, cluster, 'getWithLease');
    }
    for (const load of Object.keys(cases[0]![1])) {
      const rounds = new Map(cases.flatMap(([name, runs]) => (load in runs ? [[name, [] as Round[]]] : [])));
      results.set(load, rounds);
      for (let round = 0; round < Number(values.rounds); round++) {
        // The order alternates, because a cluster goes on compacting and collecting garbage during the next one's turn.
        for (const [name, runs] of round % 2 === 0 ? cases : cases.toReversed())
          rounds.get(name)?.push(await runs[load]!());
      }
    }
  } finally {
    for (const cluster of clusters.values()) await cluster[Symbol.asyncDispose]();
    rmSync(programs, { recursive: true });
  }
  console.log(
    `${values.writers} writers, median of ${values.rounds} rounds, load average ${loadavg()[0]!.toFixed(1)}`,
  );
  for (const figure of ['rate', 'cost'] as const) {
    const of = (rounds: readonly Round[] = []): number | undefined =>
      median(rounds.map((round) => round[figure]));
    const rows = [...results].map(
      ([load, products]) => [load, (name: string) => of(products.get(name))] as const,
    );
    saveTable(figure, [...clusters.keys()], new Map(rows));
  }
  for (const [load, products] of results)
    for (const [name, rounds] of products) {
      const of = (figure: keyof Round, digits = 0): string =>
        median(rounds.map((round) => round[figure]))!.toFixed(digits);
      const rates = rounds.map(({ rate }) => Math.round(rate)).join(', ');
      console.log(
        `${name}, ${load}: ${of('rate')} a second (${rates}), ${of('cost')} µs of CPU each, p50 ${of('p50', 2)} ms, p99 ${of('p99', 2)} ms`,
      );
    }
}
