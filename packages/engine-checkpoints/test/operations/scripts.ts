/** Fixed schedules for the bugs of test/simulation/planted. The campaign's checks judge them. */
import assert from 'node:assert/strict';
import type { SimulatedCluster } from '@coterie/testkit';
import { Deployment } from './deployment.js';
import { runOperations } from './schedule.js';

export const scripts = {
  /** Node 1 is asked to stop while the others are still loading the state from it. */
  lastHolderStops: script(async (deployment, c) => {
    for (let n = 0; n < 20; n++) await deployment.write(1, 60_000);
    c.network.bandwidth = 2000;
    for (const id of [2, 3]) c.restart(id);
    await c.settled();
    assert.ok(!deployment.hasEverything(2) && !deployment.hasEverything(3));
    await deployment.stop(1);
    c.start(1);
  }),

  majorityRestartsEmpty: script(async (deployment, c) => {
    c.partition([1], [2, 3]);
    for (const id of [2, 3]) c.restart(id);
    await c.run(5000);
    await deployment.write(2);
    c.heal();
  }),
};

export async function random(seed: number): Promise<readonly string[]> {
  return (await runOperations(seed)).violations;
}

/** The steps begin with three nodes without folders, which have acknowledged a write. */
function script(
  steps: (deployment: Deployment, c: SimulatedCluster) => Promise<void>,
): () => Promise<string[]> {
  return async () => {
    const config = { quorum: { founding_timeout: 0 } };
    const deployment = await Deployment.started({ nodes: 3, folders: false, config });
    await steps(deployment, deployment.c);
    return deployment.intact(30_000).then(
      () => [],
      (error: Error) => [error.message],
    );
  };
}
