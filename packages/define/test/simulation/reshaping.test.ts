import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { rotate } from '@coterie/test-support';
import { Prng } from '@coterie/testkit';
import { agreed, deployed, logged } from '../defined-engines.js';
import { addressOf, deskOf, migrated, problems, toEmail, watching, type User } from '../desk.js';

const first = deskOf('mail');
const second = deskOf('email', { migrations: [toEmail] });
const lowered = deskOf('email', {
  migrations: [{ ...toEmail, up: ({ mail }: User) => ({ email: (mail as string).toLowerCase() }) }],
});

describe('a migration that renames a unique field', function () {
  this.timeout(120_000);

  it('refuses a duplicate before "migrate"', async () => {
    const { c, install } = await deployed(first);
    await c.use(first).put(1, 'ada');
    await install(second);
    await assert.rejects(c.use(second).put(2, 'ada'), { unique: ['email'] });
  });

  for (const seed of rotate(0, [1, 3]))
    it(`keeps lookups and the constraint in the rollout, the rollback and the migration, seed ${seed}`, async () => {
      const { c, install } = await deployed(first, { seed });
      const random = new Prng(seed);
      const model = new Map<number, string>();
      await c.use(first).fill(100, 1500);
      const watched = watching(c, c.use(first, 3).find.watch('a0'));
      const traffic = async (calls = 40): Promise<void> => {
        const clients = c.ids.map((id) => c.use(first, id));
        for (let call = 0; call < calls; call++) {
          const [client, key, address] = [random.pick(clients), random.below(12), `a${random.below(12)}`];
          const holders = (): number[] =>
            [...model].flatMap(([each, held]) => (held === address ? each : []));
          if (random.chance(0.2)) assert.equal(await client.remove(key), model.delete(key));
          else if (holders().some((other) => other !== key))
            await assert.rejects(client.put(key, address), /must be unique/);
          else await client.put(key, model.set(key, address).get(key));
          assert.deepEqual(await random.pick(clients).find(address), holders());
          assert.deepEqual(await client.find(addressOf(100 + call)), [100 + call]);
        }
        await Promise.all(clients.map((client) => client.close()));
      };
      for (const code of [second, first, second])
        for (const id of c.ids) {
          await install(code, [id]);
          await traffic();
        }
      const client = c.use(second);
      const { next } = await client.page(null);
      assert.equal(await client.migrate(), 'running');
      await traffic();
      await migrated(c, client);
      await traffic();
      assert.equal((await client.page(next)).items.length, 2);
      const { users } = await agreed(c, second);
      assert.ok([...users.values()].every((row) => Object.keys(row).join() === 'email'));
      assert.equal(await problems(c), '');

      for (const [key, address] of model) if (address === 'a0') await client.remove(key);
      await client.put(99, 'a0');
      await watched([99]);
    });

  it('leaves no key behind', async () => {
    const { c, install } = await deployed(first);
    const bytes = async (): Promise<unknown> => (
      await c.run(2000),
      c.node(1).executive.database.get('stats.desk.data.bytes')!.value
    );
    await c.use(first).fill(0, 300);
    await install(second);
    await migrated(c, c.use(second));
    await c.use(second).reset();
    assert.equal(Number(await bytes()), 0);
  });

  it('names the rows that would fail before the point of no return, and can still be rolled back', async () => {
    const { c, install } = await deployed(first);
    const client = c.use(first);
    await client.fill(10, 2000);
    await Promise.all([client.put(1, 'Ada'), client.put(2, 'ada'), client.put(5000, 7)]);
    await install(lowered);
    assert.match(await problems(c), /the index of users on email is stuck: row 5000: /);
    await assert.rejects(
      client.migrate(),
      /has not begun: users: the rows 1 and 2 of users have the same email.*; users: row 5000: /,
    );
    await install(first);
    assert.deepEqual(await client.find('Ada'), [1]);
    await install(lowered);
    await Promise.all([client.put(2, 'bob'), client.remove(5000)]);
    await migrated(c, client);
    assert.deepEqual([await client.find('ada'), await problems(c)], [[1], '']);
  });

  it('does not use the entries that a faulty migration has derived', async () => {
    const { c, install } = await deployed(first);
    await c.use(first).put(1, 'Ada');
    await install(second);
    await install(lowered, [1]);
    assert.deepEqual([await c.use(first, 1).find('ada'), await c.use(first, 2).find('Ada')], [[1], [1]]);
  });

  it('takes values that collide only with those of the earlier shape', async () => {
    const shifted = {
      up: ({ mail }: User) => ({ mail: Number(mail) + 1 }),
      down: ({ mail }: User) => ({ mail: Number(mail) - 1 }),
    };
    const { c, install } = await deployed(first);
    const client = c.use(first);
    await Promise.all(Array.from({ length: 300 }, (_, key) => client.put(key, key)));
    await install(deskOf('mail', { migrations: [shifted] }));
    assert.deepEqual(await client.find(1 as never), [0]);
    await migrated(c, client);
    assert.deepEqual(await client.find(300 as never), [299]);
  });

  it('does not begin if the rows would outgrow the engine', async () => {
    const padded = {
      up: (row: User) => ({ ...row, note: 'x'.repeat(1000) }),
      down: ({ mail }: User) => ({ mail }),
      keeps: ['mail'],
    };
    const { c, install } = await deployed(first);
    await c.use(first).fill(0, 200);
    await install(deskOf('mail', { migrations: [padded] }, { maxBytes: 100_000 }));
    await assert.rejects(c.use(first).migrate(), /has not begun: the rows would grow by 202\d{3} bytes/);
  });
});

