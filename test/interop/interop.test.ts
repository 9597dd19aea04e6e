import { ALL_VARIANTS, describeWith, type Need, oneIn, program, root, rotate } from '@coterie/test-support';
import type { ClusterPlan } from '@coterie/test-support/cluster/cluster';
import { describeTrials } from '@coterie/test-support/cluster/describe-trials';
import {
  boot,
  crash,
  departure,
  loss,
  partition,
  pause,
  powerFailure,
  processes,
  type Scenario,
  traffic,
} from '@coterie/test-support/cluster/scenarios';
import { Trial } from '@coterie/test-support/cluster/trial';
import { storm } from './storm.js';

const needs: Need[] = [
  root,
  ...['corosync', 'gcc', 'ip', 'iptables', 'nsenter', 'setpriv', 'tcpdump'].map(program),
];

const corosync = 'corosync';
const coteried = 'coteried';

/** The nodes that a run's faults hit in turn: one of each kind. */
function victims(nodes: ClusterPlan['nodes']): number[] {
  return [coteried, corosync].flatMap((kind) => {
    const ids = nodes.flatMap((each, i) => (each === kind ? [i + 1] : []));
    return oneIn(ids.length, ids);
  });
}

/** All scenarios, with a short token timeout so that each failover is quick. */
function life(plan: Omit<ClusterPlan, 'token'>, first: Scenario): Trial {
  const ours = plan.nodes.flatMap((kind, i) => (kind === coteried ? [i + 1] : []));
  const hit = victims(plan.nodes);
  return new Trial({ ...plan, token: 1000 }, [
    first,
    processes,
    crash(hit),
    departure(hit),
    powerFailure,
    partition(ours.length > 0 ? ours : [1], 5),
    partition([plan.nodes.length], 3),
    loss(0.1, 5),
    pause(hit, 2),
    pause(hit, 5),
    traffic,
  ]);
}

const mixtures: Record<string, Trial> = {
  'of two coteried and three corosync over udpu': life(
    { transport: 'udpu', nodes: [coteried, corosync, corosync, coteried, corosync] },
    boot([3, 1, 5, 2, 4], 100),
  ),
  'with coteried as the lowest of three over udpu': life(
    { transport: 'udpu', nodes: [coteried, corosync, corosync] },
    boot([2, 3, 1], 500),
  ),
  'with coteried as the middle of three over udp': life(
    { transport: 'udp', nodes: [corosync, coteried, corosync] },
    boot([1, 2, 3], 0),
  ),
  'with corosync as the lowest of three over udpu': life(
    { transport: 'udpu', nodes: [corosync, coteried, coteried] },
    boot([3, 2, 1], 500),
  ),
  'with corosync as the middle of three over udp': life(
    { transport: 'udp', nodes: [coteried, corosync, coteried] },
    boot([1, 3, 2], 500),
  ),
};

const highest = [corosync, corosync, coteried] as const;
const alone = [coteried, coteried, coteried] as const;

const others: Record<string, Trial> = {
  'with coteried as the highest of three and default timers': new Trial(
    { transport: 'udpu', nodes: highest },
    [boot([1, 2, 3], 0), crash(victims(highest)), departure(victims(highest)), partition([1], 12), traffic],
  ),
  'of three coteried with clients of libcpg': new Trial(
    { transport: 'udpu', token: 1000, nodes: alone, library: 'libcpg' },
    [boot([1, 2, 3], 0), processes, crash(victims(alone)), departure(victims(alone)), pause([2], 2), traffic],
  ),
  // Storms are only for rings without corosync, which can abort in one, or not report to its clients that a member has left.
  'of coteried alone over udp, in a storm': new Trial(
    { transport: 'udp', token: 1000, nodes: [coteried, coteried, coteried, coteried, coteried] },
    [boot([1, 2, 3, 4, 5], 200), storm(30, 1)],
  ),
};

const control = {
  'of corosync alone, to test the tests': life(
    { transport: 'udpu', nodes: [corosync, corosync, corosync] },
    boot([1, 2, 3], 0),
  ),
};

const mixed = Object.fromEntries(rotate(0, Object.entries(mixtures)));

describeWith(needs, 'a ring', () => describeTrials({ ...mixed, ...others, ...(ALL_VARIANTS && control) }, 2));
