import type { NodeId } from '@coterie/sdk';
import type { Loss, PacketKind, Prng } from '@coterie/testkit';
import { linkDraws, type LinkFaultName } from './draw-links.js';
import type { Fault } from './fault.js';
import type { FaultTarget } from './fault-target.js';

/** A reload multiplies the token timeout of the start by at most this. */
export const MAX_RELOAD_FACTOR = 1.4;

/** Chooses a random fault. Returns undefined if there is no node or program that the fault could affect. */
type Draw = (target: FaultTarget, random: Prng) => Fault | undefined;

const draws = {
  partition({ world: { ids } }, random) {
    const side = ids.filter(() => random.chance(0.5));
    return { kind: 'partition', groups: [side, ids.filter((id) => !side.includes(id))] };
  },
  oneWay: onPair('oneWay'),
  mesh: onPair('mesh'),
  mute: onNode((node) => ({ kind: 'mute', node })),
  deafen: onNode((node) => ({ kind: 'deafen', node })),
  heal: () => ({ kind: 'heal' }),
  loss: ({ world: { ids } }, random) => ({ kind: 'loss', loss: drawLoss(ids, random) }),
  duplication: (_, random) => ({
    kind: 'duplication',
    rate: random.chance(0.3) ? 0 : random.between(0, 0.5),
  }),
  reordering: (target, random) => ({
    kind: 'reordering',
    rate: random.chance(0.3) ? 0 : random.between(0, 0.3),
    lateness: random.chance(0.2) ? random.between(0, target.token) : random.between(1, 20),
  }),
  jitter: (_, random) => ({ kind: 'jitter', time: random.between(0, 20) }),
  bandwidth: (_, random) => ({
    kind: 'bandwidth',
    bytes: random.chance(0.4) ? null : random.between(50, 2000),
  }),
  crash: onNode((node) => ({ kind: 'crash', node })),
  crashBehindToken: onNode((node) => ({ kind: 'crashBehindToken', node })),
  kill: onNode((node) => ({ kind: 'kill', node })),
  respawn: onNode((node) => ({ kind: 'respawn', node })),
  leave: onNode((node) => ({ kind: 'leave', node })),
  restart: onNode((node) => ({ kind: 'restart', node })),
  pause: onNode((node, { token }, random) => ({
    kind: 'pause',
    node,
    time: token * random.pick([0.5, 1.1, 1.5, 3, 6]),
  })),
  stall: onNode((node, { token }, random) => ({
    kind: 'stall',
    node,
    time: token * random.between(0, 1.5),
  })),
  wallClock: onNode((node, _, random) => ({
    kind: 'wallClock',
    node,
    time: Math.round(random.between(-1e9, 1e9)),
  })),
  diskFull: onNode((node) => ({ kind: 'diskFull', node })),
  syncFailure: onNode((node) => ({ kind: 'syncFailure', node })),
  damage: onNode((node, _, random) => ({
    kind: 'damage',
    node,
    how: random.pick(['missing', 'short', 'older'] as const),
  })),
  slowClient: onProgram((program, random) => ({
    kind: 'slowClient',
    ...program,
    pace: random.pick([0, 5, 100, null]),
  })),
  deadClient: onProgram((program) => ({ kind: 'deadClient', ...program })),
  groupLeave: onProgram((program) => ({ kind: 'groupLeave', ...program })),
  reload: ({ token }, random) => ({
    kind: 'reload',
    token: Math.round(token * random.between(0.7, MAX_RELOAD_FACTOR)),
  }),
} satisfies Record<string, Draw>;

/** The kinds of faults in random schedules. */
export type FaultName = keyof typeof draws | LinkFaultName;
export const faultNames = Object.keys(draws) as readonly FaultName[];

const allDraws: Readonly<Record<FaultName, Draw>> = { ...draws, ...linkDraws };

/** Draws a fault of this kind. */
export function draw(name: FaultName, target: FaultTarget, random: Prng): Fault {
  return allDraws[name](target, random) ?? { kind: 'nothing' };
}

function onNode(of: (node: NodeId, target: FaultTarget, random: Prng) => Fault): Draw {
  return (target, random) => {
    const { nodes } = target.world;
    return nodes.length === 0 ? undefined : of(random.pick(nodes).id, target, random);
  };
}

function onPair(kind: 'oneWay' | 'mesh'): Draw {
  return ({ world: { ids } }, random) => ({ kind, from: random.pick(ids), to: random.pick(ids) });
}

function onProgram(of: (program: { node: NodeId; group: string }, random: Prng) => Fault): Draw {
  return ({ workload: { members } }, random) => {
    if (members.length === 0) return undefined;
    const { node, group } = random.pick(members);
    return of({ node: node.id, group }, random);
  };
}

const selections: readonly (readonly PacketKind[])[] = [
  ['token'],
  ['message'],
  ['commit-token'],
  ['join'],
  ['token', 'commit-token'],
  ['merge-detect', 'hold-cancel'],
];

function drawLoss(ids: readonly NodeId[], random: Prng): Loss {
  return {
    rate: random.pick([0.01, 0.05, 0.1, 0.3]) * (random.chance(0.1) ? 3 : 1),
    ...(random.chance(0.3) ? { kinds: random.pick(selections) } : {}),
    ...(random.chance(0.2) ? { from: random.pick(ids) } : {}),
    ...(random.chance(0.2) ? { to: random.pick(ids) } : {}),
    ...(random.chance(0.2) ? { largerThan: random.pick([200, 300, 1000]) } : {}),
  };
}
