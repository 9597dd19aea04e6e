import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { defineEngine, table, type TableType } from '@coterie/sdk/define';
import { deployed } from '../defined-engines.js';
import { migrated, problems } from '../desk.js';

type Row = Record<string, unknown>;
const ROWS = 500;

function deskOf(users: TableType<Row, number>) {
  return defineEngine({
    name: 'desk',
    tables: { users },
    commands: {
      put: ({ users }, key: number, row: Row) => users.set(key, row),
      remove: ({ users }, key: number) => users.delete(key),
      fill: ({ users }) =>
        Array.from({ length: ROWS }, (_, key) => void users.set(key, userOf(`user ${key}`))),
    },
    queries: {
      find: ({ users }, field: string, value: string) =>
        Array.from(users.by(field).all(value), ([key]) => key),
    },
  });
}
const userOf = (email: unknown): Row => ({ email, profile: { email } });
const users = table<Row, number>;
const plain = deskOf(users());

for (const field of ['email', 'profile.email'])
  describe(`the build of a unique index on ${field}`, function () {
    this.timeout(120_000);
    const unique = deskOf(users({ unique: [field] }));

    it('passes old duplicates, reports them until they are gone, and refuses new ones', async () => {
      const { c, install } = await deployed(plain);
      await c.use(plain).fill();
      for (const key of [1, 2]) await c.use(plain).put(key, userOf('user 0'));
      await c.use(plain).put(4, userOf('user 3'));
      await install(unique);
      const client = c.use(unique);
      assert.deepEqual(await client.find(field, 'user 0'), [0, 1, 2]);
      for (const email of ['user 0', `user ${ROWS - 1}`])
        await assert.rejects(client.put(ROWS, userOf(email)), { unique: [field] });
      assert.match(await problems(c), /older duplicates \(2\), such as the rows 0 and 1; 3 and 4\./);
      await client.put(1, { ...userOf('user 0'), name: 'a change of another field' });
      await client.remove(0);
      await client.put(4, userOf('user 4'));
      assert.match(await problems(c), /older duplicates \(1\), such as the rows 1 and 2\./);
      await client.remove(1);
      assert.equal(await problems(c), '');
    });

    it('refuses new duplicates while it is stuck at a row that cannot be indexed, and lets a command repair it', async () => {
      const { c, install } = await deployed(plain);
      await c.use(plain).fill();
      await c.use(plain).put(1, userOf(['one', 'two']));
      await install(unique);
      const client = c.use(unique);
      await assert.rejects(client.put(ROWS, userOf(`user ${ROWS - 1}`)), { unique: [field] });
      await assert.rejects(client.find(field, 'user 0'), /incomplete: row 1: the indexed field/);
      await client.put(1, userOf('one'));
      await c.run(6000);
      assert.deepEqual([await client.find(field, 'one'), await problems(c)], [[1], '']);
    });
  });

describe('a change of a table', function () {
  this.timeout(120_000);

  it('does not build an index that would hide a row because of a null', async () => {
    const { c, install } = await deployed(plain);
    await c.use(plain).fill();
    await install(deskOf(users({ indexes: [['email', 'name']] })));
    assert.match(await problems(c), /is stuck: row 0: name is null or missing/);
  });

  it('does not begin a migration whose rows would not fit the schema', async () => {
    const schema = { type: 'object', required: ['currency'] };
    const adding = (field: string) =>
      deskOf(
        users(schema, {
          migrations: [{ up: (row: Row) => ({ ...row, [field]: 'EUR' }), down: (row) => row }],
        }),
      );
    const { c, install } = await deployed(plain, { nodes: 1 });
    await c.use(plain).fill();
    await install(adding('curency'));
    await assert.rejects(
      c.use(plain).migrate(),
      /has not begun: users: row 0: must have required property 'currency'/,
    );
    await install(adding('currency'));
    await migrated(c, c.use(plain));
  });

  it('does not begin a migration that is random for only one row', async () => {
    const up = (row: Row): Row => ({ ...row, email: row['email'] ?? randomUUID() });
    const next = deskOf(users({ migrations: [{ up, down: (row) => row }] }));
    const { c, install } = await deployed(plain);
    await c.use(plain).fill();
    await c.use(plain).put(300, {});
    await install(next);
    await assert.rejects(
      c.use(next).migrate(),
      /has not begun: users: row 300: migration 1 of users returns different/,
    );
    await c.use(next).remove(300);
    await migrated(c, c.use(next));
  });
});
