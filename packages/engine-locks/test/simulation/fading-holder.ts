/*
 * A lock has one holder: a running node tells its programs that their locks are lost before another node grants them.
 * Here the holder's node loses packets, and then one direction of its links after the other.
 */
import type { NodeId } from '@coterie/sdk';
import { CpgProgram, Prng, type SimulatedCluster } from '@coterie/testkit';
import { program, started } from '../cluster.js';

/** The settings of members, of generated configurations and of corosync, with what a dead node costs in milliseconds. */
export const PROFILES = {
  members: { failover: 880, totem: { token: 400, token_coefficient: 0, token_max: 6400 } },
  daemons: { failover: 3430, totem: { token: 3000, failure_timeout: 3000 } },
  corosync: { failover: 6600, totem: { token: 3000, token_coefficient: 0 } },
} as const;

export interface Plan {
  readonly profile: keyof typeof PROFILES;
  readonly quarantine: boolean;
  readonly transport: 'udpu' | 'knet';
  readonly nodes: number;
  readonly holder: NodeId;
  readonly isBusy: boolean;
  /** The share of lost packets on the holder's links. */
  readonly loss: number;
  /** The direction that fails first. */
  readonly first: 'mute' | 'deafen';
  /** The times from the loss to the first direction, and from that to the second one, in failovers. */
  readonly firstAfter: number;
  readonly secondAfter: number;
}

export function drawPlan(seed: number): Plan {
  const random = new Prng(seed);
  const nodes = random.pick([3, 3, 5]);
  return {
    profile: random.pick(['members', 'daemons', 'corosync'] as const),
    quarantine: random.chance(0.5),
    transport: random.pick(['udpu', 'udpu', 'knet'] as const),
    nodes,
    holder: 1 + random.below(nodes),
    isBusy: random.chance(0.7),
    loss: random.pick([0, 0.3, 0.4, 0.5, 0.6, 0.7]),
    first: random.chance(0.8) ? 'mute' : 'deafen',
    firstAfter: random.next(),
    secondAfter: random.chance(0.7) ? 0.6 + 0.3 * random.next() : 1.2 * random.next(),
  };
}

/** Returns for how many milliseconds the lock had two holders. */
export async function runPlan(plan: Plan, seed: number): Promise<number> {
  const { nodes, transport, holder, first } = plan;
  const { failover, totem } = PROFILES[plan.profile];
  const quarantine = plan.quarantine ? 'yes' : 'no';
  const world = await started({ nodes, seed, transport, config: { totem: { ...totem, quarantine } } });
  const other = (holder % nodes) + 1;
  const old = program(world, holder);
  const held = old.claim('a');
  if (!(await world.runUntil(() => old.has(held)))) throw new Error('the first claim was not granted');
  const hasMoved = waitOn(world, other);
  if (plan.isBusy) talk(world, other);
  await world.run(failover / 2);

  const { network, schedule } = world;
  network.losses.push({ rate: plan.loss, from: holder }, { rate: plan.loss, to: holder });
  schedule.after(plan.firstAfter * failover, () => {
    network[first](holder);
    schedule.after(plan.secondAfter * failover, () => network[first === 'mute' ? 'deafen' : 'mute'](holder));
  });
  if (!(await world.runUntil(hasMoved, 10 * failover))) throw new Error('the lock did not move');
  const grantedAt = world.now;
  await world.runUntil(() => !old.has(held), 10 * failover);
  return world.now - grantedAt;
}

/** Claims the lock, and returns a poll of whether it was granted. A ring that only some nodes install ends sessions. */
function waitOn(world: SimulatedCluster, id: NodeId): () => boolean {
  let waiter = program(world, id);
  let claim = waiter.claim('a');
  return () => {
    if (!waiter.client.connected && world.node(id).synchronised) {
      waiter = program(world, id);
      claim = waiter.claim('a');
    }
    return waiter.has(claim);
  };
}

function talk(world: SimulatedCluster, id: NodeId): void {
  const talker = new CpgProgram(world, world.node(id), 'g', 1000);
  const say = (): void => {
    talker.say(10);
    world.schedule.after(100, say);
  };
  say();
}
