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
