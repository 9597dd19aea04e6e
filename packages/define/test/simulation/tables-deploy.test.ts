import assert from 'node:assert/strict';
import { defineEngine, table, type EngineTableOptions, type Migratable } from '@coterie/sdk/define';
import { engineConformance, type SimulatedCluster } from '@coterie/testkit';
import { agreed, deployed, logged, schemaOf } from '../defined-engines.js';

type Row = Record<string, string | number>;

function shopOf(options: EngineTableOptions<Row> = {}, more: object = {}) {
  return defineEngine({
    name: 'shop',
    durable: true,
    tables: { items: table<Row, number>(options) },
    commands: {
      put: ({ items }, key: number, row: Row) => items.set(key, row),
      fill({ items }, count: number) {
        for (let key = 0; key < count; key++) items.set(key, { name: `item ${key}`, euros: key });
      },
      raise({ items }, key: number, field: string) {
        if (Number.isNaN(++(items.get(key)![field] as number))) throw new Error(`it has no ${field}`);
      },
      later: ({ after }, command: string) => Reflect.apply(after, undefined, [5000, command]) as number,
    },
    queries: {
      get: ({ items }, key: number) => items.get(key),
      find: ({ items }, field: string, value: string | number) =>
        Array.from(items.by(field).all(value), ([key]) => key),
    },
    ...more,
  });
}

const toCents = {
  up: ({ euros, ...rest }: Row) => ({ ...rest, cents: 100 * Number(euros) }),
  down: ({ cents, ...rest }: Row) => ({ ...rest, euros: Math.round(Number(cents) / 100) }),
  keeps: ['name'],
};
const plain = shopOf();

async function migrated(c: SimulatedCluster, client: Migratable): Promise<void> {
  while ((await client.migrate()) !== 'done') await c.run(100);
}

