import { describeWith, program, rotate } from '@coterie/test-support';
import type { ClusterPlan } from '@coterie/test-support/cluster/cluster';
import { describeTrials } from '@coterie/test-support/cluster/describe-trials';
import { Loopback } from '@coterie/test-support/cluster/loopback';
import {
  boot,
  crash,
  crashes,
  departure,
  departures,
  loss,
  messages,
  partition,
  pause,
  powerFailure,
  type Scenario,
  traffic,
} from '@coterie/test-support/cluster/scenarios';
import { Trial } from '@coterie/test-support/cluster/trial';

/** Milliseconds of the token timeout. It is short, so that the tests wait less. */
const TOKEN = 1000;

const direct = (sockets?: string) => (nodes: readonly number[]) =>
  Loopback.direct(nodes, () => (sockets === undefined ? [] : ['env', `COTERIE_UDP_SOCKETS=${sockets}`]));

function ring(
  count: number,
  token: number | undefined,
  scenarios: readonly Scenario[],
  network = (nodes: readonly number[]) => Loopback.create(nodes),
  transport: ClusterPlan['transport'] = 'udpu',
): Trial {
  const nodes = Array<'coteried'>(count).fill('coteried');
  const plan: ClusterPlan = { transport, nodes, ...(token === undefined ? {} : { token }) };
  return new Trial(plan, scenarios, network);
}

/** One of this many nodes. Consecutive keys give different ones. */
const anyOf = (count: number, key: number): readonly number[] =>
  rotate(
    key,
    Array.from({ length: count }, (_, i) => i + 1),
  );

const three: Record<string, Trial> = {
  'of three, with a short token timeout': ring(3, TOKEN, [
    boot([3, 1, 2], 500),
    crashes,
    departures,
    powerFailure,
    loss(0.1, 5),
    pause(anyOf(3, 0), 2),
    pause(anyOf(3, 1), 5),
    traffic,
  ]),
  'of three, with default timers': ring(3, undefined, [
    boot([1, 2, 3], 0),
    crash(anyOf(3, 0)),
    departure(anyOf(3, 1)),
    partition([2], 10),
  ]),
};

const brief = [boot([1, 2, 3], 0), traffic, crash(anyOf(3, 2))];

/** Other sizes and sockets. The last one uses most of the machine. */
const variants: Record<string, Trial> = {
  'of five': ring(5, 1.5 * TOKEN, [
    boot([2, 5, 1, 4, 3], 100),
    traffic,
    crash(anyOf(5, 0)),
    partition([1, 2], 10),
    partition([1, 3, 5], 4),
    departure(anyOf(5, 1)),
  ]),
  'of two': ring(2, TOKEN, [
    boot([2, 1], 0),
    traffic,
    crashes,
    departures,
    partition([1], 4),
    pause([1, 2], 2),
  ]),
  'of one': ring(1, TOKEN, [boot([1], 0), traffic, powerFailure, traffic]),
  'over the native sockets': ring(3, TOKEN, brief, direct('native')),
  'over the sockets of node:dgram': ring(3, TOKEN, brief, direct('dgram')),
  'over multicast': ring(3, TOKEN, [...brief, departure(anyOf(3, 0))], direct(), 'udp'),
  'of sixteen': ring(
    16,
    3 * TOKEN,
    [
      boot([16, 3, 8, 1, 12, 5, 10, 2, 14, 7, 9, 4, 11, 6, 13, 15], 0),
      messages([
        [300, 20],
        [1, 10],
        [1500, 10],
        [100_000, 1],
      ]),
      crash([7]),
      departure([1]),
    ],
    direct(),
  ),
};

describeWith([program('setpriv')], 'a ring of coteried on one address', () =>
  describeTrials({ ...three, ...Object.fromEntries(rotate(0, Object.entries(variants))) }, 3),
);
