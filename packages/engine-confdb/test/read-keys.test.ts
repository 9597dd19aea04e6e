import assert from 'node:assert/strict';
import { value } from '@coterie/sdk';
import { readKeys } from '../dist/read-keys.js';
import { FakeNode } from './ports.js';
import { serve } from './serve.js';

describe('readKeys', () => {
  for (const count of [0, 15, 16, 17, 200])
    it(`reads ${count} keys in order, with many in each round trip`, async () => {
      const node = new FakeNode();
      const entries = Array.from({ length: count }, (_, i) => [`app.${1000 + i}`, value.i32(i)] as const);
      for (const [key, stored] of entries) node.database.set(key, stored);
      node.database.set('other.key', value.u8(1));
      let roundTrips = 0;
      let turn: NodeJS.Immediate | undefined;
      await using daemon = await serve({
        nodeId: node.nodeId,
        engine: node.engine,
        rawRequest(...request) {
          if (turn === undefined) roundTrips++;
          turn ??= setImmediate(() => (turn = undefined));
          return node.rawRequest(...request);
        },
      });
      assert.deepEqual([...(await readKeys(daemon.runDir, ['app.']))], entries);
      assert.ok(roundTrips <= 6 + count / 4, `${roundTrips} round trips`);
    });
});
