import assert from 'node:assert/strict';
import { LostReason } from '@coterie/engine-locks/messages';
import type { SimulatedCluster } from '@coterie/testkit';
import { program, started } from '../cluster.js';

/** Node 1 holds a lock for which node 5 waits. After the fault, node 5 must not get it while node 1 believes in it. */
async function handedOver(transport: 'knet' | 'udpu', fault: (c: SimulatedCluster) => void): Promise<void> {
  const c = await started({ nodes: 5, transport });
  const [holder, next] = [program(c, 1), program(c, 5)];
  const held = holder.claim('a');
  assert.ok(await c.runUntil(() => holder.has(held)));
  const wanted = next.claim('a');
  await c.run(500);
  assert.ok(holder.has(held) && next.waits(wanted));
  fault(c);
  assert.ok(await c.runUntil(() => next.has(wanted), 10_000));
  assert.equal(holder.told.get(held), `lost ${LostReason.noQuorum}`);
}

describe('a lock of a node that is cut off', function () {
  this.timeout(60_000);

  for (const transport of ['knet', 'udpu'] as const) {
    it(`is lost before another node gets it, if the node still receives over ${transport}`, () =>
      handedOver(transport, ({ network }) => network.mute(1)));
  }

  it('is lost before another node gets it, if the minority cannot synchronise', () =>
    handedOver('udpu', (c) => {
      c.partition([1, 2], [3, 4, 5]);
      c.network.losses.push({ rate: 1, kinds: ['message'], to: 2 });
    }));
});
