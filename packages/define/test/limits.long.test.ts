import assert from 'node:assert/strict';
import { defineEngine, table, type EngineClient } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { agreed, deployed, logged, restart, started } from './defined-engines.js';

const MIB = 1024 * 1024;
const LARGE = { heapBytes: 4096 * MIB, processBytes: 16_384 * MIB };
/** Its engines may grow to 1 MiB, and it can hold 2.5 MiB. */
const SMALL = { ...LARGE, heapBytes: 42 * MIB };

function storeOf(options: { name?: string; maxBytes?: number; onFailure?: 'continue' | 'stop' } = {}) {
  return defineEngine({
    name: 'rows',
    durable: true,
    tables: { rows: table<string, number>() },
    internal: {
      purge: ({ rows }) => rows.clear(),
      fail() {
        throw new Error('!'.repeat(500));
      },
    },
    commands: {
      put: ({ rows }, key: number, size: number, sign: string = '') =>
        void rows.set(key, sign.padEnd(size, '.')),
      remove: ({ rows }, key: number, answer: number = 0) => (rows.delete(key), '.'.repeat(answer)),
      answer: (_, size: number) => '.'.repeat(size),
      purgeSoon: ({ after }) => after(100, 'purge'),
      failSoon: ({ after }, count: number) => Array.from({ length: count }, () => after(0, 'fail')).length,
    },
    queries: { size: ({ rows }) => rows.size },
    ...options,
  });
}

const read = (c: SimulatedCluster, key: string, node = 1): unknown =>
  c.node(node).executive.database.get(key)?.value;

/** The first line of the problem, which all nodes must agree on. */
async function fullness(c: SimulatedCluster): Promise<string | undefined> {
  await c.run(1000);
  const texts = new Set(
    c.ids.map((node) => read(c, 'runtime.problem.rows.full', node) as string | undefined),
  );
  assert.equal(texts.size, 1);
  return [...texts][0]?.split('\n')[0];
}

/** Returns how many calls have succeeded before one ran into this limit. */
async function untilRefused(limit: string, call: (number: number) => Promise<unknown>): Promise<number> {
  for (let number = 0; number < 1000; number++)
    try {
      await call(number);
    } catch (error) {
      assert.equal((error as { code?: string }).code, `COTERIE_E_CALL_${limit}`, String(error));
      return number;
    }
  assert.fail('no call was refused');
}

describe('an engine at its maxBytes', () => {
  const rows = storeOf({ maxBytes: 10_000 });

  it('warns at 80 %, and is emptied by calls with keys, which take no room of rows', async () => {
    const c = await started([rows]);
    const keyed = (idempotencyKey: string) => c.use(rows).withOptions({ idempotencyKey });
    await keyed('long').answer(20_000);
    assert.equal(await fullness(c), undefined);
    await c.use(rows).put(-1, 8500);
    assert.equal(await fullness(c), 'The engine rows is over 80 % full. The limit is its maxBytes, 10000.');
    const count = await untilRefused('FULL', (key) => keyed(`put ${key}`).put(key, 10));
    assert.match((await fullness(c))!, /^The engine rows is full\./);
    assert.equal(read(c, 'runtime.problem.rows.threw'), undefined);
    for (let key = -1; key < count; key++) await keyed(`remove ${key}`).remove(key);
    assert.equal(await fullness(c), undefined);
    await restart(c, 1);
    await c.run(1000);
    assert.equal(Number(read(c, 'stats.rows.data.bytes')), 0);
    assert.ok(Number(read(c, 'stats.rows.data.key_bytes')) > 20_000);
  });

  it('lets the operator retry and drop work, also far beyond a limit that was lowered', async () => {
    const { c, install } = await deployed(storeOf());
    await c.use(rows).put(1, 50_000);
    await c.use(rows).failSoon(20);
    await install(rows);
    await assert.rejects(c.use(rows).put(2, 1), { code: 'COTERIE_E_CALL_FULL' });
    for (const command of ['$retry', '$drop']) {
      await c.run(1000);
      assert.deepEqual(await c.use(rows).call(command, {}), { count: 20, next: undefined });
    }
  });

  it('takes the timer that empties it, but not timers without end', async () => {
    const c = await started([rows]);
    await c.use(rows).put(-1, 9900);
    await untilRefused('FULL', (key) => c.use(rows).put(key, 0));
    await c.use(rows).purgeSoon();
    await assert.rejects(c.use(rows).failSoon(100), { code: 'COTERIE_E_CALL_FULL' });
    assert.equal((await agreed(c, rows)).rows.size, 0);
  });
});

