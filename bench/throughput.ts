import { percentiles, print, printTables, type Contest, type Latency, type Result } from './report.js';
import { Ring, type Measured, type Programs } from './ring.js';

/** The number of round trips that do not count, because Node.js still compiles its code in them. */
const WARM_UP = 10_000;

export interface Throughput {
  readonly contests: readonly Contest[];
  readonly seconds: string;
  readonly rounds: number;
  /** Without the round trips. */
  readonly quick: boolean;
}

/** Messages a second, and round trips back to back. Prints the medians of all rounds. */
export async function measureThroughput(
  { contests, seconds, rounds, quick }: Throughput,
  programs: Programs,
): Promise<{ results: Result[]; latencies: Latency[] }> {
  const results: Result[] = [];
  const latencies: Latency[] = [];
  for (const { network, nodes: counts, kinds, sizes } of contests) {
    for (const nodes of counts) {
      // All rings exist at the same time, and take turns at each size. So other load on the machine affects them
      // equally.
      const rings: Ring[] = [];
      try {
        for (const kind of kinds) rings.push(new Ring(kind, network, nodes, programs));
        for (const ring of rings) await ring.ready();
        // The JIT warms up.
        for (const ring of rings) ring.measure('throughput', '64', '8');
        for (let round = 1; round <= rounds; round++) {
          if (!quick) for (const ring of rings) latencies.push(roundTrips(ring));
          for (const size of sizes) {
            for (const ring of rings)
              results.push(result(ring, size, ring.measure('throughput', `${size}`, seconds)));
          }
        }
      } finally {
        for (const ring of rings) await ring.close();
      }
    }
  }
  printTables(contests, results, latencies);
  return { results, latencies };
}

function roundTrips(ring: Ring): Latency {
  const { kind, nodes, network } = ring;
  const { p50, p90, p99 } = percentiles(
    ring.measure('latency', '64', `${WARM_UP + 2000}`).microseconds.slice(WARM_UP),
  );
  print(
    `${network}, ${nodes} nodes, ${kind}: round trip of 64 B, back to back: p50 ${p50} p90 ${p90} p99 ${p99} us`,
  );
  return { network, kind, nodes, p50, p90, p99 };
}

function result(
  { kind, nodes, network }: Pick<Result, 'kind' | 'nodes' | 'network'>,
  size: number,
  { messages, seconds: taken, cpu }: Omit<Measured, 'microseconds'>,
): Result {
  const messagesPerSecond = messages / taken;
  const megabytesPerSecond = (messagesPerSecond * size) / 1e6;
  const cpuPerGigabyte = (cpu / (messages * size)) * 1e9;
  print(
    `${network}, ${nodes} nodes, ${kind}: ${size} B ${Math.round(messagesPerSecond)} msg/s ${megabytesPerSecond.toFixed(1)} MB/s`,
  );
  return { network, kind, nodes, size, messagesPerSecond, megabytesPerSecond, cpuPerGigabyte };
}
