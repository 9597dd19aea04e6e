import { cluster, CpgProgram, Prng, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';
import { readHistory, type NodeHistory } from '@coterie/sdk/history';
import { explain } from '../../dist/explain/explain.js';
import type { Cause, Verdict } from '../../dist/explain/verdict.js';

/** Milliseconds between the first ring and the fault: they are two incidents. */
const CALM = 60_000;
const TOKEN = 1000;
/** Milliseconds in which a fault changes the membership. */
const LONGEST = 600_000;

/** A fault of the simulator, alone. */
export interface SingleFault {
  readonly cause: Cause;
  readonly options?: Partial<ClusterOptions>;
  /** It strikes all nodes alike, so the verdict need not name one. */
  readonly everywhere?: boolean;
  /** Strikes `node` of a cluster that works. */
  strike(world: SimulatedCluster, node: number, random: Prng): Promise<void>;
}

export const faults = {
  kill: {
    cause: 'crash',
    async strike(world, node, random) {
      world.crash(node);
      if (random.chance(0.5)) return;
      await world.run(random.between(1, 10) * TOKEN);
      world.start(node);
    },
  },
  'repeated kills': {
    cause: 'crash',
    async strike(world, node, random) {
      for (let i = 0; i < 5; i++) {
        world.crash(node);
        await world.run(random.between(1, 10) * TOKEN);
        world.start(node);
        await world.run(random.between(8, 25) * TOKEN);
      }
    },
  },
  goodbye: {
    cause: 'goodbye',
    strike: async (world, node) => world.leave(node),
  },
  pause: {
    cause: 'pause',
    strike: async (world, node, random) =>
      world.node(node).process.pause(random.pick([1.5, 3, 10, 60]) * TOKEN),
  },
  cut: {
    cause: 'cut',
    async strike({ network, ids }, node, random) {
      // One node loses all others, or the next one, which gets the token from it.
      const others = random.chance(0.5) ? ids.filter((id) => id !== node) : [nextTo(node, ids)];
      for (const other of others) network.cut(node, other);
    },
  },
  'one-way cut': {
    cause: 'one-way',
    strike: async ({ network, ids }, node) => network.cutOneWay(node, nextTo(node, ids)),
  },
  loss: {
    cause: 'loss',
    async strike({ network }, node, random) {
      const where = random.pick([{}, { from: node }, { to: node }]);
      network.losses.push({ rate: random.between(0.4, 0.7), ...where });
    },
  },
  'slow network': {
    cause: 'late',
    everywhere: true,
    async strike({ network, ids }, _, random) {
      network.latency = (random.between(1.1, 2) * TOKEN) / ids.length;
    },
  },
  'small MTU': {
    cause: 'mtu',
    async strike(world, node, random) {
      world.network.losses.push({ rate: 1, to: node, largerThan: random.pick([500, 900, 1200]) });
      await talk(world);
    },
  },
  'slow disk': {
    cause: 'disk',
    async strike(world, node, random) {
      // A ring that stands needs no disk. So this one has to form anew.
      world.leave(node);
      await world.run(CALM);
      world.disk(node).latency = random.between(1.1, 3) * TOKEN;
      world.start(node);
      await world.run(random.between(5, 20) * TOKEN);
      world.disk(node).latency = 0;
    },
  },
  'firewall for some seconds': {
    cause: 'one-way',
    options: { nodes: 3, transport: 'knet', config: { totem: { token: 3000, token_coefficient: 650 } } },
    async strike(world, node, random) {
      world.network.deafen(node);
      await world.run(random.between(5, 8) * 1000);
      world.network.heal();
    },
  },
  'wrong key': {
    cause: 'key',
    options: { transport: 'knet' },
    async strike(world, node, random) {
      if (random.chance(0.5)) world.crash(node);
      else {
        world.leave(node);
        await world.runUntil(() => world.alive(node) === undefined);
      }
      world.write({ totem: { key: 'another key '.repeat(13) } }, node);
      await world.run(random.between(0, 5) * TOKEN);
      world.start(node);
    },
  },
  'different configuration': {
    cause: 'configuration',
    options: { config: { totem: { config_version: 1 } } },
    async strike(world, node, random) {
      const others = world.ids.filter((id) => id !== node);
      world.reload({ totem: { config_version: 2 } }, ...others);
      await world.run(random.between(0, 5) * TOKEN);
      world.crash(node);
      world.start(node);
    },
  },
} satisfies Readonly<Record<string, SingleFault>>;

export type FaultName = keyof typeof faults;

/** What a node says about a fault, and whether it names the node that the fault has struck. */
export interface Outcome {
  readonly verdict: Verdict | undefined;
  readonly namesNode: boolean;
}

/**
 * Lets a fault strike a cluster, and asks another node why its membership changed.
 * @param alone without the histories of the other nodes
 */
export async function verdictOn(name: FaultName, seed: number, alone = false): Promise<Outcome> {
  const fault: SingleFault = faults[name];
  const random = new Prng(seed);
  const nodes = 3 + random.below(3);
  const world = cluster({ nodes, seed, ...fault.options });
  world.start();
  await world.settled();
  await world.run(CALM);
  const node = random.pick(world.ids);
  const before = world.nodes.map(({ view }) => view?.ring);
  await fault.strike(world, node, random);
  await world.runUntil(
    () => world.nodes.some(({ view, state }) => state !== 'operational' || !before.includes(view?.ring)),
    LONGEST,
  );
  await world.run(90 * TOKEN);
  const asked = random.pick(world.ids.filter((id) => id !== node));
  // A verdict must not depend on the wording of a reason.
  const reworded = (line: string) => JSON.stringify({ ...(JSON.parse(line) as object), why: 'some reason' });
  const histories = world.ids.map((id) => readHistory(world.disk(id).history.map(reworded).join('\n'))!);
  const own = histories.find((history: NodeHistory) => history.node === asked)!;
  const others = alone ? [] : histories.filter((history) => history !== own);
  const verdict = explain(own, others);
  return { verdict, namesNode: fault.everywhere || (verdict?.nodes.includes(node) ?? false) };
}

/** The member to which a node passes the token. */
function nextTo(node: number, ids: readonly number[]): number {
  return ids[(ids.indexOf(node) + 1) % ids.length]!;
}

/** Programs on all nodes send long messages. */
async function talk(world: SimulatedCluster): Promise<void> {
  const programs = world.nodes.map((node) => new CpgProgram(world, node, 'talk', node.id));
  for (let i = 0; i < 100; i++) {
    for (const program of programs) program.say(1300);
    await world.run(100);
  }
}
