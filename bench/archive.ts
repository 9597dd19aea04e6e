/*
 * The CPU time that three members spend on a write, with the archive and without it. Both clusters run at once, and
 * take turns.
 *
 * usage: npm run bench -- archive [--rounds 7 --single 2000 --batched 50000 --callers 128 --folder /var/tmp]
 */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { freeUdpPorts, killAll, temporaryFolder } from '@coterie/test-support';
import type { Order } from './archive/member.js';
import { processorTime } from './processor-time.js';
import { median, printTable } from './report.js';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '7' },
    single: { type: 'string', default: '2000' },
    batched: { type: 'string', default: '50000' },
    callers: { type: 'string', default: '128' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
/** The archive writes once a second, and that work belongs to the writes. */
const FLUSH_MS = 1200;
const COLUMNS = ['off', 'on'] as const;
const callers = Number(values.callers);
const orders = new Map<string, Order>([
  ['single', { command: 'pay', writes: Number(values.single), callers: 1 }],
  [`batched, ${callers} callers`, { command: 'pay', writes: Number(values.batched), callers }],
]);
const folder = temporaryFolder('coterie-bench-', values.folder);
const clusters = { off: [] as ChildProcess[], on: [] as ChildProcess[] };

async function startCluster(name: (typeof COLUMNS)[number]): Promise<void> {
  const members = (await freeUdpPorts(3)).map((port) => `127.0.0.1:${port}`);
  const settings = name === 'off' ? { store: { keep_hours: 0 } } : {};
  clusters[name] = members.map((_, node) => {
    const options = { cluster: name, members, node, key: 'the key of a benchmark', settings };
    const args = [JSON.stringify({ ...options, folder: join(folder, name, `${node}`) })];
    return fork(new URL('archive/member.js', import.meta.url), args, { stdio: 'ignore' });
  });
  await Promise.all(clusters[name].map(answerOf));
}

async function answerOf(child: ChildProcess): Promise<void> {
  const waiting = new AbortController();
  const ended = once(child, 'exit', waiting).then(() => Promise.reject(new Error('a member has ended')));
  await Promise.race([once(child, 'message'), ended]).finally(() => waiting.abort());
}

/** Returns the microseconds of CPU time that each write has taken on all members together. */
async function costOf(cluster: readonly ChildProcess[], order: Order): Promise<number> {
  const before = processorTime(cluster);
  cluster[0]!.send(order);
  await answerOf(cluster[0]!);
  await sleep(FLUSH_MS);
  return (1000 * (processorTime(cluster) - before)) / order.writes;
}

try {
  for (const name of COLUMNS) {
    await startCluster(name);
    await costOf(clusters[name], { command: 'place', writes: 10_000, callers });
    for (const order of orders.values()) await costOf(clusters[name], order);
  }
  const rows = new Map<string, (column: (typeof COLUMNS)[number]) => number | undefined>();
  for (const [row, order] of orders) {
    const costs = { off: [] as number[], on: [] as number[] };
    for (let round = 0; round < Number(values.rounds); round++)
      for (const name of round % 2 === 0 ? COLUMNS : COLUMNS.toReversed())
        costs[name].push(await costOf(clusters[name], order));
    rows.set(row, (column) => median(costs[column]));
  }
  printTable('microseconds of CPU time for a write, by the archive', 'writes', COLUMNS, rows);
} finally {
  await killAll([...clusters.off, ...clusters.on]);
  rmSync(folder, { recursive: true, force: true });
}
