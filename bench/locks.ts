/*
 * Locks of Coterie and of etcd, in turns on one machine: three nodes of each on 127.0.0.1, and a program on each node,
 * all in this process.
 *
 * usage: npm run bench -- locks [--etcd /path/to/etcd --seconds 3 --rounds 3 --handovers 500]
 */
import { cpus, release, tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { startCoterie } from './locks/coterie.js';
import { startEtcd, versionOf } from './locks/etcd.js';
import { NODES, type Locker, type LockService } from './locks/service.js';

/** A folder in memory, where etcd does not wait for a disk. */
const MEMORY = '/dev/shm';
/** Locks that each program takes at the same time, for the number of locks a second. */
const AT_ONCE = 32;

const { values } = parseArgs({
  options: {
    etcd: { type: 'string', default: 'etcd' },
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
    handovers: { type: 'string', default: '500' },
  },
});
const [seconds, rounds, handovers] = [values.seconds, values.rounds, values.handovers].map(Number) as [
  number,
  number,
  number,
];

interface Measured {
  readonly handovers: number[];
  readonly rates: number[];
}

/**
 * One program after the other gets a lock for which the others wait. Returns the milliseconds from each release to the
 * next grant.
 */
async function handOver(lockers: readonly Locker[], name: string): Promise<number[]> {
  const taken: number[] = [];
  let released: number | undefined;
  const take = async (locker: Locker) => {
    while (taken.length < handovers) {
      const give = await locker.lock(name);
      if (released !== undefined) taken.push(performance.now() - released);
      released = performance.now();
      await give();
    }
  };
  await Promise.all(lockers.map(take));
  return taken.slice(0, handovers);
}

/** Programs take locks that nobody else wants, and give them back. Returns the number of locks a second. */
async function rate(lockers: readonly Locker[]): Promise<number> {
  const start = performance.now();
  const end = start + seconds * 1000;
  let count = 0;
  const take = async (locker: Locker, name: string) => {
    while (performance.now() < end) {
      const give = await locker.lock(name);
      await give();
      count++;
    }
  };
  const names = Array.from({ length: AT_ONCE }, (_, i) => `${i}`);
  await Promise.all(
    lockers.flatMap((locker, node) => names.map((name) => take(locker, `lock ${node} ${name}`))),
  );
  return (count * 1000) / (performance.now() - start);
}

const quantile = (sorted: readonly number[], share: number) => sorted[Math.floor(sorted.length * share)]!;
const mean = (all: readonly number[]) => all.reduce((sum, each) => sum + each, 0) / all.length;

process.stdout.write(
  `${cpus().length} x ${cpus()[0]!.model}, Linux ${release()}, Node ${process.version}, ${versionOf(values.etcd)}\n`,
);
const services: LockService[] = [];
try {
  services.push(await startCoterie());
  services.push(await startEtcd(values.etcd, 'etcd', tmpdir()));
  services.push(await startEtcd(values.etcd, 'etcd in memory', MEMORY));
  const results = new Map<LockService, Measured>();
  const programs = new Map<LockService, Locker[]>();
  for (const service of services) {
    results.set(service, { handovers: [], rates: [] });
    programs.set(service, await Promise.all(NODES.map((node) => service.connect(node))));
  }
  for (let round = 0; round <= rounds; round++) {
    for (const [service, lockers] of programs) {
      const taken = await handOver(lockers, `handed over ${round}`);
      const perSecond = await rate(lockers);
      // The first round warms up.
      if (round === 0) continue;
      results.get(service)!.handovers.push(...taken);
      results.get(service)!.rates.push(perSecond);
    }
  }
  for (const lockers of programs.values()) await Promise.all(lockers.map((locker) => locker.close()));
  for (const [{ name }, measured] of results) {
    const sorted = measured.handovers.toSorted((a, b) => a - b);
    const times = [mean(sorted), quantile(sorted, 0.5), quantile(sorted, 0.99)].map((each) =>
      each.toFixed(2),
    );
    const rates = measured.rates.map((each) => Math.round(each)).join(', ');
    process.stdout.write(
      `${name}: hand-over mean ${times[0]} ms, median ${times[1]} ms, 99th percentile ${times[2]} ms; ${rates} locks a second\n`,
    );
  }
} finally {
  for (const service of services) await service.close();
}
