import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster } from '@coterie/testkit';

const counter = defineEngine({
  name: 'counter',
  durable: false,
  tables: { sums: table<number>() },
  commands: { add: ({ sums }) => void sums.set('all', (sums.get('all') ?? 0) + 1) },
  queries: { sum: ({ sums }) => sums.get('all') },
});

describe('A call that meets a change of the ring', () => {
  it('waits not much longer than that change', async () => {
    const c = cluster({ nodes: 3, plugins: [counter] });
    c.start();
    await c.settled();
    const client = c.use(counter, 1);
    await client.add();
    c.leave(3);
    let longest = 0;
    for (let count = 2; count < 100; count++) {
      const began = c.now;
      await client.add();
      assert.equal(await client.sum(), count);
      longest = Math.max(longest, c.now - began);
    }
    assert.ok(longest < 30, `${longest} ms`);
  });
});
