import assert from 'node:assert/strict';
import { value } from '@coterie/sdk';
import { cluster } from '@coterie/testkit';

describe('A node that starts beside a working ring', () => {
  for (const [release, ending] of [
    ['0.1.10', 'COTERIE_E_RELEASE_TOO_OLD'],
    ['0.1.11', undefined],
  ] as const)
    it(`${ending === undefined ? 'joins' : 'stops'} if that ring runs ${release}`, async () => {
      const c = cluster({ nodes: 3 });
      const start = (id: number, version: string): void => {
        c.start(id);
        c.node(id).executive.database.set('runtime.ring.version', value.string(version));
      };
      for (const id of [1, 2]) start(id, release);
      await c.settled();
      start(3, '0.1.80');
      const newcomer = c.node(3);
      await c.runUntil(() => !newcomer.alive, 5000);
      assert.equal(newcomer.ending?.reason, ending);
      await c.settled();
      assert.deepEqual(c.node(1).view!.members, ending === undefined ? [1, 2, 3] : [1, 2]);
    });
});
