/*
 * Measures what three members use at rest and for one durable write over HTTP, and compares that with the last release
 * and etcd. Writes arrive evenly spaced at `--rate`, and at random times at each of `--random-rates`. Each product runs
 * alone in its own namespaces, so that all packets and new threads belong to the product or to its client.
 *
 * usage: npm run bench -- cost [--seconds 10 --rate 20 --random-rates 30,150,300,1000 --warm-up 6000 --only Coterie
 *   --folder /var/tmp]
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';
import { releasedProject, RELEASES } from '@coterie/test-support/projects/released';
import { atRandomTimes } from './arrivals.js';
import { Cluster } from './durable/cluster.js';
import { copyMember, httpProducts } from './http/products.js';
import { percentiles } from './report.js';

const WARM_UP_WRITERS = 3;
const SETTLE_MS = 3000;
/** V8 collects and shrinks its heaps some seconds after the last work. */
const BEFORE_REST_MS = 25_000;
/** Neither the ring's representative, nor in most runs etcd's leader. */
const NODE = 2;

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '10' },
    rate: { type: 'string', default: '20' },
    'random-rates': { type: 'string', default: '30,150,300,1000' },
    'warm-up': { type: 'string', default: '6000' },
    only: { type: 'string', default: '' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const seconds = Number(values.seconds);
const rate = Number(values.rate);

function counters(cluster: Cluster): Record<string, number> {
  const loopback = /lo:\s*\d+\s+(\d+)/.exec(readFileSync('/proc/net/dev', 'latin1'))!;
  return {
    packets: Number(loopback[1]),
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
): Promise<Record<string, number>> {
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
  for (let done = 1; done <= seconds * rate; done++) {
    const sent = performance.now();
    await write(cluster, NODE);
    durations.push(performance.now() - sent);
    await sleep(Math.max(0, start + (1000 * done) / rate - performance.now()));
  }
  return durations;
}

const release = RELEASES.at(-1)!;
// The first build of a release needs the network, which the namespaces lack.
const checkout = await releasedProject(release.commit);
if (process.pid !== 1) {
  const namespaces = ['--map-root-user', '--net', '--pid', '--fork', '--mount-proc'];
  execFileSync('unshare', [...namespaces, ...process.argv], { stdio: 'inherit' });
  process.exit();
}
execFileSync('ip', ['link', 'set', 'lo', 'up']);
const released = temporaryFolder('coterie-bench-');
copyMember(released, checkout);
const products = { [release.name]: (await httpProducts(released)).Coterie, ...(await httpProducts()) };
const table: Record<string, Record<string, number>> = {};
for (const [name, product] of Object.entries(products).filter(([each]) => each.includes(values.only))) {
  await using cluster = new Cluster(product, values.folder);
  await cluster.start();
  await Promise.all(
    Array.from({ length: WARM_UP_WRITERS }, async (_, at) => {
      for (let done = 0; done < Number(values['warm-up']); done += WARM_UP_WRITERS)
        await write(cluster, at + 1);
    }),
  );
  await sleep(SETTLE_MS);
  table[`${name}: a write, at ${rate} a second`] = await spent(cluster, seconds * rate, () => paced(cluster));
  for (const perSecond of values['random-rates'].split(',').map(Number))
    table[`${name}: a write, at ${perSecond} a second at random times`] = await spent(
      cluster,
      seconds * perSecond,
      () => atRandomTimes(perSecond, 1000 * seconds, () => write(cluster, NODE)),
    );
  await sleep(BEFORE_REST_MS);
  table[`${name}: a second at rest`] = await spent(cluster, seconds, () => sleep(1000 * seconds, []));
}
rmSync(released, { recursive: true });
console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}; sums of three nodes`);
console.table(table);