describe('a large table', function () {
  this.timeout(120_000);

  async function filled(): ReturnType<typeof deployed> {
    const deployment = await deployed(first);
    const client = deployment.c.use(first);
    for (let from = 0; from < 12_000; from += 1000) await client.fill(from, 1000);
    return deployment;
  }

  it('is cleared and filled again in one transaction, also across a power loss', async () => {
    const { c } = await filled();
    const client = c.use(first);
    const watched = watching(c, c.use(first, 2).find.watch('bob'));
    await watched([]);
    await assert.rejects(client.reset('ada', 'ada'), /must be unique/);
    assert.equal(await client.size(), 12_000);
    assert.deepEqual(await client.reset('ada', 'bob'), [2, [0, 1], 2]);
    for (const id of c.ids) c.restart(id);
    await client.put(11_999, addressOf(7));
    assert.deepEqual(
      [await client.size(), await client.find(addressOf(8)), await client.find('ada')],
      [3, [], [0]],
    );
    await watched([1]);
    assert.deepEqual([...(await agreed(c, first)).users.keys()], [0, 1, 11_999]);
  });

  it('is named in the status once no code declares it, and dropped', async () => {
    const { c, install } = await filled();
    const without = defineEngine({ name: 'desk', durable: true, tables: { others: table() }, commands: {} });
    const drop = (): Promise<unknown> => c.use(without).call('$repair', { kind: 'drop', table: 'users' });
    await install(without, [1, 2]);
    assert.equal(await problems(c), '');
    await assert.rejects(drop(), /these do or are absent: 3/);
    await install(without, [3]);
    assert.match(await problems(c), /rows in tables that no member declares: users \(12000\)/);
    while ((await drop()) !== true);
    assert.deepEqual([await problems(c), Object.keys(await agreed(c, without))], ['', ['others']]);
    assert.equal(Number(c.node(1).executive.database.get('stats.desk.data.bytes')!.value), 0);
    assert.equal(Number(c.node(1).executive.database.get('stats.desk.table.users.rows')!.value), 0);
    await install(first);
    assert.equal(await c.use(first).size(), 0);
  });
});

describe('a repair', function () {
  this.timeout(120_000);
  const remove = { kind: 'delete', table: 'users', key: 1 };

  it('is refused to a user who is no administrator, and logged once for one who is', async () => {
    const { c } = await deployed(first);
    await c.use(first).put(1, 'ada');
    const engine = c.node(2).engine(first.engine) as unknown as { onConnect(client: object): void };
    engine.onConnect = (client) => void Object.defineProperty(client, 'uid', { value: 61_002 });
    const user = c.use(first, 2);
    await user.put(2, 'bob');
    for (const repair of [remove, { kind: 'run', command: 'mark', args: [] }])
      await assert.rejects(user.call('$repair', repair), {
        code: 'COTERIE_E_CALL_INVALID',
        message: /only root/,
      });
    assert.deepEqual(
      await Promise.all([1, 3].map((id) => c.use(first, id).call('$repair', remove))).then((all) =>
        all.filter(Boolean),
      ),
      [true],
    );
    assert.equal(logged(c, /an administrator has deleted the row 1 of users/).length, 1);
  });
});
