/*
 * A member holds a lock on a ring with slow links, and its process is paused briefly. The same plan runs on the testkit of
 * any built checkout, so that releases can be compared.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { NodeId } from '@coterie/sdk';
import * as testkit from '@coterie/testkit';
import { Program } from '../program.js';

/** The default timeouts of members. */
const TOTEM = { token: 400, token_coefficient: 0, token_max: 6400, quarantine: 'yes' };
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
  const entry = createRequire(join(checkout, 'package.json')).resolve('@coterie/testkit');
  const { cluster, pluginIn } = (await import(pathToFileURL(entry).href)) as typeof testkit;
  const plugins = [await pluginIn(pathToFileURL(join(checkout, 'packages/engine-locks/')))];
  return (plan) => run(cluster({ nodes: 3, seed: plan.seed, plugins, config: { totem: TOTEM } }), plan);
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
