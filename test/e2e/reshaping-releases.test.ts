import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as today from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import { cluster } from '@coterie/testkit';

type User = Record<string, unknown>;

const toEmail = { up: ({ mail }: User) => ({ email: mail }), down: ({ email }: User) => ({ mail: email }) };

function deskOf({ defineEngine, table }: typeof today, field: 'mail' | 'email', durable = true) {
  return defineEngine({
    name: 'desk',
    durable,
    tables: {
      users: table<User, number>({ unique: [field], migrations: field === 'mail' ? [] : [toEmail] }),
    },
    commands: {
      put: ({ users }, key: number, address: string) => void users.set(key, { [field]: address }),
      fill({ users }, from: number) {
        for (let key = from; key < from + 1000; key++) users.set(key, { [field]: `${key}` });
      },
      clear: ({ users }) => users.clear(),
    },
    queries: {
      size: ({ users }) => users.size,
      find: ({ users }, address: string) => Array.from(users.by(field).all(address), ([key]) => key),
    },
  });
}

async function deployed(first: ReturnType<typeof deskOf>) {
  const code = new Map<number, typeof first>();
  const c = cluster({ nodes: 3, plugins: (id) => [code.get(id) ?? first] });
  const install = async (definition: typeof first, ...ids: number[]): Promise<void> => {
    for (const id of ids) c.crash(id);
    for (const id of ids) code.set(id, definition);
    c.start(...ids);
    await c.settled();
    await c.run(500);
  };
  c.start();
  await c.settled();
  return { c, install };
}

describe('engines with the SDK of release 64c61d9d in the same simulated ring', function () {
  this.timeout(600_000);
  const next = deskOf(today, 'email');
  let released: typeof today;
  before(async () => {
    const module = join(await releasedProject('64c61d9d'), 'packages/sdk/dist/define/index.js');
    released = (await import(pathToFileURL(module).href)) as typeof today;
  });

  it('never make a lookup by a migrated field miss their writes', async () => {
    const old = deskOf(released, 'mail');
    const { c, install } = await deployed(old);
    await c.use(old).put(1, 'ada');
    await install(next, 1);
    await assert.rejects(c.use(next, 1).find('ada'), /earlier release/);
    await assert.rejects(c.use(next, 1).put(2, 'ada'), /must be unique/);
    for (const id of [2, 3]) await install(next, id);
    assert.deepEqual(await c.use(next).find('ada'), [1]);
    // No node of this release sees these writes.
    await install(old, 1, 2, 3);
    await c.use(old).put(1, 'bob');
    await install(next, 1, 2, 3);
    assert.deepEqual([await c.use(next).find('ada'), await c.use(next).find('bob')], [[], [1]]);
    while ((await c.use(next).migrate()) !== 'done') await c.run(100);
    await install(deskOf(released, 'email'), 2);
    assert.deepEqual(await c.use(next, 2).find('bob'), [1]);
    await assert.rejects(c.use(next, 2).put(2, 'bob'), /must be unique/);
  });

  it('leave a duplicate that "migrate" then finds', async () => {
    const { c, install } = await deployed(deskOf(released, 'mail'));
    await c.use(next).put(1, 'ada');
    for (const id of c.ids) await install(deskOf(released, 'email'), id);
    await c.use(next).put(2, 'ada');
    await install(next, 1);
    await assert.rejects(c.use(next, 1).migrate(), /earlier release/);
    for (const id of [2, 3]) await install(next, id);
    await assert.rejects(c.use(next).migrate(), /has not begun: .*the rows 1 and 2/);
  });

  it('never serve the rows of a table that was cleared', async () => {
    const [old, same] = [deskOf(released, 'mail'), deskOf(today, 'mail')];
    const { c, install } = await deployed(same);
    await install(old, 3);
    for (const from of [0, 1000]) await c.use(same).fill(from);
    await c.use(same).clear();
    assert.equal(await c.use(old, 3).size(), 0);
    await install(same, 3);
    for (let from = 0; from < 8000; from += 1000) await c.use(same).fill(from);
    await c.use(same).clear();
    await install(old, 1, 2, 3);
    await assert.rejects(c.use(old, 1, { timeout: 2000 }).size(), /suspended/);
    await install(same, 1, 2, 3);
    assert.equal(await c.use(same).size(), 0);
  });

  it('let the first durable node answer', async () => {
    const { c, install } = await deployed(deskOf(released, 'mail', false));
    await c.use(next).put(1, 'ada');
    await install(deskOf(today, 'mail'), 1);
    await c.use(next, 1).put(2, 'bob');
    assert.equal(await c.use(next, 3).size(), 2);
  });
});
