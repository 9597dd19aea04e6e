import assert from 'node:assert/strict';
import { web } from '@acme/web';
import { cluster } from '@coterie/testkit';

async function running() {
  const c = cluster({ nodes: 2, plugins: [web] });
  c.start();
  await c.settled();
  return [c, c.use(web, 1), c.use(web, 2)] as const;
}

describe('The engine web', () => {
  it('ends a session at its latest expiry, whether that is later or earlier', async () => {
    const [c, one, two] = await running();
    await one.saveSession('longer', '1', 2000, false);
    await two.extendSession('longer', 6000);
    await one.saveSession('shorter', '2', 60_000, false);
    await two.saveSession('shorter', '2', 2000, true);
    await c.run(4000);
    assert.deepEqual([(await two.session('longer'))?.json, await two.session('shorter')], ['1', undefined]);
    await c.run(4000);
    await one.extendSession('longer', 6000);
    assert.equal(await two.session('longer'), undefined);
  });

  it('numbers the hits of a window without gaps, and singly near the limit', async () => {
    const [c, one, two] = await running();
    let [used, writes] = [0, 0];
    while (used <= 1000) {
      const { next, last } = await (writes++ % 2 ? one : two).reserveHits('ann', 60_000, 1000);
      assert.equal(next, used + 1);
      assert.ok(last - used <= (used > 900 ? 1 : 20));
      used = last;
    }
    assert.ok(writes < 250, `${writes} writes`);
    await c.run(60_000);
    assert.equal((await one.reserveHits('ann', 60_000, 1000)).next, 1);
  });

  it('removes large rows in several commands', async () => {
    const [, one] = await running();
    for (const id of ['a', 'b'])
      await one.saveSession(id, 'x'.repeat(id === 'a' ? 600_000 : 1), 60_000, false);
    assert.deepEqual(
      [await one.removePage('sessions', '', null), await one.removePage('sessions', '', 'a')],
      ['a', null],
    );
    assert.equal(await one.session('b'), undefined);
  });

  it('keeps no outdated value in a full cache, and has room again after an expiry', async () => {
    const [c, one, two] = await running();
    const set = (key: string, bytes: number) => one.setCached(key, [key, 'x'.repeat(bytes)], 2000, 2000);
    assert.deepEqual([await set('a', 1000), await set('b', 1), await set('b', 1000)], [true, true, false]);
    assert.equal(await two.cached('b'), undefined);
    await c.run(3000);
    assert.equal(await set('b', 1800), true);
  });
});
