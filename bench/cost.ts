/*
 * Measures what three members use at rest and for one durable write over HTTP, and compares that with the last release
 * and etcd. Writes arrive evenly spaced at `--rate`, and at random times at each of `--random-rates`. The benchmark runs
 * in its own namespaces, so that all packets and new threads belong to the products or to their client.
 *
 * usage: npm run bench -- cost [--seconds 15 --rate 20 --random-rates 30,150,300,1000 --warm-up 6000 --only Coterie
 *   --folder /var/tmp]
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import { previousRelease } from '@coterie/test-support/projects/releases';
import { atRandomTimes } from './arrivals.js';
import { Cluster } from './durable/cluster.js';
import { copyMember, httpProducts } from './http/products.js';
import { median, percentiles } from './report.js';

const WARM_UP_WRITERS = 3;
/** V8 collects and shrinks its heaps some seconds after the last work. */
const BEFORE_REST_MS = 25_000;
/** Neither the ring's representative, nor in most runs etcd's leader. */
const NODE = 2;

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '15' },
    rate: { type: 'string', default: '20' },
    'random-rates': { type: 'string', default: '30,150,300,1000' },
    'warm-up': { type: 'string', default: '6000' },
    only: { type: 'string', default: '' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const seconds = Number(values.seconds);
const rate = Number(values.rate);

type Figures = Record<string, number>;

/** The packets that each cluster sends in a second at rest. All clusters share the interface that counts the packets. */
const idlePackets = new Map<Cluster, number>();

function counters(cluster: Cluster): Figures {
  const ofOthers = [...idlePackets].reduce(
    (sum, [each, packets]) => sum + (each === cluster ? 0 : packets),
    0,
  );
  const loopback = /lo:\s*\d+\s+(\d+)/.exec(readFileSync('/proc/net/dev', 'latin1'))!;
  return {
    packets: Number(loopback[1]) - (ofOthers * performance.now()) / 1000,
    'wake-ups': cluster.wakeUps,
    // The last field is the last id that a process or a thread has got.
    'new threads': Number(readFileSync('/proc/loadavg', 'latin1').split(' ').at(-1)),
    'CPU, µs': 1000 * cluster.processorTime,
  };
}

/**
 * Returns the increase of each counter during `work`, divided by `units`.
 * @param work returns the duration of each write in milliseconds
 */
async function spent(
  cluster: Cluster,
  units: number,
  work: () => Promise<readonly number[]>,
): Promise<Figures> {
  const before = counters(cluster);
  const durations = await work();
  const figures = Object.entries(counters(cluster)).map(([name, count]): [string, number] => [
    name,
    (count - before[name]!) / units,
  ]);
  const { p50, p99 } = percentiles(durations);
  if (durations.length > 0) figures.push(['p50, ms', p50], ['p99, ms', p99]);
  return Object.fromEntries(figures.map(([name, figure]) => [name, Number(figure.toPrecision(3))]));
}

function write(cluster: Cluster, node: number): Promise<unknown> {
  return cluster.writers[node - 1]!.put(
    `key-${Math.floor(1000 * Math.random())}`,
    Buffer.from(`${Math.random()}`.padEnd(256)),
  );
}

async function paced(cluster: Cluster): Promise<number[]> {
  const durations: number[] = [];
  const start = performance.now();
  for (let done = 1; done <= rate; done++) {
    const sent = performance.now();
    await write(cluster, NODE);
    durations.push(performance.now() - sent);
    await sleep(Math.max(0, start + (1000 * done) / rate - performance.now()));
  }
  return durations;
}

/**
 * Lets each cluster work for one second in turn, because the speed of a virtual machine changes from minute to minute.
 * Adds the medians of all turns to the table.
 */
async function inTurns(
  title: string,
  writes: number,
  work: (cluster: Cluster) => Promise<readonly number[]>,
): Promise<void> {
  const turns = new Map([...clusters.keys()].map((name): [string, Figures[]] => [name, []]));
  for (let round = 0; round < seconds; round++)
    for (const [name, cluster] of clusters)
      turns.get(name)!.push(await spent(cluster, writes, () => work(cluster)));
  for (const [name, all] of turns)
    table[`${name}: ${title}`] = Object.fromEntries(
      Object.keys(all[0]!).map((column) => [column, median(all.map((figures) => figures[column]!))!]),
    );
}

// The first build of a release needs the network, which the namespaces lack.
const checkout = await releasedProject();
if (process.pid !== 1) {
  const namespaces = ['--map-root-user', '--net', '--pid', '--fork', '--mount-proc'];
  execFileSync('unshare', [...namespaces, ...process.argv], { stdio: 'inherit' });
  process.exit();
}
execFileSync('ip', ['link', 'set', 'lo', 'up']);
const released = temporaryFolder('coterie-bench-');
copyMember(released, checkout);
const products = {
  [previousRelease.name]: (await httpProducts(released)).Coterie,
  ...(await httpProducts()),
};
const table: Record<string, Figures> = {};
const clusters = new Map<string, Cluster>();
try {
  for (const [name, product] of Object.entries(products).filter(([each]) => each.includes(values.only))) {
    const cluster = new Cluster(product, values.folder);
    clusters.set(name, cluster);
    await cluster.start();
    await Promise.all(
      Array.from({ length: WARM_UP_WRITERS }, async (_, at) => {
        for (let done = 0; done < Number(values['warm-up']); done += WARM_UP_WRITERS)
          await write(cluster, at + 1);
      }),
    );
    await sleep(BEFORE_REST_MS);
    const atRest = await spent(cluster, seconds, () => sleep(1000 * seconds, []));
    table[`${name}: a second at rest`] = atRest;
    idlePackets.set(cluster, atRest['packets']!);
  }
  await inTurns(`a write, at ${rate} a second`, rate, paced);
  for (const perSecond of values['random-rates'].split(',').map(Number))
    await inTurns(`a write, at ${perSecond} a second at random times`, perSecond, (cluster) =>
      atRandomTimes(perSecond, 1000, () => write(cluster, NODE)),
    );
} finally {
  for (const cluster of clusters.values()) await cluster[Symbol.asyncDispose]();
}
rmSync(released, { recursive: true });
console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}; sums of three nodes`);
console.table(table);
