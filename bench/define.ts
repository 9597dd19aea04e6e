/*
 * One rate limiter, written with `defineEngine` and with decorators, in turns on one machine. For each size of the
 * state there are three daemons on 127.0.0.1, and a client of each in this process.
 *
 * usage: npm run bench -- define [--seconds 2 --rounds 3 --sizes 1000,100000 --at-once 1,64 --folder /var/tmp]
 */
import { rmSync } from 'node:fs';
import { cpus, release } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { connect, retry } from '@coterie/sdk/client';
import { use } from '@coterie/sdk/define';
import { temporaryFolder } from '@coterie/test-support';
import { Allowed, SERVICE, Take } from './define/decorated.js';
import { writeProject } from './define/project.js';
import { inMemory, onDisk } from './define/short.js';
import { Cluster, type Writer } from './durable/cluster.js';
import { coterie } from './durable/products.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const LIMIT = 100;
/** No entry expires during a run. */
const WINDOW = 3_600_000;
const KINDS = ['decorators', 'defineEngine', 'defineEngine, durable'] as const;
type Kind = (typeof KINDS)[number];

interface Clients extends Writer {
  readonly take: Record<Kind, (key: string) => Promise<unknown>>;
}

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '3' },
    sizes: { type: 'string', default: '1000,100000' },
    'at-once': { type: 'string', default: '1,64' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const numbers = (list: string): number[] => list.split(',').map(Number);

async function clientsOf(node: number, folder: string): Promise<Clients> {
  const daemon = { runDir: join(folder, `run${node}`) };
  const connection = await connect({ ...daemon, service: SERVICE });
  const [short, durable] = [use(inMemory, daemon), use(onDisk, daemon)];
  const take: Clients['take'] = {
    decorators: (key) =>
      connection.call(0, Take, { limit: LIMIT, ms: WINDOW, key }, Allowed, { pipelined: true }),
    defineEngine: (key) => short.take(key, LIMIT, WINDOW),
    'defineEngine, durable': (key) => durable.take(key, LIMIT, WINDOW),
  };
  return {
    take,
    put: (key) => retry(() => take.decorators(key)),
    close: async () => void (await Promise.all([connection.close(), short.close(), durable.close()])),
  };
}

/** Each client keeps so many calls underway while `goesOn`, to the keys in turn. Returns the number of calls. */
async function load(
  cluster: Cluster,
  kind: Kind,
  size: number,
  atOnce: number,
  goesOn: (calls: number) => boolean,
): Promise<number> {
  let calls = 0;
  const loop = async ({ take }: Clients): Promise<void> => {
    while (goesOn(calls)) await take[kind](`client-${(calls++ * 7919) % size}`);
  };
  await Promise.all(
    cluster.writers.flatMap((each) => Array.from({ length: atOnce }, () => loop(each as Clients))),
  );
  return calls;
}

/** Calls a second, and microseconds of CPU time for a call in the daemons and the clients together. */
async function measure(
  cluster: Cluster,
  kind: Kind,
  size: number,
  atOnce: number,
): Promise<[number, number]> {
  const used = (): number =>
    1000 * cluster.processorTime + process.cpuUsage().user + process.cpuUsage().system;
  const [start, before] = [performance.now(), used()];
  const calls = await load(
    cluster,
    kind,
    size,
    atOnce,
    () => performance.now() < start + 1000 * Number(values.seconds),
  );
  return [(1000 * calls) / (performance.now() - start), (used() - before) / calls];
}

const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1]!;

process.stdout.write(`${cpus().length} x ${cpus()[0]!.model}, Linux ${release()}, Node ${process.version}\n`);
const project = temporaryFolder('coterie-bench-', values.folder);
const clusters = new Map<number, Cluster>();
try {
  writeProject(project, root);
  for (const size of numbers(values.sizes)) {
    const product = await coterie(root, false);
    const command: typeof product.command = (node, folder) => {
      const [program, ...args] = product.command(node, folder);
      return [program, ...args.with(args.indexOf('--project') + 1, project)];
    };
    const cluster = new Cluster({ command, connect: clientsOf }, values.folder);
    clusters.set(size, cluster);
    await cluster.start();
    // This fills the state, and warms up.
    for (const kind of KINDS) await load(cluster, kind, size, 64, (calls) => calls < Math.max(size, 100_000));
  }
  for (const atOnce of numbers(values['at-once'])) {
    const cases = [...clusters].flatMap(([size, cluster]) =>
      KINDS.map((kind) => ({ size, cluster, kind, rates: [] as number[], costs: [] as number[] })),
    );
    for (let round = 0; round < Number(values.rounds); round++) {
      for (const { size, cluster, kind, rates, costs } of cases) {
        const [rate, cost] = await measure(cluster, kind, size, atOnce);
        rates.push(rate);
        costs.push(cost);
      }
    }
    process.stdout.write(`\n${atOnce} at once on each of three nodes, median of ${values.rounds} rounds\n`);
    for (const { size, kind, rates, costs } of cases) {
      const share = median(rates) / median(cases.find((other) => other.size === size)!.rates);
      const figures = `${Math.round(median(rates))} calls/s (${Math.round(100 * share)} %), ${median(costs).toFixed(1)} µs of CPU a call`;
      process.stdout.write(`${`${size}`.padStart(8)} entries  ${kind.padEnd(22)} ${figures}\n`);
    }
  }
} finally {
  for (const cluster of clusters.values()) await cluster[Symbol.asyncDispose]();
  rmSync(project, { recursive: true });
}
