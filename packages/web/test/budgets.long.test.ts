import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { bytesOf } from '../dist/engine/usage.js';
import { HOUR_MS, running, SMALLEST_HEAP_MIB, tablesOf, times, web, type Client } from './running.js';

const JSON_OF_1_KB = JSON.stringify({ text: 'x'.repeat(1000) });
const NO_MAX = Number.MAX_SAFE_INTEGER;
/** Only one node is small, and the limit of both follows it. */
const small = (node: number): number => (node === 2 ? SMALLEST_HEAP_MIB : 4096);

const visit = (client: Client, id: string): Promise<boolean> =>
  client.saveSession(id, JSON_OF_1_KB, HOUR_MS, false, true);
const cache = (client: Client, key: string, bytes = 1000) =>
  client.setCached(key, [key, 'x'.repeat(bytes)], HOUR_MS, NO_MAX);
const hit = async (client: Client, key: string, windowMs = HOUR_MS): Promise<number> =>
  (await client.reserveHits(` ${key}`, windowMs, 0)).next;
const flood = (client: Client, windowMs: number): Promise<number[]> =>
  times(120, (at) => hit(client, `${at}`.padEnd(200, '.'), windowMs));

async function logIn(client: Client, id: string): Promise<void> {
  await Promise.all([visit(client, id), client.extendSession(id, 0)]);
}

/** The names of the limits that a node shows as problems. */
function warnings(c: SimulatedCluster): string[] {
  const { database } = c.node(1).executive;
  const names = [
    'sessions_nearly_full',
    'sessions_full',
    'sessions_evicted',
    'hits_nearly_full',
    'hits_full',
  ];
  return names.filter((name) => database.get(`runtime.problem.web.limit_${name}`) !== undefined);
}