describe('a deployment of an engine with tables', function () {
  this.timeout(60_000);

  it('loses no new field, to an old schema or to old code that changes the row', async () => {
    const old = shopOf({}, { schemas: { put: [true, schemaOf(({ euros }: Row) => ({ euros }))] } });
    const { c, install } = await deployed(old);
    await install(plain, [1]);
    const row = { euros: 1, colour: 'red' };
    await assert.rejects(c.use(plain, 2).put(1, row), {
      code: 'COTERIE_E_CALL_INVALID',
      message: /\/colour is unknown/,
    });
    await c.use(plain, 1).put(1, row);
    await install(old, [1]);
    await c.use(old, 1).raise(1, 'euros');
    assert.deepEqual(await c.use(old, 3).get(1), { euros: 2, colour: 'red' });
  });

  it('keeps the timer of a new command until a node has that command', async () => {
    const next = shopOf(
      {},
      { internal: { mark: ({ items }: { items: Map<number, Row> }) => items.set(7, {}) } },
    );
    const { c, install } = await deployed(plain);
    await install(next, [3]);
    await c.use(next, 3).later('mark');
    await install(plain, [3]);
    await c.run(10_000);
    assert.equal(await c.use(plain).get(7), undefined);
    await install(next, [3]);
    assert.deepEqual(await c.use(plain).get(7), {});
  });

  it('builds a new index, which old code maintains, and drops it after a rollback', async () => {
    const indexed = shopOf({ unique: ['name'] });
    const { c, code, install } = await deployed(plain);
    await c.use(plain).fill(3000);
    code.set(3, indexed);
    c.restart(3);
    assert.deepEqual(await c.use(indexed, 3).find('name', 'item 2999'), [2999]);
    await c.use(plain).put(5, { name: 'five' });
    assert.deepEqual(
      [await c.use(indexed, 3).find('name', 'five'), await c.use(indexed, 3).find('name', 'item 5')],
      [[5], []],
    );
    await assert.rejects(c.use(plain).put(6, { name: 'five' }), { table: 'items', unique: ['name'] });
    await install(plain, [3]);
    await c.use(plain).put(6, { name: 'five' });

    await install(indexed, [3]);
    assert.deepEqual(await c.use(indexed, 3).find('name', 'five'), [5, 6]);
    await c.use(indexed, 3).put(6, { name: 'six' });
    assert.deepEqual(await c.use(indexed, 3).find('name', 'five'), [5]);
  });

  it('answers other queries of a client while many wait for a new index', async () => {
    const indexed = shopOf({ indexes: ['name'] });
    const { c, code } = await deployed(plain);
    await c.use(plain).fill(9000);
    code.set(3, indexed);
    c.restart(3);
    const client = c.use(indexed, 3).withOptions({ timeout: 60_000 });
    const found: unknown[] = [];
    const finds = Array.from({ length: 40 }, async () => found.push(await client.find('name', 'item 7')));
    await client.get(7);
    assert.equal(found.length, 0);
    await Promise.all(finds);
    assert.deepEqual(
      found,
      finds.map(() => [7]),
    );
  });

  it('changes the shape only when asked and all nodes have the code, and resumes after a power loss', async () => {
    const next = shopOf({ migrations: [toCents], indexes: ['name', 'cents'] });
    const { c, install } = await deployed(plain);
    const client = c.use(next, 1);
    await client.fill(9000);
    await install(next, [1, 2]);
    assert.deepEqual(
      [await client.get(2), await client.find('name', 'item 2')],
      [{ name: 'item 2', cents: 200 }, [2]],
    );
    await client.put(2, { cents: 500 });
    assert.deepEqual(await c.use(plain, 3).get(2), { euros: 5 });
    await assert.rejects(client.raise(2, 'cents'), /does not fit the earlier shape/);
    assert.deepEqual(await client.find('cents', 500), [2, 5]);
    await assert.rejects(client.migrate(), /these do not: 3/);
    await install(next, [3]);
    c.crash(3);
    await c.settled();
    await assert.rejects(client.migrate(), /these do not: 3/);
    c.start(3);
    await c.settled();

    assert.equal(await client.migrate(), 'running');
    assert.ok('euros' in c.node(1).engine(next.engine).state.items.get(8999)!);
    for (const id of c.ids) c.restart(id);
    await client.raise(8999, 'cents');
    await migrated(c, client);
    assert.deepEqual(
      [await client.find('cents', 500), await client.find('cents', 899_901)],
      [[2, 5], [8999]],
    );
    assert.equal([...(await agreed(c, next)).items.values()].filter((row) => 'cents' in row).length, 9000);

    await install(plain, [3]);
    assert.deepEqual(logged(c, /has had migration 1, which the code of this node lacks/), [3]);
    await client.raise(1, 'cents');
  });

  it('names the row at which a migration throws, and continues with corrected code', async () => {
    const up = (row: Row) => (assert.notEqual(row['euros'], 8950, 'too dear'), toCents.up(row));
    const { c, code, install } = await deployed(plain);
    const client = c.use(plain);
    await client.fill(9000);
    await install(shopOf({ migrations: [{ ...toCents, up }] }));
    await assert.rejects(client.migrate(), /has not begun: items: row 8950: too dear/);
    await install(shopOf({ migrations: [toCents] }));
    // Past the point of no return, only other code can still fail.
    assert.equal(await client.migrate(), 'running');
    for (const id of c.ids) code.set(id, shopOf({ migrations: [{ ...toCents, up }] }));
    for (const id of c.ids) c.restart(id);
    await assert.rejects(migrated(c, client), /the migration of items is stuck: row 8950: too dear/);
    await client.raise(8999, 'cents');
    await install(shopOf({ migrations: [toCents] }));
    await c.run(6000);
    assert.deepEqual(
      [await client.migrate(), await client.get(8950)],
      ['done', { name: 'item 8950', cents: 895_000 }],
    );
  });

  it('fails the conformance suite if the earlier code cannot use what the new one writes', async () => {
    const rollout = (definition: typeof plain) =>
      engineConformance({
        definition,
        change: (client) => client.put(0, { cents: 100 }),
        earlier: {
          definition: plain,
          change: (client, n) => (n === 1 ? client.fill(1) : client.raise(0, 'euros')),
        },
      })
        .find(({ title }) => title.includes('rolls back'))!
        .run();
    await assert.rejects(
      rollout(shopOf()),
      /in the rollout, a change fails on node 2 with the earlier code: .* no euros/,
    );
    await rollout(shopOf({ migrations: [toCents] }));
  });
});
