import assert from 'node:assert/strict';
import { FIRST, db, numbers, site, start } from './undo-site.js';

describe('The times of calls', function () {
  this.timeout(300_000);
  afterEach(() => site.stop());

  /** Asserts that the moment before each call separates it from the earlier calls. */
  const selectsExactly = async (): Promise<void> => {
    for (const node of site.c.ids) {
      await using client = site.c.use(FIRST, node);
      await client.good('rows', numbers({ a: site.c.now }));
      await site.c.run(3);
      const since = new Date(site.c.wall).toISOString();
      await client.bad('rows', numbers({ b: site.c.now }));
      await site.c.run(10);
      assert.deepEqual(
        (await site.changes({ since })).map(({ command }) => command),
        ['bad'],
      );
    }
  };

  it('are never before the calls were sent, although the nodes have heard of their clocks late', async () => {
    await start({ nodes: 3, seed: 1 });
    const { c } = site;
    await db.good('rows', numbers({ a: 1 }));
    await db.close();
    for (const node of c.ids) c.crash(node);
    c.network.latency = 10;
    c.start();
    await c.settled();
    c.network.latency = 0.2;
    await c.run(100);
    await selectsExactly();
  });

  it('follow clocks that have gained a little, but not one clock that is far ahead', async () => {
    await start({ nodes: 3, seed: 1 });
    const { c } = site;
    for (const node of c.ids) c.setClock(node, -60);
    await db.good('rows', numbers({ a: 1 }));
    for (const node of c.ids) c.setClock(node, 0);
    await c.run(8000);
    await selectsExactly();
    c.setClock(1, 190);
    await c.run(5000);
    await db.bad('rows', numbers({ c: 1 }));
    assert.deepEqual(await site.changes({ since: new Date(c.wall + 5).toISOString() }), []);
  });
});
