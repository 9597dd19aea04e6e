/*
 * Three replicas of an Express application on members, compared with the same application on one Redis. The columns
 * `durable` and `Redis-durable` sync each write to a disk. All others keep their data in memory.
 *
 * usage: npm run bench -- web [--only Redis,adapters,Redis-durable,durable --seconds 10 --rounds 1 --folder /var/tmp]
 */
import { readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { companionsOf, freeTcpPort, killAll, launch, temporaryFolder } from '@coterie/test-support';
import { ADAPTERS, REPLICAS, Site } from '@coterie/test-support/web/site';
import { median, percentiles, printTable } from './report.js';
import { Load } from './web/load.js';

const RATE = 140;
/** No user reaches it, even at full load. */
const LIMIT = 100_000;
const REDIS = new URL('web/redis.js', import.meta.url).href;
const BACKENDS: Readonly<Record<string, string>> = {
  Redis: REDIS,
  adapters: ADAPTERS,
  'Redis-durable': REDIS,
  durable: ADAPTERS,
  exact: `${ADAPTERS}?exact`,
  plain: new URL('web/plain.js', import.meta.url).href,
};

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: Object.keys(BACKENDS).join() },
    seconds: { type: 'string', default: '10' },
    rounds: { type: 'string', default: '1' },
    // /tmp is often in memory, where fsync costs nothing.
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const ms = Number(values.seconds) * 1000;
const columns = values.only.split(',');
const unknown = columns.find((column) => !Object.hasOwn(BACKENDS, column));
if (unknown !== undefined)
  throw new Error(`--only takes ${Object.keys(BACKENDS).join()}, and not ${unknown}`);

function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  return (Number(fields[11]) + Number(fields[12])) * 10;
}

function residentMib(pid: number): number {
  return Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024;
}

async function rollingRestart(site: Site): Promise<void> {
  for (const index of REPLICAS) {
    await site.stop(index, 'SIGTERM');
    await site.start(index);
    await sleep(2000);
  }
}

async function measure(column: string): Promise<Record<string, number>> {
  const port = await freeTcpPort();
  const folder = temporaryFolder('coterie-bench-', values.folder);
  using _folder = { [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
  const redis = ['redis-server', '--bind', '127.0.0.1', '--port', `${port}`, '--dir', folder, '--save', ''];
  if (column === 'Redis-durable') redis.push('--appendonly', 'yes', '--appendfsync', 'always');
  const servers = BACKENDS[column] === REDIS ? [launch(redis)] : [];
  await using _ = { [Symbol.asyncDispose]: () => killAll(servers) };
  const backend = BACKENDS[column]! + (column === 'durable' ? `?folder=${folder}` : '');
  await using site = await Site.start(backend, LIMIT, servers[0] && [`127.0.0.1:${port}`]);
  const pids = [...servers, ...site.programs].flatMap(({ pid }) => [pid!, ...companionsOf(pid!)]);
  const total = (of: (pid: number) => number): number => pids.reduce((sum, pid) => sum + of(pid), 0);
  const load = new Load(site);

  const first = await load.paced(RATE, sleep(10_000));
  await load.full(2 * ms);
  const rate = await load.full(ms);
  const memory = total(residentMib);
  const before = total(cpuMs);
  const paced = await load.paced(RATE, sleep(ms));
  const cpu = (total(cpuMs) - before) / paced.length;
  const restart = await load.paced(RATE, rollingRestart(site));
  return {
    'requests a second, warm': rate,
    [`median at ${RATE} a second, ms`]: percentiles(paced).p50,
    'CPU for a request at that rate, ms': cpu,
    'p99 of the first 10 s, ms': percentiles(first).p99,
    'p99 in a rolling restart, ms': percentiles(restart).p99,
    'memory of all processes after full load, MiB': memory,
  };
}

const results = new Map(columns.map((column) => [column, [] as Record<string, number>[]]));
for (let round = 0; round < Number(values.rounds); round++)
  for (const [column, rounds] of results) rounds.push(await measure(column));
const rows = Object.keys(results.get(columns[0]!)![0]!).map(
  (row) => [row, (column: string) => median(results.get(column)!.map((round) => round[row]!))] as const,
);
printTable('A web application', '', columns, new Map(rows));
