import type { Setup } from './driver.js';
import { CLUSTER, type Step } from './schedule.js';

/** A fixed schedule. The simulator runs all as tests, and real processes take turns with them. */
export interface Scenario {
  readonly title: string;
  readonly setup?: Partial<Setup>;
  readonly steps: readonly Step[];
}

export const THREE_DAEMONS: Setup = {
  size: 3,
  host: 'daemon',
  replication: 'tables',
  durable: true,
  folders: true,
  twoNode: false,
};
export const ALL = [1, 2, 3];
export const PROBE: Step = { do: 'probe' };
export const RECOVER: Step = { do: 'recover' };

/** Nodes 1 and 2 have writes that node 3, which is down, lacks. */
export const STALE_THIRD: readonly Step[] = [RECOVER, { do: 'kill', nodes: [3] }, PROBE];

/** Node 1 is the only voter. The others are down, and have the engine from their next start on. */
export const SOLE_VOTER: readonly Step[] = [
  { do: 'uninstall', nodes: [2, 3] },
  { do: 'start', nodes: ALL },
  PROBE,
  { do: 'crash', nodes: [2, 3] },
  { do: 'install', nodes: [2, 3] },
];

/** Only node 4, a non-voter, runs the engine. The others have it from their next start on. */
export const NON_VOTER_FIRST: readonly Step[] = [
  { do: 'uninstall', nodes: ALL },
  { do: 'start', nodes: [...ALL, 4] },
  PROBE,
  { do: 'install', nodes: ALL },
];

export const SCENARIOS: readonly Scenario[] = [
  {
    title: 'a node that starts with the folder of an older trial cluster',
    steps: [
      { do: 'trial', node: 3, cluster: 'trial' },
      RECOVER,
      { do: 'folder', nodes: [3], fault: 'foreign' },
      { do: 'start', nodes: [3] },
      PROBE,
      RECOVER,
    ],
  },
  {
    title: 'the folder of a trial cluster with the same name, beside two full disks',
    steps: [
      { do: 'trial', node: 3, cluster: CLUSTER },
      RECOVER,
      { do: 'kill', nodes: ALL },
      { do: 'disk', nodes: [1, 2], state: 'full' },
      { do: 'folder', nodes: [3], fault: 'foreign' },
      { do: 'start', nodes: ALL },
      PROBE,
      RECOVER,
    ],
  },
  {
    title: 'a cloned folder in a cluster from which the engine is missing',
    steps: [
      RECOVER,
      { do: 'crash', nodes: ALL },
      { do: 'uninstall', nodes: ALL },
      { do: 'folder', nodes: [2], fault: 'cloned' },
      { do: 'start', nodes: ALL },
      PROBE,
    ],
  },
  {
    title: 'a restart on two full disks beside a stale node',
    steps: [
      ...STALE_THIRD,
      { do: 'kill', nodes: ALL },
      { do: 'disk', nodes: [1, 2], state: 'full' },
      { do: 'start', nodes: ALL },
      PROBE,
      RECOVER,
    ],
  },
  {
    title: 'two failed engines beside a stale node',
    setup: { replication: 'entries', host: 'member' },
    steps: [...STALE_THIRD, { do: 'fail', nodes: [1, 2] }, { do: 'start', nodes: [3] }, PROBE, RECOVER],
  },
  {
    title: 'a node without the engine that changes sides between two partitions',
    steps: [
      RECOVER,
      { do: 'kill', nodes: [3] },
      { do: 'uninstall', nodes: [3] },
      { do: 'folder', nodes: [3], fault: 'empty' },
      { do: 'start', nodes: [3] },
      PROBE,
      { do: 'cut', nodes: [1] },
      PROBE,
      { do: 'cut', nodes: [2] },
      PROBE,
      RECOVER,
    ],
  },
  {
    title: 'the rollout of a new engine that begins with a non-voter',
    setup: { size: 4, nonVoters: [4], host: 'member', replication: 'tables' },
    steps: [...NON_VOTER_FIRST, RECOVER],
  },
  {
    title: 'the rollout of a new engine to the voters, while the non-voter that has its state is down',
    setup: { size: 4, nonVoters: [4] },
    steps: [
      ...NON_VOTER_FIRST,
      { do: 'crash', nodes: [...ALL, 4] },
      { do: 'start', nodes: ALL },
      PROBE,
      RECOVER,
    ],
  },
  {
    title: 'a crash of all nodes, of which two start again',
    setup: { replication: 'snapshot' },
    steps: [RECOVER, { do: 'crash', nodes: ALL }, { do: 'start', nodes: [1, 2] }, PROBE],
  },
];
