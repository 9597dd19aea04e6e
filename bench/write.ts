/*
 * Warm writes of a member's program on three members with default settings, beside other built checkouts. All clusters
 * run at once, and take turns.
 *
 * usage: npm run bench -- write [--before CHECKOUT... --seconds 2 --rounds 3 --warm-up 15 --callers 64 --rates 150,300
 *   --node 1 --folder /var/tmp]
 */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { freeUdpPorts, killAll, ROOT, temporaryFolder } from '@coterie/test-support';
import { processorTime } from './processor-time.js';
import { median, percentiles, printTable } from './report.js';
import type { Order } from './write/member.js';

const { values } = parseArgs({
  options: {
    before: { type: 'string', multiple: true, default: [] },
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '3' },
    'warm-up': { type: 'string', default: '15' },
    callers: { type: 'string', default: '64' },
    rates: { type: 'string', default: '150,300' },
    node: { type: 'string', default: '1' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const ms = 1000 * Number(values.seconds);
const callers = Number(values.callers);
const folder = temporaryFolder('coterie-bench-', values.folder);

async function startCluster(checkout: string, name: string): Promise<ChildProcess[]> {
  const members = (await freeUdpPorts(3)).map((port) => `127.0.0.1:${port}`);
  const children = members.map((_, node) => {
    const options = { cluster: 'bench', members, node, key: 'the key of a benchmark' };
    const args = [JSON.stringify({ ...options, folder: join(folder, name, `${node}`) })];
    const env = { ...process.env, BENCH_CHECKOUT: checkout };
    return fork(new URL('write/member.js', import.meta.url), args, { env, stdio: 'ignore' });
  });
  await Promise.all(children.map((child) => once(child, 'message')));
  return children;
}

async function write(cluster: readonly ChildProcess[], order: Order): Promise<number[]> {
  const writer = cluster[Number(values.node) - 1]!;
  writer.send(order);
  return ((await once(writer, 'message')) as [number[]])[0];
}

function residentMib({ pid }: ChildProcess): number {
  return Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024;
}

const clusters = new Map<string, ChildProcess[]>();
/** By row and column, the figure of each round. */
const figures = new Map<string, Record<string, number[]>>();

function note(row: string, column: string, figure: number): void {
  const cells = figures.get(row) ?? {};
  figures.set(row, { ...cells, [column]: [...(cells[column] ?? []), figure] });
}

try {
  for (const checkout of values.before)
    clusters.set(basename(checkout), await startCluster(resolve(checkout), `${clusters.size}`));
  clusters.set('this', await startCluster(ROOT, 'this'));
  for (const cluster of clusters.values())
    for (const isDurable of [false, true])
      await write(cluster, { isDurable, callers: 1, ms: 500 * Number(values['warm-up']) });
  for (const rate of values.rates.split(',').map(Number))
    for (const isDurable of [false, true])
      for (let round = 0; round < Number(values.rounds); round++)
        for (const [column, cluster] of clusters) {
          const before = processorTime(cluster);
          const { p50, p99 } = percentiles(await write(cluster, { isDurable, rate, ms }));
          const row = `${isDurable ? 'durable' : 'in memory'}, ${rate} per second at random times`;
          note(`${row}: cores used`, column, (processorTime(cluster) - before) / ms);
          note(`${row}: p50, ms`, column, p50);
          note(`${row}: p99, ms`, column, p99);
        }
  for (const count of new Set([1, callers]))
    for (const isDurable of [false, true])
      for (let round = 0; round < Number(values.rounds); round++)
        for (const [column, cluster] of clusters) {
          const samples = await write(cluster, { isDurable, callers: count, ms });
          const { p50, p99 } = percentiles(samples);
          const row = `${isDurable ? 'durable' : 'in memory'}, ${count === 1 ? 'one caller' : `${count} callers`}`;
          if (count === 1) note(`${row}: p50, ms`, column, p50);
          else note(`${row}: writes/s`, column, (1000 * samples.length) / ms);
          note(`${row}: p99, ms`, column, p99);
        }
  for (const [column, cluster] of clusters)
    for (const child of cluster) note('memory of a member, MiB', column, residentMib(child));
} finally {
  await killAll([...clusters.values()].flat());
  rmSync(folder, { recursive: true });
}
const rows = [...figures].map(([row, cells]) => [row, (column: string) => median(cells[column]!)] as const);
printTable('Warm writes', '', [...clusters.keys()], new Map(rows));