describe('The budgets of the engine web', function () {
  this.timeout(300_000);

  for (const [title, heapOf, evicts] of [
    ["evict a crawler's oldest sessions, alike on all nodes, and no user's", small, true],
    ['evict nothing in the same run on large nodes', undefined, false],
  ] as const)
    it(title, async () => {
      const [c, one, two] = await running(heapOf);
      await times(30, (at) => logIn(one, `user ${at}`));
      // A session that was saved without a report of its use counts as used.
      await one.saveSession('earlier', JSON_OF_1_KB, HOUR_MS, false);
      await times(1000, (at) => visit(at % 2 ? one : two, `crawler ${at}`));
      await times(200, (at) => cache(one, `page ${at}`));
      await one.saveSession('user 0', JSON_OF_1_KB.repeat(5), HOUR_MS, true, true);
      assert.equal(await hit(two, 'user 0'), 1);
      const { sessions, cache: pages } = tablesOf(c);
      assert.equal([...sessions.keys()].filter((id) => !id.startsWith('crawler')).length, 31);
      assert.deepEqual([sessions.has('crawler 0'), sessions.has('crawler 999')], [!evicts, true]);
      assert.deepEqual([pages.has('page 0'), pages.has('page 199')], [!evicts, true]);
      assert.deepEqual(tablesOf(c, 2), tablesOf(c, 1));
    });

  it('refuse a new session if all are in use, and still serve those, the cache and the limiter', async () => {
    const [c, one] = await running(small);
    let users = 0;
    await assert.rejects(async () => {
      for (;;) await logIn(one, `user ${users++}`);
    }, /in use fill their budget/);
    assert.equal(tablesOf(c).sessions.size, users - 1);
    await one.saveSession('user 0', JSON_OF_1_KB.repeat(5), HOUR_MS, true, true);
    assert.deepEqual([await cache(one, 'page'), await hit(one, 'ann')], [true, 1]);
    await one.remove('sessions', 'user 0');
    await visit(one, 'next');
  });

  it('warn at 80 % and when they are full, and no longer once there is room', async () => {
    const [c, one] = await running(small);
    const budget = 0.55 * (7 / 8) * 2 ** 20;
    let users = 0;
    while (warnings(c).length === 0) await logIn(one, `user ${users++}`);
    assert.deepEqual(warnings(c), ['sessions_nearly_full']);
    assert.equal(Math.round((100 * tablesOf(c).budgets.get('sessions')!.bytes) / budget), 80);
    await assert.rejects(async () => {
      for (;;) await logIn(one, `user ${users++}`);
    });
    await flood(one, HOUR_MS);
    assert.deepEqual(warnings(c), ['sessions_nearly_full', 'sessions_full', 'hits_nearly_full', 'hits_full']);
    assert.equal(c.node(1).log.filter((line) => line.includes('budget')).length, 4);
    await times(100, (at) => one.remove('sessions', `user ${at}`));
    await c.run(310_000);
    await logIn(one, 'next');
    assert.deepEqual(warnings(c), []);
  });

  it('evict the longest idle sessions of a store that asks for it, also those from before', async () => {
    const [c, one, two] = await running(small);
    const idOf = (name: string): string => `own ${createHash('sha256').update(name).digest('base64url')}`;
    await times(20, (at) => logIn(one, `other ${at}`));
    await c.run(1000);
    await assert.rejects(async () => {
      for (let at = 0; ; at++) await logIn(one, idOf(`old ${at}`));
    });
    await c.run(1000);
    await times(20, (at) => one.extendSession(idOf(`old ${at}`), 0, false, true));
    await times(200, (at) => one.saveSession(idOf(`new ${at}`), JSON_OF_1_KB, HOUR_MS, false, true, true));
    const kept = async (count: number, id: (at: number) => string): Promise<number> =>
      (await times(count, (at) => two.session(id(at)))).filter(Boolean).length;
    assert.deepEqual(
      [
        await kept(20, (at) => `other ${at}`),
        await kept(20, (at) => idOf(`old ${at}`)),
        await kept(200, (at) => idOf(`new ${at}`)),
      ],
      [20, 20, 200],
    );
    assert.ok(warnings(c).includes('sessions_evicted'));
    // The new ones have had no second request for a minute, so they go first.
    await c.run(61_000);
    await times(50, (at) => one.saveSession(idOf(`later ${at}`), JSON_OF_1_KB, HOUR_MS, false, true, true));
    assert.equal(await kept(200, (at) => idOf(`new ${at}`)), 150);
    assert.deepEqual(tablesOf(c, 2), tablesOf(c, 1));
  });

  it('grow with the memory beyond the default of maxBytes, and leave idempotency keys their room', async () => {
    const [c] = await running(() => 4096);
    const gauge = (name: string) => Number(c.node(1).executive.database.get(`stats.web.data.${name}`)?.value);
    assert.ok(gauge('limit_bytes') > 2 ** 30, `${gauge('limit_bytes')}`);
    assert.equal(gauge('key_limit_bytes'), 512 * 2 ** 20);
  });

  it('serve a client at 80 % of its limit, and good logins, in a full limiter', async () => {
    const [c, one, two] = await running(small);
    await flood(one, HOUR_MS);
    const counts = [];
    for (let at = 0; at < 24; at++) {
      counts.push(await hit(at % 2 ? one : two, 'steady', 10_000));
      await c.run(1270);
    }
    assert.deepEqual(
      counts,
      counts.map((_, at) => (at % 8) + 1),
    );
    assert.equal(await hit(one, 'login'), 1);
    for (let at = 0; at < 6; at++) {
      assert.equal(await hit(one, 'login'), 2);
      await two.returnHit(' login');
    }
    await two.remove('hits', ' login');
    assert.equal(await hit(one, 'login'), 1);
    assert.ok(!tablesOf(c).hits.has(' steady') && !tablesOf(c).hits.has(' login'));
  });

  it('lose no hit of the keys that a flood displaces from their slots', async () => {
    const [c, one] = await running(small);
    await flood(one, HOUR_MS);
    await times(3, () => hit(one, 'regular'));
    // The buckets have about 1,500 slots.
    const keys = Array.from({ length: 2000 }, (_, at) => `key ${at}`);
    await times(keys.length, (at) => hit(one, keys[at]!));
    const slots = [...tablesOf(c).hits].flatMap(([id, { value }]) =>
      id.startsWith('@') ? (value as unknown[]) : [],
    );
    assert.ok(slots.length < keys.length - 20, `${slots.length}`);
    await one.returnHit(' regular');
    assert.equal(await hit(one, 'regular'), 3);
    assert.ok(Math.min(...(await times(keys.length, (at) => hit(one, keys[at]!)))) >= 2);
  });

  it('remove the counts that a string as windowMs has left for good', async () => {
    const earlier = defineEngine({
      name: 'web',
      tables: { hits: table<object>() },
      commands: {
        put: ({ hits, now }, id: string) => void hits.set(id, { value: 9, expires: `${now}60000`, timer: 0 }),
      },
    });
    const c = cluster({ nodes: 2, plugins: (node) => [node === 1 ? web : earlier] });
    c.start();
    await c.settled();
    const [one, two] = [c.use(web, 1), c.use(earlier, 2)];
    await times(120, (at) => two.put(` client ${at}`));
    const { next, ttl } = await one.reserveHits(' client 99', '60000' as never, NaN);
    assert.deepEqual(
      [next, ttl, await hit(one, 'client 99'), await hit(one, 'client 99')],
      [1, 60_000, 2, 3],
    );
    assert.deepEqual([...tablesOf(c).hits.keys()], [' client 99']);
  });

  it('make room for a large value among many small ones', async () => {
    const [c, one] = await running(() => SMALLEST_HEAP_MIB + 6);
    await times(1800, (at) => cache(one, `${at}`, 1));
    assert.notEqual(await cache(one, 'large', 100_000), false);
    await c.run(100);
    const { budgets, cache: pages } = tablesOf(c);
    assert.ok(pages.has('large') && pages.size > 1000);
    assert.ok(budgets.get('cache')!.bytes <= 0.15 * 3.5 * 2 ** 20);
  });

  it('count each hit of a flooded limiter, and admit new keys', async () => {
    const [c, one, two] = await running(small);
    await times(5, () => hit(one, 'attacker'));
    assert.ok(Math.max(...(await flood(two, HOUR_MS))) <= 2);
    const counts = [];
    for (const client of [one, two, one]) counts.push(await hit(client, 'latecomer'));
    assert.ok(!tablesOf(c).hits.has(' latecomer'));
    assert.deepEqual([await hit(one, 'attacker'), ...counts], [6, 1, 2, 3]);
    assert.equal((await one.counted(' latecomer', HOUR_MS))?.used, 3);
  });

  it("keep a shared count for a whole window, also when the flood's end makes room", async () => {
    const [c, one] = await running(small);
    await flood(one, 20_000);
    await c.run(15_000);
    // These outlive the rows of the flood.
    for (const key of ['soon', 'late']) await times(3, () => hit(one, key, 20_000));
    assert.ok(!tablesOf(c).hits.has(' soon'));
    await c.run(19_000);
    assert.equal(await hit(one, 'soon', 20_000), 4);
    assert.ok(tablesOf(c).hits.has(' soon'));
    await c.run(22_000);
    assert.equal(await hit(one, 'late', 20_000), 1);
  });

  it('recount after a node with other code has changed rows', async () => {
    const other = defineEngine({
      name: 'web',
      tables: { sessions: table<object>() },
      commands: {
        put: ({ sessions }, id: string, value: string) =>
          sessions.set(id, { value, expires: 2 ** 50, timer: 0 }),
      },
    });
    const c = cluster({ nodes: 2, plugins: (node) => [node === 1 ? web : other] });
    c.start();
    await c.settled();
    const one = c.use(web, 1);
    await times(200, (at) => logIn(one, `user ${at}`));
    for (const id of ['user 7', 'foreign']) await c.use(other, 2).put(id, 'x'.repeat(50_000));
    // These are on both sides of the recount's cursor.
    await times(10, (at) => visit(one, `${at % 2 ? 'a' : 'z'} ${at}`));
    const { sessions, budgets } = tablesOf(c);
    const bytes = [...sessions].reduce((sum, [id, { value }]) => sum + bytesOf(id, value), 0);
    assert.deepEqual(budgets.get('sessions'), { rows: 211, bytes, evicted: 0 });
  });
});
