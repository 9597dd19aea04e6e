/*
 * Measures the latency of a ring of three new daemons, of which the last shares its core with busy loops. The other
 * daemons and the client have the other cores. Each ring is measured fresh, while V8 still compiles, and then warm.
 *
 * usage: npm run bench -- busy-host [--loops 100] [--rate 300] [--seconds 10] [--rounds 1] [--before CHECKOUT]
 */
import { rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Policy, schedulingPolicies, temporaryFolder } from '@coterie/test-support';
import { besideLoops } from '@coterie/test-support/cluster/busy-loops';
import { median, percentiles, print, printTable } from './report.js';
import { Ring, type Kind } from './ring.js';
import { run } from './run.js';
import { whileRunning } from './running.js';

const SAMPLE_MS = 100;

type Figures = Readonly<Record<string, number>>;

const { values } = parseArgs({
  options: {
    loops: { type: 'string', default: '100' },
    rate: { type: 'string', default: '300' },
    seconds: { type: 'string', default: '10' },
    rounds: { type: 'string', default: '1' },
    before: { type: 'string' },
  },
});
const busyCore = availableParallelism() - 1;
if (busyCore === 0) throw new Error('this benchmark needs two cores');
const kinds: Kind[] = ['corosync', 'native-c'];
if (values.before !== undefined) kinds.push('before');
const folder = temporaryFolder('coterie-busy-host-');
const programs = { client: join(folder, 'cpg-bench'), before: values.before };

function pin(pid: number, cores: string): void {
  run('taskset', '--all-tasks', '--cpu-list', '--pid', cores, `${pid}`);
}

async function measure(ring: Ring, age: string): Promise<Figures> {
  const loaded = ring.pids.at(-1)!;
  pin(loaded, `${busyCore}`);
  const loops = {
    count: Number(values.loops),
    core: busyCore,
    lifetime: Math.ceil(Number(values.seconds)) + 5,
  };
  const policies: number[] = [];
  const { microseconds } = await besideLoops(loops, () => {
    const sampler = setInterval(() => policies.push(schedulingPolicies(loaded)[0]!), SAMPLE_MS);
    return ring.client(1, 'open', values.rate, values.seconds).finally(() => clearInterval(sampler));
  });
  const { p50, p99 } = percentiles(microseconds);
  print(`${ring.kind}, ${age}: p99 ${p99} us`);
  return {
    [`${age}, p50, ms`]: p50 / 1000,
    [`${age}, p99, ms`]: p99 / 1000,
    [`${age}, maximum, ms`]: microseconds.reduce((a, b) => Math.max(a, b)) / 1000,
    [`${age}, real-time, % of the time`]:
      (100 * policies.filter((one) => one === Policy.rr).length) / policies.length,
  };
}

try {
  const source = fileURLToPath(new URL('../clients/cpg-bench.c', import.meta.url));
  run('cc', '-O2', '-o', programs.client, source, '-lcpg');
  pin(process.pid, `0-${busyCore - 1}`);
  const rounds = new Map(kinds.map((kind): [Kind, Figures[]] => [kind, []]));
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const [kind, all] of rounds) {
      const figures = await whileRunning(new Ring(kind, 'knet', 3, programs), async (ring) => ({
        ...(await measure(ring, 'fresh')),
        ...(await measure(ring, 'warm')),
      }));
      all.push(figures);
    }
  }
  const rows = Object.keys(rounds.get('corosync')![0]!).map(
    (name) => [name, (kind: Kind) => median(rounds.get(kind)!.map((figures) => figures[name]!))] as const,
  );
  const title = `${values.rate} messages a second, one daemon beside ${values.loops} busy loops`;
  printTable(title, 'round trip', kinds, new Map(rows));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
