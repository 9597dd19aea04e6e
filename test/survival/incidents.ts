import type { NodeId } from '@coterie/sdk';
import type { Prng } from '@coterie/testkit';
import { votersAmong, type Ending, type Setup } from './driver.js';
import { CLUSTER, type FolderFault, type Step } from './schedule.js';

type Nodes = readonly NodeId[];

export interface Dice {
  readonly random: Prng;
  readonly setup: Setup;
  /** In a random order. */
  readonly all: Nodes;
  /** One node, a minority, the majority beside that, or all. */
  some(): Nodes;
  ending(): Ending;
  /** Steps that run before the cluster is founded. */
  readonly prologue: Step[];
}

export interface Incident {
  readonly weight: number;
  readonly fits?: (setup: Setup) => boolean;
  /** The phases of other incidents may come between these. */
  phases(dice: Dice): Step[][];
}

const hasFolders = ({ folders }: Setup): boolean => folders;
const isDurable = ({ durable }: Setup): boolean => durable;

function restart(dice: Dice, nodes: Nodes, ...meanwhile: Step[]): Step[] {
  return [{ do: dice.ending(), nodes }, ...meanwhile, { do: 'start', nodes }];
}

function swap(dice: Dice, nodes: Nodes, fault: FolderFault): Step[] {
  return restart(dice, nodes, { do: 'folder', nodes, fault });
}

function diskFault(dice: Dice, state: 'full' | 'read-only'): Step[][] {
  const nodes = dice.some();
  const restarts = dice.random.chance(0.6) ? [restart(dice, dice.random.pick([nodes, dice.all]))] : [];
  return [
    [{ do: 'disk', nodes, state }],
    ...restarts,
    [
      { do: 'disk', nodes, state: 'sound' },
      { do: 'start', nodes },
    ],
  ];
}

/** What happens to clusters, and what operators and platforms do to them. */
export const INCIDENTS: Readonly<Record<string, Incident>> = {
  outage: {
    weight: 6,
    phases(dice) {
      const nodes = dice.some();
      return [[{ do: dice.ending(), nodes }], [{ do: 'start', nodes }]];
    },
  },
  partition: {
    weight: 5,
    fits: ({ size }) => size > 1,
    phases({ random, all, some }) {
      const inTurn = all.slice(-2).map((node) => [node]);
      const cuts = random.pick([[some()], [some(), [random.pick(all)]], inTurn]);
      return [...cuts, []].map((nodes) => [{ do: 'cut', nodes }]);
    },
  },
  'power loss': {
    weight: 2,
    phases: ({ all, some }) => [
      [
        { do: 'crash', nodes: all },
        { do: 'start', nodes: some() },
      ],
      [{ do: 'start', nodes: all }],
    ],
  },
  'crash in recovery': {
    weight: 3,
    phases(dice) {
      const nodes = dice.some();
      return [
        [
          { do: 'crash', nodes: dice.random.pick([nodes, dice.all]) },
          { do: 'start', nodes },
          ...interruption(dice, nodes),
        ],
      ];
    },
  },
  'full disk': { weight: 3, fits: hasFolders, phases: (dice) => diskFault(dice, 'full') },
  'read-only disk': { weight: 1, fits: hasFolders, phases: (dice) => diskFault(dice, 'read-only') },
  'empty folder': { weight: 2, fits: hasFolders, phases: (dice) => [swap(dice, dice.some(), 'empty')] },
  'deleted files': {
    weight: 1,
    fits: hasFolders,
    phases: ({ some }) => [[{ do: 'folder', nodes: some(), fault: 'empty' }]],
  },
  'damaged store': { weight: 1, fits: isDurable, phases: (dice) => [swap(dice, dice.some(), 'damaged')] },
  'old folder': {
    weight: 2,
    fits: hasFolders,
    phases(dice) {
      const nodes = dice.some();
      return [[{ do: 'snapshot', nodes }], swap(dice, nodes, 'old')];
    },
  },
  'cloned folder': {
    weight: 1,
    fits: ({ folders, size }) => folders && size > 1,
    phases: (dice) => [swap(dice, dice.some(), 'cloned')],
  },
  'foreign folder': {
    weight: 2,
    fits: hasFolders,
    phases(dice) {
      const { random, all, prologue } = dice;
      const node = random.pick(votersAmong(dice.setup, all));
      const trial: Step = { do: 'trial', node, cluster: random.pick(['trial', CLUSTER]) };
      if (random.chance(0.4)) return [[trial, ...swap(dice, [node], 'foreign')]];
      prologue.push(trial);
      return [swap(dice, [node], 'foreign')];
    },
  },
  'missing engine': {
    weight: 3,
    phases(dice) {
      const nodes = dice.some();
      const reinstalled: Step[] = dice.random.chance(0.4) ? [{ do: 'folder', nodes, fault: 'empty' }] : [];
      return [
        restart(dice, nodes, { do: 'uninstall', nodes }, ...reinstalled),
        restart(dice, nodes, { do: 'install', nodes }),
      ];
    },
  },
  'failing engine': {
    weight: 3,
    phases(dice) {
      const nodes = dice.some();
      return [[{ do: 'fail', nodes }], restart(dice, nodes)];
    },
  },
  'rolling restart': {
    weight: 1,
    phases: ({ all, ending }) => [[{ do: 'roll', nodes: all, how: ending(), newDisks: false }]],
  },
  'rolling replacement': {
    weight: 1,
    phases: ({ all, ending }) => [[{ do: 'roll', nodes: all, how: ending(), newDisks: true }]],
  },
  'rollout without readiness': {
    weight: 1,
    phases: (dice) => [
      dice.all.flatMap((node): Step[] => [
        ...restart(dice, [node]),
        { do: 'load', ms: dice.random.below(200) },
      ]),
    ],
  },
  'rollout in batches': {
    weight: 1,
    phases: (dice) => [restart(dice, dice.all.slice(0, 2)), restart(dice, dice.all.slice(2))],
  },
  recreate: {
    weight: 1,
    phases: ({ all }) => [
      [
        { do: 'stop', nodes: all },
        { do: 'start', nodes: all },
      ],
    ],
  },
  scaling: {
    weight: 2,
    fits: ({ twoNode }) => !twoNode,
    phases: ({ setup }) => [[{ do: 'scale', size: setup.size === 3 ? 5 : 3 }]],
  },
  restore: {
    weight: 2,
    fits: isDurable,
    phases: (dice) => [
      [{ do: 'backup', nodes: dice.all }],
      swap(dice, dice.random.pick([dice.all, dice.some()]), 'restored'),
    ],
  },
  'hasty force': { weight: 2, phases: ({ all }) => [[{ do: 'probe' }, { do: 'force', nodes: all }]] },
};

/** A crash after one of the disk writes with which these nodes recover, and another start. */
export function interruption({ random, all }: Dice, starting: Nodes): Step[] {
  const node = random.pick(starting);
  const nodes = random.pick([[node], starting, starting, [random.pick(all)]]);
  return [
    { do: 'await-disk', node, writes: 1 + random.below(10) },
    { do: 'crash', nodes },
    { do: 'start', nodes },
  ];
}
