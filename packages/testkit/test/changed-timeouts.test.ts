import assert from 'node:assert/strict';
import { cluster } from '@coterie/testkit';

describe('A reload on one node', () => {
  for (const [totem, formsRing] of [
    [{ token: 4000 }, true],
    [{ max_messages: 20 }, false],
  ] as const)
    it(`forms ${formsRing ? 'a' : 'no'} new ring if it changes ${Object.keys(totem).join()}`, async () => {
      const c = cluster({ nodes: 3 });
      c.start();
      await c.settled();
      const before = c.node(2).view!.ring.sequence;
      c.reload({ totem }, 1);
      await c.run(2000);
      const { ring, members } = c.node(2).view!;
      assert.deepEqual([ring.sequence > before, members], [formsRing, [1, 2, 3]]);
    });
});

describe('A node that is cut off', () => {
  for (const [token, isEvicted] of [
    [1000, true],
    [4000, false],
  ] as const)
    it(`is ${isEvicted ? '' : 'not yet '}evicted by nodes with a token timeout of 1000 ms if its own is ${token} ms`, async () => {
      const c = cluster({ nodes: 3, config: { totem: { token: 1000, token_coefficient: 0 } } });
      c.write({ totem: { token } }, 3);
      c.start();
      await c.settled();
      c.partition([1, 2], [3]);
      const hasEvicted = (): boolean => !c.node(1).view!.members.includes(3);
      assert.equal(await c.runUntil(hasEvicted, 4000), isEvicted);
      assert.ok(await c.runUntil(hasEvicted));
    });
});