describe('the bookkeeping of an engine', () => {
  const rows = storeOf();

  it('refuses keys beyond their room, forgets none, and keeps reserves for brief keys and deletions', async () => {
    const c = await started([rows], { memory: () => SMALL });
    const client = c.use(rows);
    const keyed = (idempotencyKey: string, idempotencyExpires?: number) =>
      client.withOptions({ idempotencyKey, idempotencyExpires });
    for (const key of [1, 2, 3]) await client.put(key, 10);
    await untilRefused('KEYS_FULL', (key) => keyed(`day ${key}`).answer(2000));
    assert.match((await fullness(c))!, /is full\. The limit is the room for its idempotency keys/);
    await assert.rejects(keyed('day 0').answer(1), /used for another command/);

    const now = await keyed('clock', 1)
      .answer(0)
      .catch((error: { now: number }) => error.now);
    const brief = (key: string) => keyed(key, Number(now) + 60_000);
    assert.ok((await untilRefused('KEYS_FULL', (key) => brief(`brief ${key}`).answer(2000))) > 0);
    await assert.rejects(brief('kept').answer(2000), { mayHaveTakenEffect: false });
    for (let key = 0; key < 100; key++) await assert.rejects(brief(`failed ${key}`).answer(2000));
    await assert.rejects(brief('not kept').answer(2000), { mayHaveTakenEffect: true });

    await keyed('remove 1').remove(1, 2000);
    await brief('remove 2').remove(2, 2000);
    await client.put(4, 800_000);
    await c.run(62_000);
    await keyed('later', Number(now) + 120_000).answer(2000);
  });

  it('refuses long answers when those of idle callers have used up their room', async () => {
    const c = await started([rows], { memory: () => ({ ...LARGE, heapBytes: 72 * MIB }) });
    await c.use(rows).put(1, 5000);
    assert.equal(await untilRefused('MEMORY', () => c.use(rows).answer(900_000)), 10);
    await c.use(rows).put(2, 10);
    await c.use(rows).remove(1, 5000);
  });

  it('shortens the errors of failed work beyond their room', async () => {
    const c = await started([rows], { memory: () => SMALL });
    for (let round = 0; round < 10; round++) await c.use(rows).failSoon(20);
    await c.run(3000);
    assert.equal(Number(read(c, 'stats.rows.data.failing_actions')), 200);
    assert.ok(Number(read(c, 'stats.rows.data.failure_bytes')) < 200 * 250);
  });
});

describe('the memory of the nodes', () => {
  const rows = storeOf();
  const memory = (node: number) => (node === 2 ? SMALL : LARGE);
  const fill = (client: Pick<EngineClient, 'call'>, sign = ''): Promise<number> =>
    untilRefused('MEMORY', (key) => client.call('put', key, 30_000, sign));

  it('is that of the smallest, also while it restarts', async () => {
    const c = await started([rows], { memory });
    assert.equal(await fill(c.use(rows)), 30);
    assert.equal(await fullness(c), 'The engine rows is full. The limit is the memory of node 2.');
    c.crash(2);
    await c.settled();
    await assert.rejects(c.use(rows).put(-1, 30_000), /for which node 2 has memory/);
    await c.use(rows).remove(0);
    await c.use(rows).put(-1, 30_000);
    c.start(2);
    assert.equal((await agreed(c, rows)).rows.size, 30);
  });

  it('counts rows by their bytes in UTF-8, whatever characters they have', async () => {
    const c = await started([rows], { memory });
    assert.equal(await fill(c.use(rows), '€'), 30);
  });

  it('is shared by their engines', async () => {
    const other = storeOf({ name: 'other' });
    const c = await started([rows, other], { memory });
    await c.use(other).put(0, 610_000);
    assert.equal(await fill(c.use(rows)), 10);
    assert.match((await fullness(c))!, /is full/);
    await c.use(other).remove(0);
    assert.equal(await fullness(c), undefined);
  });

  for (const source of ['its disk', 'the others'])
    for (const onFailure of ['continue', 'stop'] as const)
      it(`keeps a node out that gets too much from ${source}, with onFailure ${onFailure}`, async () => {
        const engine = storeOf({ onFailure });
        let own = LARGE;
        const c = await started([engine], { memory: (node) => (node === 2 ? own : LARGE) });
        const client = c.use(engine);
        await client.put(-1, 10);
        if (source === 'the others') c.crash(2);
        for (let key = 0; key < 4; key++) await client.put(key, 900_000);
        await c.run(1000);
        if (source === 'its disk') c.crash(2);
        own = SMALL;
        c.start(2);
        await c.run(10_000);
        assert.deepEqual(logged(c, /the data of rows does not fit into this node/), [2]);
        const { ring } = c.node(1).view!;
        await c.run(10_000);
        assert.deepEqual([c.node(2).view!.ring, c.node(1).view!.members], [ring, [1, 2, 3]]);
        await client.put(4, 10);
        own = LARGE;
        await restart(c, 2);
        await c.run(5000);
        assert.equal((await agreed(c, engine)).rows.size, 6);
        assert.deepEqual(logged(c, /damaged|discards/), []);
      });

  it('lets a node beyond its capacity rejoin, so that the engine can be emptied', async () => {
    let limits = LARGE;
    const c = await started([rows], { memory: () => limits });
    for (let key = 0; key < 20; key++) await c.use(rows).put(key, 100_000);
    limits = SMALL;
    c.crash(2);
    await c.use(rows).put(20, 10);
    c.start(2);
    await c.run(5000);
    await assert.rejects(c.use(rows, 2).put(21, 10), { code: 'COTERIE_E_CALL_MEMORY' });
    await c.use(rows, 2).withOptions({ idempotencyKey: 'first' }).remove(20);
  });

  it('stops a node before it stores more than it can open, if the writer does not know its limit', async () => {
    const c = await started([rows], { memory });
    const { peers } = c.node(1).engine(rows.engine)['replica' as never] as { peers: { smallest(): void } };
    peers.smallest = () => undefined;
    for (let key = 0; key < 4; key++) await c.use(rows).put(key, 900_000);
    assert.deepEqual(logged(c, /does not fit into this node/), [2]);
    await restart(c, 2);
    assert.deepEqual(logged(c, /has loaded \d+ entries/), [2]);
  });
});
