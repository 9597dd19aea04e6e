import assert from 'node:assert/strict';
import { defineEngine } from '@coterie/sdk/define';
import { agreed, deployed, logged, restart, schemaOf, started } from './defined-engines.js';

const hotelOf = (longest: number) =>
  defineEngine({
    name: 'hotel',
    durable: true,
    state: () => ({ guest: '' }),
    commands: {
      book: ({ state }, guest: string, nights: number) =>
        nights <= longest && (state.guest ||= guest) === guest,
    },
  });

describe('a definition with a state', function () {
  this.timeout(60_000);

  it('does not acknowledge a command for which a peer has another result', async () => {
    const { c, install } = await deployed(hotelOf(7));
    await install(hotelOf(14), [1]);
    await assert.rejects(c.use(hotelOf(14), 1).book('ann', 10), /the members have different results/);
    assert.deepEqual(logged(c, /state has diverged/), c.ids);
  });

  it('does not replay a journal to other results', async () => {
    const { c, code } = await deployed(hotelOf(7));
    const client = c.use(hotelOf(7), 1, { timeout: 10_000 });
    assert.deepEqual([await client.book('ann', 10), await client.book('bob', 2)], [false, true]);
    await c.run(100);
    for (const id of c.ids) code.set(id, hotelOf(14));
    for (const id of c.ids) c.restart(id);
    await assert.rejects(client.book('ann', 1), { code: 'COTERIE_E_CALL_TIMEOUT' });
    code.clear();
    for (const { id } of c.nodes) c.crash(id);
    c.start();
    assert.equal(await client.book('bob', 1), true);
  });

  it('runs a schema once, for all members and replays', async () => {
    let runs = 0;
    const ids = defineEngine({
      name: 'ids',
      durable: true,
      state: () => [] as string[],
      schemas: { add: [schemaOf(() => (runs++, crypto.randomUUID()))] },
      commands: { add: ({ state }, id?: string) => (state.push(id!), id) },
    });
    const c = await started([ids]);
    const id = await c.use(ids).add();
    for (const node of c.ids) c.restart(node);
    assert.deepEqual([await agreed(c, ids), runs], [[id], 1]);
  });

  it('refuses a field that the schema of the version in force would drop', async () => {
    const rest = {
      name: 'notes',
      durable: false,
      state: () => ({}),
      commands: { add: (_: unknown, note: object) => note },
    };
    const v1 = defineEngine({ ...rest, schemas: { add: [schemaOf(() => ({}))] } });
    const v2 = defineEngine({ ...rest, upgrade: { from: v1, migrate: (state) => state } });
    const { c, install } = await deployed(v1);
    assert.deepEqual(await c.use(v1).add({ pets: 1 }), {});
    await install(v2, [1]);
    for (const node of [1, 2]) await assert.rejects(c.use(v2, node).add({ pets: 1 }), /\/pets is unknown/);
  });

  it('reports a state that cannot be stored at once, and lets a command repair it even after a power loss', async () => {
    const links = defineEngine({
      name: 'links',
      durable: true,
      state: () => [] as unknown[],
      commands: {
        add: ({ state }) => state.push(new URL('http://localhost/')),
        repair: ({ state }) => (state[0] = String(state[0])),
      },
    });
    const c = await started([links]);
    await c.use(links).add();
    await c.run(1500);
    assert.deepEqual(logged(c, /URL is not plain data. Remove that with a command/), c.ids);
    for (const id of c.ids) c.restart(id);
    await c.use(links).repair();
    await c.run(1500);
    assert.deepEqual(logged(c, /can be serialised again/), c.ids);
    await restart(c, 3);
    assert.deepEqual(await agreed(c, links), ['http://localhost/']);
  });

  it('takes a large snapshot once, however often its transfer begins anew', async () => {
    let snapshots = 0;
    const large = defineEngine({
      name: 'large',
      durable: false,
      state: () => ({
        text: 'x'.repeat(1_100_000),
        count: 0,
        get probe() {
          snapshots += Number(/Machine\.snapshot/.test(new Error().stack!));
          return 0;
        },
      }),
      commands: { add: ({ state }) => ++state.count },
    });
    const c = await started([large]);
    for (let round = 0; round < 5; round++) {
      await c.use(large).add();
      c.restart(3);
      await c.settled();
    }
    assert.equal((await agreed(c, large)).count, 5);
    // Either of the other two nodes may be the sender.
    assert.ok(snapshots === 1 || snapshots === 2, `${snapshots} snapshots`);
  });
});
