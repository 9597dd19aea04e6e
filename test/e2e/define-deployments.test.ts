import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { RollingMembers, NODES } from './rolling-members.js';

const hotel = (longest: number, fields = 'guest: null, nights: null'): string => `
  tables: { rows: table() },
  queries: { get: ({ rows }, key) => rows.get(key), size: ({ rows }) => rows.size },
  schemas: { book: [true, object({ ${fields} })], order: [object({ id: () => crypto.randomUUID() })] },
  commands: {
    book: ({ rows }, room, booking) => !(booking.nights > ${longest}) && !rows.has(room) && Boolean(rows.set(room, booking)),
    extend: ({ rows }, room) => ++rows.get(room).nights,
    set: ({ rows }, key, row) => void rows.set(key, row),
    order: ({ rows }, order) => (rows.set(order.id, order), order.id),
    transfer({ rows }, from, to) {
      rows.get(from).balance -= 30;
      rows.get(to).balance += 30;
    },
    loop({ rows }, key) { for (rows.get(key).balance = 0; ; ); },
    url: ({ rows }) => void rows.set('url', new URL('http://localhost')),
    proto: ({ rows }, key) => void rows.set('proto', { [key]: {} }),
    list: ({ rows }) => void rows.set('list', Array.from({ length: 3000 }).reduce((next) => ({ next }), {})),
    fill({ rows }, from, to) {
      for (let id = from; id < to; id++) rows.set('order ' + id, { id, customer: 'c' + id, items: [{ sku: 's' + id, count: 1 }] });
    },
    text: (_, length) => 'x'.repeat(length),
  }`;

const ann = { guest: 'ann', nights: 10 };
const bob = { guest: 'bob', nights: 2 };

describe('deployments of defined engines in real processes', function () {
  this.timeout(300_000);
  let app: RollingMembers;
  beforeEach(() => void (app = new RollingMembers()));
  afterEach(() => app.remove());

  /** Places an order on each node. Returns the check that all nodes have them with the same random ids. */
  async function order(): Promise<() => Promise<void>> {
    const ids = await Promise.all(NODES.map((node) => app.call(node, 'order', {})));
    return async () => {
      for (const id of ids)
        for (const node of NODES) assert.deepEqual(await app.call(node, 'get', id), { id });
    };
  }

  it('lose nothing through failed calls, a changed rule and a new field, in a rollout, a rollback and kill -9', async () => {
    await app.start(hotel(7));
    await app.call(1, 'set', '__proto__', { balance: 100 });
    for (const name of ['transfer', 'loop', 'url', 'proto', 'list'])
      await assert.rejects(app.call(1, name, '__proto__', 'unknown'), {
        code: name === 'loop' ? 'COTERIE_E_CALL_TIME_LIMIT' : 'COTERIE_E_CALL_FAILED',
        mayHaveTakenEffect: false,
      });
    const hasOrders = await order();

    const withPets = { ...ann, pets: 2 };
    assert.deepEqual(
      [await app.call(1, 'book', 'a', ann), await app.call(2, 'book', 'a', bob)],
      [false, true],
    );
    await app.rollOut(hotel(14, 'guest: null, nights: null, pets: null'), [1]);
    await assert.rejects(app.call(2, 'book', 'b', withPets), {
      message: /pets is unknown/,
      mayHaveTakenEffect: false,
    });
    assert.deepEqual(
      [await app.call(1, 'book', 'b', withPets), await app.call(2, 'book', 'b', bob)],
      [true, false],
    );
    await app.rollOut(hotel(7), [1]);
    await app.call(1, 'extend', 'b');

    await app.start(hotel(14));
    await hasOrders();
    for (const node of NODES) {
      const rows = await Promise.all(['__proto__', 'a', 'b'].map((key) => app.call(node, 'get', key)));
      assert.deepEqual(rows, [{ balance: 100 }, bob, { ...withPets, nights: 11 }]);
      assert.equal(await app.call(node, 'size'), rows.length + NODES.length);
    }
  });

  it('deliver 500 concurrent answers of 200 kB, and let a member with 100,000 orders come back under calls', async () => {
    await app.start(hotel(7));
    const client = await app.client(1);
    const lengths = await Promise.all(
      Array.from({ length: 500 }, async () => ((await client.call('text', 200_000)) as string).length),
    );
    assert.deepEqual(new Set(lengths), new Set([200_000]));

    for (let from = 0; from < 100_000; from += 500) await client.call('fill', from, from + 500);
    let back = false;
    const restart = app.rollOut(hotel(7), [3]).finally(() => (back = true));
    let orders = 100_000;
    for (; !back; orders++) await Promise.all([client.call('order', {}), sleep(20)]);
    await restart;
    assert.equal(await (await app.client(3)).withOptions({ linearizable: true }).call('size'), orders);
  });
});
