/*
 * A campaign for Q8. A ring falls into parts without quorum, and a victim stays alone. Deaths and the merge of the others are triggered by
 * their resignations, because the time between those and the end of the victim's lease is too short for faults at random times.
 */
import type { NodeId } from '@coterie/sdk';
import {
  CpgProgram,
  Prng,
  QuorumProgram,
  cluster,
  watchCutOff,
  type SimulatedCluster,
} from '@coterie/testkit';

const TOKEN = 3000;

/** Returns the first seed up to `seeds` that violates a property, with its violations. */
export default async function resignations(
  seeds: number,
): Promise<{ seed: number; properties: string[] } | null> {
  for (let seed = 1; seed <= seeds; seed++) {
    const properties = await play(seed);
    if (properties.length > 0) return { seed, properties };
  }
  return null;
}

async function play(seed: number): Promise<string[]> {
  const random = new Prng(seed);
  const nodes = random.pick([3, 5, 7, 7, 8]);
  const transport = random.pick(['udpu', 'knet'] as const);
  const world = cluster({
    nodes,
    seed,
    transport,
    config: { totem: { token: TOKEN, token_coefficient: 0 } },
  });
  watchCutOff(world);
  world.start();
  await world.settled();
  await world.runUntil(() => world.nodes.every(({ executive }) => executive.dump().quorate));
  const watchers = new Map(world.nodes.map((node) => [node.id, new QuorumProgram(world, node)]));
  await world.run(TOKEN + random.below(TOKEN));

  const victim = random.pick(world.ids);
  const others = world.ids.filter((id) => id !== victim);
  // If the token is lost behind the victim, its lease ends last.
  if (random.chance(0.8)) {
    world.network.cut(victim, (victim % nodes) + 1);
    await world.run(TOKEN / 3);
  }
  const since = world.trace.events.length;
  world.partition([victim], ...minorities(others, nodes >> 1, random));

  const awaited = random.chance(0.7) ? others.length : random.between(1, others.length);
  const resigned = (): number => others.filter((id) => watchers.get(id)!.verdict?.quorate === false).length;
  await world.runUntil(() => resigned() >= awaited, 4 * TOKEN);
  for (const id of dying(world, since, others, random)) world[random.chance(0.8) ? 'kill' : 'crash'](id);
  await world.run(random.below(20));
  world.partition([victim], others);
  const [first] = world.nodes.filter(({ id }) => id !== victim);
  if (first !== undefined) new CpgProgram(world, first, 'g', 1);
  await world.run(3 * TOKEN);
  return [...new Set(world.trace.finish().map(({ property }) => property))];
}

function minorities(ids: readonly NodeId[], largest: number, random: Prng): NodeId[][] {
  const parts = Array.from({ length: Math.ceil(ids.length / largest) + random.below(2) }, (): NodeId[] => []);
  for (const id of ids) random.pick(parts.filter((part) => part.length < largest)).push(id);
  return parts.filter((part) => part.length > 0);
}

/** Nobody, any one node, or those that have evicted members in order to resign. */
function dying(world: SimulatedCluster, since: number, ids: readonly NodeId[], random: Prng): NodeId[] {
  const hasEvicted = (id: NodeId): boolean =>
    world.trace.events
      .slice(since)
      .some((event) => event.node === id && event.kind === 'state' && /enough nodes/.test(event.cause));
  return random.pick([[], [random.pick(ids)], ids.filter(hasEvicted), ids.filter(hasEvicted)]);
}
