/*
 * Agreed multicast on corosync and on Coterie, in turns on one machine: each node is a daemon in a network namespace
 * of its own, on a bridge of its ring. Needs root and Debian's corosync, libcpg-dev and gcc.
 *
 * usage: npm run bench [-- --networks udpu,knet,knet-aes256 --nodes 1,3 --sizes 64,8000,200000 --seconds 3 --rounds 2
 *                          --only corosync,native-c]
 *        npm run bench -- --quick [--sizes 8000]    over knet, a short run to tune it
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, release, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { BareRing } from './bare-ring.js';
import { run } from './hosts.js';
import { printTables, type Contest, type Latency, type Load, type Result } from './report.js';
import { Ring, type Kind, type Measured, type Network } from './ring.js';

/** The number of round trips that do not count, because Node.js still compiles its code in them. */
const WARM_UP = 10_000;

const root = fileURLToPath(new URL('../..', import.meta.url));
const { values } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    networks: { type: 'string' },
    nodes: { type: 'string' },
    sizes: { type: 'string' },
    seconds: { type: 'string' },
    rounds: { type: 'string' },
    only: { type: 'string' },
  },
});
const list = (text: string): string[] => text.split(',');
const numbers = (text: string): number[] => list(text).map(Number);

/** udpu is measured with all kinds of clients, because it is the simplest transport. knet is measured with the same client for both. */
const defaults: Readonly<Record<Network, Omit<Contest, 'network'>>> = {
  udpu: {
    nodes: [1, 3],
    kinds: ['corosync', 'native', 'native-c', 'dgram'],
    sizes: [64, 320, 1600, 8000, 40_000, 200_000, 1_000_000],
  },
  knet: { nodes: [3], kinds: ['corosync', 'native-c'], sizes: [64, 1600, 8000, 64_000, 200_000] },
  'knet-aes256': { nodes: [3], kinds: ['corosync', 'native-c'], sizes: [64, 1600, 8000, 64_000, 200_000] },
};
const { quick } = values;
const seconds = values.seconds ?? (quick ? '2' : '3');
const rounds = Number(values.rounds ?? 2);
const contests = list(values.networks ?? (quick ? 'knet,knet-aes256' : 'udpu,knet,knet-aes256')).map(
  (name): Contest => {
    const network = name as Network;
    const usual = defaults[network];
    return {
      network,
      nodes: values.nodes === undefined ? usual.nodes : numbers(values.nodes),
      kinds: values.only === undefined ? usual.kinds : (list(values.only) as Kind[]),
      sizes: values.sizes === undefined ? (quick ? [8000] : usual.sizes) : numbers(values.sizes),
    };
  },
);

const machine = `${cpus().length} x ${cpus()[0]!.model}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release()}, Node ${process.version}`;
const folder = mkdtempSync(join(tmpdir(), 'coterie-bench-'));
const program = join(folder, 'cpg-bench');
run('cc', '-O2', '-o', program, join(root, 'bench/clients/cpg-bench.c'), '-lcpg');
const tokenRing = join(folder, 'token-ring');
run('cc', '-O2', '-o', tokenRing, join(root, 'bench/clients/token-ring.c'));

process.stdout.write(`${machine}\n`);
const results: Result[] = [];
const latencies: Latency[] = [];
for (const { network, nodes: counts, kinds, sizes } of contests) {
  for (const nodes of counts) {
    // All rings exist at the same time, and take turns at each size. So other load on the machine affects them equally.
    const rings: Ring[] = [];
    const bare = network === 'udpu' && nodes > 1 ? new BareRing(nodes, tokenRing) : undefined;
    try {
      for (const kind of kinds) rings.push(new Ring(kind, network, nodes, program));
      for (const ring of rings) await ring.ready();
      if (!quick) for (const ring of rings) latencies.push(roundTrips(ring, '200/s, fresh daemons'));
      // The JIT warms up.
      for (const ring of rings) ring.measure('throughput', '64', '8');
      for (let round = 1; round <= rounds; round++) {
        for (const load of quick ? [] : (['back to back', '200/s'] as const))
          for (const ring of rings) latencies.push(roundTrips(ring, load));
        for (const size of sizes) {
          for (const ring of rings) results.push(throughput(ring, size));
          if (bare !== undefined) results.push(result(bare, size, await bare.throughput(size, seconds)));
        }
      }
    } finally {
      bare?.close();
      for (const ring of rings) await ring.close();
    }
  }
}
rmSync(folder, { recursive: true });

function roundTrips(ring: Ring, load: Load): Latency {
  const { kind, nodes, network } = ring;
  const microseconds =
    load === 'back to back'
      ? ring.measure('latency', '64', `${WARM_UP + 2000}`).microseconds.slice(WARM_UP)
      : ring.measure('paced', '64', '1000').microseconds;
  const sorted = microseconds.sort((a, b) => a - b);
  const [p50, p90, p99] = [0.5, 0.9, 0.99].map((share) => sorted[Math.floor(sorted.length * share)]!) as [
    number,
    number,
    number,
  ];
  process.stdout.write(
    `${network}, ${nodes} nodes, ${kind}: round trip of 64 B, ${load}: p50 ${p50} p90 ${p90} p99 ${p99} us\n`,
  );
  return { network, kind, nodes, load, p50, p90, p99 };
}

function throughput(ring: Ring, size: number): Result {
  return result(ring, size, ring.measure('throughput', `${size}`, seconds));
}

function result(
  { kind, nodes, network }: Pick<Result, 'kind' | 'nodes' | 'network'>,
  size: number,
  { messages, seconds: taken, cpu }: Omit<Measured, 'microseconds'>,
): Result {
  const messagesPerSecond = messages / taken;
  const megabytesPerSecond = (messagesPerSecond * size) / 1e6;
  const cpuPerGigabyte = (cpu / (messages * size)) * 1e9;
  process.stdout.write(
    `${network}, ${nodes} nodes, ${kind}: ${size} B ${Math.round(messagesPerSecond)} msg/s ${megabytesPerSecond.toFixed(1)} MB/s\n`,
  );
  return { network, kind, nodes, size, messagesPerSecond, megabytesPerSecond, cpuPerGigabyte };
}

printTables(contests, results, latencies);

if (!quick) {
  const file = join(root, 'bench/results', `${new Date().toISOString().slice(0, 10)}.json`);
  mkdirSync(join(root, 'bench/results'), { recursive: true });
  writeFileSync(file, `${JSON.stringify({ machine, results, latencies }, null, 1)}\n`);
  process.stdout.write(`\nwritten to ${file}\n`);
}
