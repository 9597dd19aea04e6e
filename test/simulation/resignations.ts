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
  type Violation,
} from '@coterie/testkit';

const TOKEN = 3000;

export interface Plan {
  readonly nodes: number;
  readonly transport: 'udpu' | 'knet';
  readonly idleMs: number;
  readonly victim: NodeId;
  /** If the token is lost behind the victim, its lease ends last. */
  readonly losesToken: boolean;
  /** The parts of the other nodes. */
  readonly minorities: readonly (readonly NodeId[])[];
  /** Short pauses make the nodes check their leases at different times, so that only one in each part evicts. */
  readonly isStaggered: boolean;
  /** After so many resignations, nodes die and the minorities merge. */
  readonly awaited: number;
  /** `evictors` are the nodes that have evicted members in order to resign. */
  readonly dying: readonly NodeId[] | 'evictors';
  /** If these die, they say no goodbye. */
  readonly silent: readonly NodeId[];
  readonly mergeAfterMs: number;
}

export function drawPlan(seed: number): Plan {
  const random = new Prng(seed);
  const nodes = random.pick([3, 5, 7, 7, 8]);
  const victim = 1 + random.below(nodes);
  const others = Array.from({ length: nodes }, (_, at) => at + 1).filter((id) => id !== victim);
  return {
    nodes,
    victim,
    transport: random.pick(['udpu', 'knet'] as const),
    idleMs: TOKEN + random.below(TOKEN),
    losesToken: random.chance(0.8),
    minorities: minorities(others, nodes >> 1, random),
    isStaggered: random.chance(0.5),
    awaited: random.chance(0.7) ? others.length : random.between(1, others.length),
    dying: random.pick<Plan['dying']>([[], [random.pick(others)], 'evictors', 'evictors']),
    silent: others.filter(() => random.chance(0.2)),
    mergeAfterMs: random.below(20),
  };
}

export async function runPlan(plan: Plan, seed = 1): Promise<readonly Violation[]> {
  const { nodes, transport, victim, awaited } = plan;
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
  await world.run(plan.idleMs);

  const others = world.ids.filter((id) => id !== victim);
  if (plan.losesToken) {
    world.network.cut(victim, (victim % nodes) + 1);
    await world.run(TOKEN / 3);
  }
  const since = world.trace.events.length;
  world.partition([victim], ...plan.minorities);
  if (plan.isStaggered) {
    await world.run(TOKEN);
    for (const id of others) world.node(id).process.pause(100 + 6 * id);
  }

  const resigned = (): number => others.filter((id) => watchers.get(id)!.verdict?.quorate === false).length;
  await world.runUntil(() => resigned() >= awaited, 4 * TOKEN);
  const dying = plan.dying === 'evictors' ? others.filter((id) => hasEvicted(world, since, id)) : plan.dying;
  for (const id of dying) world[plan.silent.includes(id) ? 'crash' : 'kill'](id);
  await world.run(plan.mergeAfterMs);
  world.partition([victim], others);
  const [first] = world.nodes.filter(({ id }) => id !== victim);
  if (first !== undefined) new CpgProgram(world, first, 'g', 1);
  await world.run(3 * TOKEN);
  return world.trace.finish();
}

function minorities(ids: readonly NodeId[], largest: number, random: Prng): NodeId[][] {
  const parts = Array.from({ length: Math.ceil(ids.length / largest) + random.below(2) }, (): NodeId[] => []);
  for (const id of ids) random.pick(parts.filter((part) => part.length < largest)).push(id);
  return parts.filter((part) => part.length > 0);
}

function hasEvicted(world: SimulatedCluster, since: number, id: NodeId): boolean {
  return world.trace.events
    .slice(since)
    .some((event) => event.node === id && event.kind === 'state' && /enough nodes/.test(event.cause));
}
