import { besideLoops } from '@coterie/test-support/cluster/busy-loops';
import { EtcdCluster } from './etcd-cluster.js';
import { median, percentiles, print, printTable, type Percentiles } from './report.js';
import { Ring, type Kind, type Network, type Programs } from './ring.js';
import { whileRunning } from './running.js';

const NODES = 3;
const BUSY_LOOPS = 8;
/** Milliseconds after each round trip, as in the mode `paced` of the clients. */
const PAUSE = 5;
/** Back-to-back round trips between fresh and warm. etcd has no JIT, but its client has. */
const WARM_UP = { ring: 10_000, etcd: 1000 };
/** Paced round trips that end the warm-up: back to back, the ring never holds its token. */
const SETTLING = 600;

type Column = Kind | 'etcd';
export type Machine = 'idle' | 'busy';
type Age = 'fresh' | 'warm';

export interface LightLoad {
  readonly network: Network;
  readonly kinds: readonly Column[];
  readonly machines: readonly Machine[];
  readonly seconds: number;
  readonly rounds: number;
}

/** Microseconds of a round trip of 64 bytes, at 200 a second. */
export interface RoundTrip extends Percentiles {
  readonly kind: Column;
  readonly machine: Machine;
  readonly age: Age;
}

/**
 * Each cluster is alone on the machine, and is measured right after its start and after a warm-up. Prints the medians
 * of all rounds.
 */
export async function measureLightLoad(
  { network, kinds, machines, seconds, rounds }: LightLoad,
  programs: Programs,
): Promise<RoundTrip[]> {
  const count = Math.ceil((seconds * 1000) / PAUSE);
  const trips: RoundTrip[] = [];
  for (let round = 1; round <= rounds; round++) {
    for (const machine of machines) {
      for (const kind of kinds) {
        const both = async (
          paced: (count: number) => Promise<number[]>,
          warmUp: () => unknown,
        ): Promise<void> => {
          for (const age of ['fresh', 'warm'] as const) {
            if (age === 'warm') await Promise.resolve(warmUp()).then(() => paced(SETTLING));
            const { p50, p90, p99 } = percentiles(
              await besideLoops({ count: machine === 'busy' ? BUSY_LOOPS : 0 }, () => paced(count)),
            );
            print(`${kind}, ${age}, ${machine}: round trip p50 ${p50} p90 ${p90} p99 ${p99} us`);
            trips.push({ kind, machine, age, p50, p90, p99 });
          }
        };
        await (kind === 'etcd'
          ? whileRunning(new EtcdCluster(NODES), (etcd) =>
              both(
                (many) => etcd.roundTrips(many, PAUSE),
                () => etcd.roundTrips(WARM_UP.etcd, 0),
              ),
            )
          : whileRunning(new Ring(kind, network, NODES, programs), (ring) =>
              both(
                async (many) => ring.measure('paced', '64', `${many}`).microseconds,
                () => ring.measure('latency', '64', `${WARM_UP.ring}`),
              ),
            ));
      }
    }
  }
  const rows = new Map<string, (kind: Column) => number | undefined>();
  for (const machine of machines) {
    for (const age of ['fresh', 'warm']) {
      const here = trips.filter((one) => one.machine === machine && one.age === age);
      for (const share of ['p50', 'p99'] as const)
        rows.set(`${machine}, ${age}, ${share}`, (kind) =>
          median(here.filter((one) => one.kind === kind).map((one) => one[share])),
        );
    }
  }
  printTable(
    `${network}, ${NODES} nodes: microseconds of a round trip at 200 messages a second`,
    'machine, daemons',
    kinds,
    rows,
  );
  return trips;
}
