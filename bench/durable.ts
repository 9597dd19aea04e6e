/*
 * Durable writes of Coterie and of etcd, in turns on one machine and one disk: three nodes of each on 127.0.0.1. The
 * writers are in this process, with one connection to each node.
 *
 * usage: npm run bench -- durable [--etcd PATH --folder DIR --seconds 5 --rounds 3 --sizes 10,100 --before CHECKOUT]
 */
import { randomBytes } from 'node:crypto';
import { closeSync, fdatasyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { cpus, release } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Cluster, type Product } from './durable/cluster.js';
import { coterie, etcd } from './durable/products.js';
import { versionOf } from './locks/etcd.js';

const WRITERS = 64;
const VALUE = randomBytes(256);
/** The writers overwrite so many keys, so that all rounds meet the same state. */
const KEYS = 10_000;
/** Bytes of a value when a cluster is filled. */
const FILLING = 1000;

const { values } = parseArgs({
  options: {
    etcd: { type: 'string', default: 'etcd' },
    // /tmp may be in memory.
    folder: { type: 'string', default: '/var/tmp' },
    seconds: { type: 'string', default: '5' },
    rounds: { type: 'string', default: '3' },
    sizes: { type: 'string', default: '10,100' },
    before: { type: 'string' },
  },
});

interface Results {
  readonly rates: number[];
  /** Microseconds of processor time for a write. */
  readonly nodes: number[];
  readonly writers: number[];
  /** Milliseconds. */
  latencies: number[];
}

function quantile(all: readonly number[], share: number): number {
  return all.toSorted((a, b) => a - b)[Math.floor(all.length * share)]!;
}

function row(...cells: readonly (string | number)[]): void {
  console.log(
    `| ${cells.map((cell) => (typeof cell === 'number' ? Math.round(cell).toLocaleString('en') : cell)).join(' | ')} |`,
  );
}

function head(...cells: readonly string[]): void {
  console.log();
  row(...cells);
  row(...cells.map(() => '---'));
}

/** Lets all writers write while `next` has something for them. Returns the number of writes. */
async function load(
  { writers }: Cluster,
  next: (count: number) => readonly [string, Buffer] | undefined,
): Promise<number> {
  let count = 0;
  const write = async (_: unknown, n: number) => {
    for (let entry = next(count); entry !== undefined; entry = next(count)) {
      count++;
      await writers[n % writers.length]!.put(...entry);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  return count;
}

async function round(cluster: Cluster, results: Results): Promise<void> {
  const duration = 1000 * Number(values.seconds);
  const [began, nodes, own] = [performance.now(), cluster.processorTime, process.cpuUsage()];
  const count = await load(cluster, (n) =>
    performance.now() < began + duration ? [`${n % KEYS}`, VALUE] : undefined,
  );
  const { user, system } = process.cpuUsage(own);
  results.rates.push((1000 * count) / (performance.now() - began));
  results.nodes.push((1000 * (cluster.processorTime - nodes)) / count);
  results.writers.push((user + system) / count);
  // The same time on each node, because one of etcd's is the leader.
  const latencies = cluster.writers.map((): number[] => []);
  for (const [node, writer] of cluster.writers.entries()) {
    const end = performance.now() + duration / latencies.length;
    for (let at = performance.now(); at < end; at = performance.now()) {
      await writer.put('alone', VALUE);
      latencies[node]!.push(performance.now() - at);
    }
  }
  results.latencies = results.latencies.concat(...latencies);
}

async function compareWrites(products: Readonly<Record<string, Product>>): Promise<void> {
  const noResults = (): Results => ({ rates: [], nodes: [], writers: [], latencies: [] });
  const all = Object.entries(products).map(([name, product]) => ({
    name,
    cluster: new Cluster(product, values.folder),
    results: noResults(),
  }));
  try {
    for (const { cluster } of all) await cluster.start();
    // The first round warms up.
    for (let n = 0; n <= Number(values.rounds); n++)
      for (const { cluster, results } of all) await round(cluster, n === 0 ? noResults() : results);
  } finally {
    for (const { cluster } of all) await cluster[Symbol.asyncDispose]();
  }
  head(
    '',
    `Writes/s, ${WRITERS} writers`,
    'CPU per write: nodes, writers',
    'Median, 1 writer',
    'p99, 1 writer',
  );
  for (const { name, results } of all) {
    const cpu = [results.nodes, results.writers].map((each) => `${Math.round(quantile(each, 0.5))} µs`);
    const latencies = [0.5, 0.99].map((share) => `${quantile(results.latencies, share).toFixed(2)} ms`);
    row(name, quantile(results.rates, 0.5), cpu.join(', '), ...latencies);
  }
}

async function compareRestarts(products: Readonly<Record<string, Product>>): Promise<void> {
  head('', 'Values', 'Restart after kill -9 of all nodes', 'Disk use of a node');
  for (const megabytes of [0, ...values.sizes.split(',').map(Number)]) {
    for (const [name, product] of Object.entries(products)) {
      await using cluster = new Cluster(product, values.folder);
      await cluster.start();
      await load(cluster, (n) =>
        n * FILLING < megabytes * 1e6 ? [`${n}`, randomBytes(FILLING)] : undefined,
      );
      await cluster.kill();
      const { diskUse } = cluster;
      row(
        name,
        `${megabytes} MB`,
        `${((await cluster.start()) / 1000).toFixed(1)} s`,
        `${diskUse.toFixed(1)} MB`,
      );
    }
  }
}

/** The median milliseconds of a small append with fdatasync. */
function syncTime(): number {
  const path = join(values.folder, `coterie-bench-${process.pid}`);
  const file = openSync(path, 'wx');
  const times = Array.from({ length: 200 }, () => {
    const began = performance.now();
    writeSync(file, VALUE);
    fdatasyncSync(file);
    return performance.now() - began;
  });
  closeSync(file);
  rmSync(path);
  return quantile(times, 0.5);
}

const project = fileURLToPath(new URL('../..', import.meta.url));
console.log(
  `${cpus().length} x ${cpus()[0]!.model}, Linux ${release()}, Node ${process.version}, ${versionOf(values.etcd)}, ` +
    `fdatasync ${syncTime().toFixed(2)} ms`,
);
const durable = { 'Coterie, durable': await coterie(project, true), etcd: await etcd(values.etcd) };
await compareWrites({
  ...durable,
  'Coterie, in memory': await coterie(project, false),
  ...(values.before === undefined
    ? {}
    : { 'Coterie before, in memory': await coterie(values.before, false) }),
});
await compareRestarts(durable);
