import assert from 'node:assert/strict';
import { shop } from '@acme/shop';
import { cluster } from '@coterie/testkit';

describe('the example shop', function () {
  this.timeout(60_000);

  async function opened() {
    const c = cluster({ nodes: 3, plugins: [shop], config: { shop: { reservation_ms: 5000 } } });
    c.start();
    const client = c.use(shop);
    await client.restock('tea', 3);
    return { c, client };
  }

  it('never sells more than it has in stock, and charges for each order', async () => {
    const { c, client } = await opened();
    c.actions.fake(shop, { charge: ({ call }, order: string) => call('paid', order) });
    const results = await Promise.allSettled(c.ids.map((id) => c.use(shop, id).order('tea', 2)));
    const [number, ...others] = results.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
    await c.run(6000);
    assert.deepEqual(
      [others, await client.status(number!), await client.stock()],
      [[], 'paid', [['tea', 1]]],
    );
    assert.deepEqual(
      c.actions.runs.map(({ args }) => args),
      [[number, 'tea', 2]],
    );
  });

  it('restocks the goods of an unpaid order, and marks a late payment for a refund', async () => {
    const { c, client } = await opened();
    c.actions.fake(shop, { charge: () => Promise.reject(new Error('down')) });
    const number = await client.order('tea', 2);
    await c.run(5500);
    assert.deepEqual([await client.status(number), await client.stock()], ['expired', [['tea', 3]]]);
    c.actions.fake(shop, { charge: ({ call }) => call('paid', number) });
    await c.run(10_000);
    assert.deepEqual([await client.status(number), await client.stock()], ['refund due', [['tea', 3]]]);
  });
});
