import assert from 'node:assert/strict';
import { HOUR_MS, running, tablesOf } from './running.js';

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

  it('changes only the row of a session that is saved again', async () => {
    const [c, one] = await running();
    await one.saveSession('ann', '{"items":9}', HOUR_MS, false, true);
    const before = tablesOf(c);
    await one.saveSession('ann', '{"items":10}', HOUR_MS, true, true);
    const after = tablesOf(c);
    assert.deepEqual(after.budgets, before.budgets);
    assert.equal(after.sessions.get('ann')!.timer, before.sessions.get('ann')!.timer);
  });

  it('keeps no outdated value if the new one is too large for the cache, and evicts nothing for it', async () => {
    const [, one, two] = await running();
    const set = (key: string, bytes: number) => one.setCached(key, [key, 'x'.repeat(bytes)], 2000, 4000);
    assert.deepEqual([await set('a', 1000), await set('b', 1), await set('b', 4000)], [true, true, false]);
    assert.deepEqual([(await two.cached('a'))?.[0], await two.cached('b')], ['a', undefined]);
  });
});
