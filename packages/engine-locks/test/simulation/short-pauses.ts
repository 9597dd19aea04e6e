/*
 * A member holds a lock on a ring with slow links, and its process is paused briefly. The same plan runs on the testkit of
 * any built checkout, so that releases can be compared.
 */
import type { NodeId } from '@coterie/sdk';
import * as testkit from '@coterie/testkit';
import { Program } from '../program.js';
import { membersIn } from './members-in.js';

const PAUSES = 4;

export interface Plan {
  readonly seed: number;
  readonly roundTripMs: number;
  /** Whether the holder is cut off during its last pause, so that its lock has to pass on. */
  readonly isCutOff: boolean;
  readonly longestPauseMs: number;
}

export interface Outcome {
  /** Whether the holder has lost its lock before any partition. */
  readonly isLost: boolean;
  /** Whether another program got the lock while the holder believed that it had it. */
  readonly overlaps: boolean;
}

/** Returns a function that runs a plan with the code of this checkout. */
export async function simulatorIn(checkout: string): Promise<(plan: Plan) => Promise<Outcome>> {
  const members = await membersIn(checkout);
  return (plan) => run(members(3, plan.seed), plan);
}

async function run(world: testkit.SimulatedCluster, plan: Plan): Promise<Outcome> {
  const random = new testkit.Prng(plan.seed).fork();
  const id: NodeId = 1 + random.below(3);
  world.network.latency = plan.roundTripMs / 2;
  world.start();
  await world.settled();
  const holder = new Program(world.node(id));
  const held = holder.claim('a');
  if (!(await world.runUntil(() => holder.has(held), 20_000))) throw new Error('the lock was not granted');
  const waiter = new Program(world.node((id % 3) + 1));
  const wanted = waiter.claim('a');
  const overlapsWithin = (milliseconds: number): Promise<boolean> =>
    world.runUntil(() => holder.has(held) && waiter.has(wanted), milliseconds);

  let overlaps = false;
  for (let pauses = 0; pauses < PAUSES; pauses++) {
    overlaps ||= await overlapsWithin(random.between(2000, 4000));
    world.node(id).process.pause(random.between(plan.longestPauseMs / 2, plan.longestPauseMs));
  }
  const isLostBefore = !holder.has(held);
  if (plan.isCutOff) {
    await world.run(random.below(plan.longestPauseMs));
    world.partition(
      [id],
      world.ids.filter((other) => other !== id),
    );
  }
  overlaps ||= await overlapsWithin(4000);
  return { isLost: plan.isCutOff ? isLostBefore : !holder.has(held), overlaps };
}
