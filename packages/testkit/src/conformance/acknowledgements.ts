import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { EngineBench } from './engine-bench.js';

/** Node 1 delivers a change that no other node receives. It is then cut off, and the others continue without it. */
export async function keepsAcknowledged<E extends object>(bench: EngineBench<E>): Promise<void> {
  const cluster = await bench.cluster({ nodes: 3 });
  const healthy = await bench.observedChange(cluster, 1);
  assert.ok(healthy.acknowledgements > 0, '"acknowledges" is set, but a change gets no response with OK');

  cluster.network.losses.push({ rate: 1, from: 1, kinds: ['message'] });
  const isolated = await bench.observedChange(cluster, 1);
  cluster.partition([1], [2, 3]);
  cluster.network.losses.length = 0;
  await bench.rest(cluster);
  await bench.change(cluster, 2);
  const withoutChange = bench.agreed(cluster, [2, 3]);
  cluster.heal();
  await bench.rest(cluster);

  const isLost = isDeepStrictEqual(bench.agreed(cluster), withoutChange);
  // A change may consist of several requests.
  const isAcknowledged = isolated.acknowledgements >= healthy.acknowledgements;
  assert.ok(
    !(isAcknowledged && isLost),
    'node 1 acknowledged a change that no other node had, and a partition has lost it: respond in Stability.reached',
  );
  await bench.unharmed(cluster);
}
