/*
 * What three members spend at rest and for one durable write over HTTP, beside the last release and etcd. Each
 * product runs alone, in namespaces whose packets and new threads are all its own and its client's.
 *
 * usage: npm run bench -- cost [--seconds 10 --rate 20 --warm-up 6000 --only Coterie --folder /var/tmp]
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';
import { releasedProject, RELEASES } from '@coterie/test-support/projects/released';
import { Cluster } from './durable/cluster.js';
import { copyMember, httpProducts } from './http/products.js';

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

/** The increase of each counter during `work`, divided by `units`. */
async function spent(
  cluster: Cluster,
  units: number,
  work: () => Promise<unknown>,
): Promise<Record<string, number>> {
  const before = counters(cluster);
  await work();
  return Object.fromEntries(
    Object.entries(counters(cluster)).map(([name, count]) => [
      name,
      Number(((count - before[name]!) / units).toPrecision(3)),
    ]),
  );
}

function write(cluster: Cluster, node: number): Promise<unknown> {
  return cluster.writers[node - 1]!.put(
    `key-${Math.floor(1000 * Math.random())}`,
    Buffer.from(`${Math.random()}`.padEnd(256)),
  );
}

async function paced(cluster: Cluster): Promise<void> {
  const start = performance.now();
  for (let done = 1; done <= seconds * rate; done++) {
    await write(cluster, NODE);
    await sleep(Math.max(0, start + (1000 * done) / rate - performance.now()));
  }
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
  await sleep(BEFORE_REST_MS);
  table[`${name}: a second at rest`] = await spent(cluster, seconds, () => sleep(1000 * seconds));
}
rmSync(released, { recursive: true });
console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}; sums of three nodes`);
console.table(table);
