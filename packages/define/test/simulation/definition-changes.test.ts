import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Logger } from '@coterie/sdk';
import { defineEngine, event, table, type EngineDefinition, type EngineTable } from '@coterie/sdk/define';
import { engineConformance, type SimulatedCluster } from '@coterie/testkit';
import { agreed, deployed, logged } from '../defined-engines.js';
import { deskOf, migrated, problems, toEmail, type User } from '../desk.js';

type Context = { users: EngineTable<User, number>; now: number } & Record<string, never>;

const DAY_MS = 86_400_000;
const first = deskOf('mail');
const withMore = (more: object): typeof first => deskOf('mail', {}, more);
const mark = ({ users }: Context): void => void users.set(1000 + users.size, {});
const renamedTo = (options: object) =>
  defineEngine({
    name: 'desk',
    durable: true,
    tables: { people: table<User, number>({ unique: ['mail'], ...options }) },
    commands: { put: ({ people }, key: number, mail: string) => void people.set(key, { mail }) },
    queries: { size: ({ people }) => people.size },
  });

async function withRow(definition: EngineDefinition = first, options = {}): ReturnType<typeof deployed> {
  const deployment = await deployed(definition, options);
  await deployment.c.use(definition).call('put', 1, 'ada');
  return deployment;
}

/** Stops all nodes, and starts them later with the code that they then have. */
async function stopFor(c: SimulatedCluster, milliseconds: number): Promise<void> {
  await c.run(1000);
  for (const { id } of c.nodes) c.crash(id);
  await c.run(milliseconds);
  c.start();
  await c.settled();
  await c.run(2000);
}

/** By the first cell of each line of the reference's table. */
const LINES: Readonly<Record<string, () => Promise<void>>> = {
  async '`name`, `service`'() {
    for (const more of [{ name: 'other' }, { service: 4321 }]) {
      const { c, code, install } = await withRow();
      code.set(3, withMore(more));
      c.restart(3);
      await c.run(5000);
      assert.deepEqual(logged(c, 'name' in more ? /desk is missing/ : /accepts no writes/), [3]);
      await c.use(first, 1).put(2, 'bob');
      await install(first, [3]);
      assert.equal(await c.use(first, 3).size(), 2);
    }
  },

  async 'Adding or removing a table'() {
    const { c, install } = await withRow();
    await install(renamedTo({}));
    assert.match(await problems(c), /no member declares: users \(1\)\.\n.*storedAs: 'users'/);
    await install(first);
    assert.deepEqual([await c.use(first).size(), await problems(c)], [1, '']);
  },

  async 'Renaming a table'() {
    const renamed = renamedTo({ storedAs: 'users' });
    const { c, install } = await withRow();
    await install(renamed, [1]);
    await c.use(renamed, 1).put(2, 'bob');
    await assert.rejects(c.use(renamed, 1).put(3, 'ada'), /of people have the same mail/);
    await install(renamed, [2, 3]);
    assert.deepEqual([(await agreed(c, renamed)).people.size, await problems(c)], [2, '']);
    await install(first);
    assert.deepEqual(await c.use(first).find('bob'), [2]);
  },

  async '`index`, `unique`'() {
    const loose = deskOf('mail', { unique: [], indexes: ['mail'] });
    const { c, install } = await withRow();
    await install(loose, [1, 2]);
    await assert.rejects(c.use(first, 1).put(2, 'ada'), /must be unique/);
    await install(loose, [3]);
    await c.use(first, 1).put(2, 'ada');
    await install(first, [1]);
    assert.match(await problems(c), /older duplicates \(1\), such as the rows 1 and 2/);
    assert.deepEqual(await c.use(first, 1).find('ada'), [1, 2]);
    await c.use(first, 1).remove(2);
    assert.deepEqual([await c.use(first, 1).find('ada'), await problems(c)], [[1], '']);
  },

  async '`migrations`'() {
    const second = deskOf('email', { migrations: [toEmail] });
    const { c, install } = await withRow();
    for (const code of [second, first, second]) await install(code);
    await migrated(c, c.use(second));
    await install(first, [3]);
    assert.deepEqual(logged(c, /has had migration 1, which the code of this node lacks/), [3]);
  },

  async '`commands`, `queries`, `schemas`'() {
    const next = withMore({ commands: { add: mark }, queries: {}, schemas: { add: [] } });
    const { c, install } = await withRow();
    await install(next, [1]);
    for (const [node, ...call] of [
      [1, 'put', 2, 'bob'],
      [1, 'size'],
      [1, 'add', 7],
      [2, 'add'],
    ] as const)
      await assert.rejects(c.use(first, node).call(...(call as [string])), {
        code: 'COTERIE_E_CALL_INVALID',
      });
    await c.use(first, 1).call('add');
    assert.equal(await c.use(first, 2).size(), 2);
  },

  async '`internal`, `actions`'() {
    const before = withMore({ internal: { mark }, actions: { send: () => undefined } });
    const { c, install } = await withRow(before);
    for (const name of ['mark', 'send']) await c.use(first).later(60_000, name);
    await install(withMore({ internal: { mark2: mark } }));
    await c.run(60_000);
    assert.match(await problems(c), /no member has code: mark, send/);
    await install(before, [2]);
    assert.deepEqual([await problems(c), await c.use(first).size(), c.actions.runs.length], ['', 2, 1]);
  },

  async '`cron`'() {
    const monthly = (hour: number) => withMore({ internal: { mark }, cron: { mark: `0 ${hour} 1 * *` } });
    const { c, install } = await withRow(monthly(3));
    const runs = async (): Promise<number> => (await c.use(first).size()) - 1;
    const stopUntil = (months: number, day: number, hour: number): Promise<void> => {
      const now = new Date(c.wall);
      return stopFor(
        c,
        Date.UTC(now.getUTCFullYear(), now.getUTCMonth() + months, day, hour) + 60_000 - c.wall,
      );
    };
    await stopUntil(1, 1, 3);
    const before = await runs();
    // The cluster is up at the new time while that is not in force.
    await stopUntil(0, 15, 0);
    for (const code of [monthly(4), monthly(3), monthly(5)]) await install(code);
    assert.equal(await runs(), before);
    await stopUntil(1, 1, 4);
    assert.equal(await runs(), before);
    await stopUntil(0, 1, 5);
    assert.equal(await runs(), before + 1);
    await install(first);
    await stopFor(c, 40 * DAY_MS);
    await install(monthly(5));
    assert.equal(await runs(), before + 1);
  },

  async '`actionOptions`, `maxAttempts`'() {
    const failing = (more: object) => withMore({ actions: { send: () => undefined }, ...more });
    const limited = failing({ maxAttempts: { send: 2 }, actionOptions: { send: { timeout: 100 } } });
    const { c, install } = await withRow(failing({}));
    await install(limited);
    c.actions.fake(limited, { send: () => new Promise(() => undefined) });
    await c.use(first).later(0, 'send');
    await c.run(10_000);
    await install(failing({}));
    await c.run(10_000);
    assert.equal(c.actions.runs.length, 2);
    assert.match(await problems(c), /has failed work, such as send/);
  },

  async '`events`'() {
    const ring = ({ emit }: { emit(name: string): void }): void => emit('rang');
    const next = withMore({ events: { rang: event() }, commands: { ring } });
    const { c, install } = await withRow();
    await install(next, [1]);
    const heard: number[] = [];
    for (const id of [1, 2]) c.use(next, id).on('rang' as never, () => heard.push(id));
    await c.run(100);
    await c.use(next, 1).call('ring');
    await c.run(100);
    assert.deepEqual(
      heard.sort((a, b) => a - b),
      [1, 2],
    );
    assert.throws(() => c.use(first, 2).on('rang' as never, () => undefined), /has no event rang/);
  },

  async '`expose`, `returns`'() {
    const { c, install } = await withRow();
    await install(withMore({ expose: { calls: ['size'] }, returns: { find: { type: 'string' } } }), [1]);
    const user = (node: number) => c.use(first, node).withOptions({ auth: { id: 'ada' } });
    assert.equal(await user(1).size(), 1);
    await assert.rejects(user(2).size(), { code: 'COTERIE_E_CALL_FORBIDDEN' });
    await assert.rejects(c.use(first, 1).find('ada'), /does not fit "returns"/);
    assert.deepEqual(await c.use(first, 2).find('ada'), [1]);
  },

  async '`gone`'() {
    const { c, install } = await withRow();
    const visit = async (): Promise<number> => {
      const client = c.use(first, 2);
      await client.put(1, 'ada');
      await client.close();
      await c.run(500);
      return c.use(first).size();
    };
    await install(withMore({ gone: mark }), [3]);
    assert.equal(await visit(), 2);
    await install(first, [3]);
    assert.equal(await visit(), 2);
  },

  async '`settings`'() {
    const queries = { settings: ({ settings }: Context) => settings };
    const { c, code, install } = await withRow(withMore({ settings: { a: 1, b: 1 }, queries }), {
      config: { desk: { a: 5 } },
    });
    await install(withMore({ settings: { a: 2, c: 2 }, queries }), [1]);
    const settings = (id: number): Promise<unknown> => c.use(code.get(1)!, id).call('settings');
    assert.deepEqual(
      [await settings(1), await settings(2)],
      [
        { a: 5, c: 2 },
        { a: 5, b: 1 },
      ],
    );
    code.set(1, withMore({ settings: { c: 2 }, queries }));
    assert.throws(() => c.restart(1), /desk.*\ba\b/s);
  },

  async '`secrets`'() {
    const more = { settings: { token: '' }, queries: { settings: ({ settings }: Context) => settings } };
    const [open, secret] = [withMore(more), withMore({ ...more, secrets: ['token'] })];
    const { c, install } = await withRow(open, { config: { desk: { token: 'sesame' } } });
    const settings = (id: number): Promise<unknown> => c.use(open, id).call('settings');
    await install(secret, [1]);
    assert.deepEqual(await settings(2), { token: '' });
    await install(open, [3]);
    assert.deepEqual(await settings(2), { token: 'sesame' });
    await install(secret, [2, 3]);
    for (const id of c.ids) assert.deepEqual(await settings(id), {});
  },

  async '`inject`, `maxBytes`, `handlerTimeout`, `queryTimeout`, `onFailure`'() {
    const gone = ({ log }: { log: Logger }): void => log.info('has a logger');
    const next = withMore({
      inject: { log: Logger },
      gone,
      maxBytes: 10,
      handlerTimeout: 1000,
      queryTimeout: {},
      onFailure: 'leave',
    });
    const { c, install } = await withRow();
    await install(next, [2]);
    const client = c.use(first, 2);
    await assert.rejects(client.put(2, 'bob'), { code: 'COTERIE_E_CALL_FULL' });
    await c.use(first, 3).put(2, 'bob');
    assert.equal(await client.remove(1), true);
    await client.close();
    await c.run(500);
    assert.deepEqual(logged(c, /has a logger/), [2]);
  },

  async 'Removing `durable: false`'() {
    const { c, install } = await withRow(withMore({ durable: false }));
    for (const id of c.ids) {
      await install(first, [id]);
      for (const node of c.ids) await c.use(first, node).put(10 * id + node, `${id} ${node}`);
      assert.equal(/desk keeps its data only in memory on node/.test(await problems(c)), id < 3);
    }
    await stopFor(c, 1000);
    assert.equal(await c.use(first).size(), 10);
  },

  async 'Adding `durable: false`'() {
    const { c, install } = await withRow();
    await install(withMore({ durable: false }), [3]);
    assert.deepEqual(logged(c, /desk is suspended: desk_3.store in the state folder would be ignored/), [3]);
    await c.use(first, 1).put(2, 'bob');
    await install(first, [3]);
    await stopFor(c, 1000);
    assert.equal(await c.use(first, 3).size(), 2);
  },

  async '`version`, `upgrade`, `state`'() {
    const { c, code, install } = await withRow();
    await install(withMore({ version: 2 }), [3]);
    assert.deepEqual(logged(c, /desk is suspended: nodes 1 2 use version 1/), [3]);
    code.set(3, defineEngine({ name: 'desk', durable: true, state: () => ({}), commands: {} }));
    assert.throws(() => c.restart(3), /desk is defined with a "state"/);
    code.clear();
    c.start(3);
    await c.settled();
    assert.equal(await c.use(first, 3).size(), 1);
  },
};

describe('a change of a definition', function () {
  this.timeout(60_000);

  it('has a line in the reference for each key, and a test for each line', () => {
    const page = readFileSync(new URL('../../../../docs/reference/sdk.md', import.meta.url), 'utf8');
    const section = page.slice(page.indexOf('## Deployments'), page.indexOf('## Migrations'));
    const lines = Array.from(section.matchAll(/^- \*\*(.+?)\.\*\*/gm), ([, label]) => label!);
    assert.deepEqual([...lines].sort(), Object.keys(LINES).sort());
    assert.throws(
      () => withMore({ unknown: 1 }),
      ({ message }: Error) => {
        const keys = message.split('known are ')[1]!.split(', ');
        assert.deepEqual(
          keys.filter(
            (key) => !new RegExp(key === 'tables' ? 'a table' : `\`${key}[\`:]`).test(lines.join()),
          ),
          [],
        );
        return keys.length > 15;
      },
    );
  });

  for (const [line, run] of Object.entries(LINES)) it(line, run);
});

describe('the conformance suite', function () {
  this.timeout(60_000);
  type Change = (client: { call(name: string, ...args: unknown[]): Promise<unknown> }, n: number) => unknown;
  const put: Change = (client, n) => client.call('put', n, `user ${n}`);
  const rollout = async (
    definition: EngineDefinition,
    earlier: EngineDefinition = first,
    change = put,
  ): Promise<void> =>
    engineConformance({ definition, change: put, earlier: { definition: earlier, change } })
      .find(({ title }) => title.includes('rolls back'))!
      .run();

  it('passes a renamed table, a renamed field, and an engine that becomes durable', async () => {
    await rollout(renamedTo({ storedAs: 'users' }));
    await rollout(deskOf('email', { migrations: [toEmail] }));
    await rollout(first, withMore({ durable: false }));
  });

  const later: Change = (client) => client.call('later', DAY_MS, 'mark');
  const unsafe: Readonly<Record<string, readonly [RegExp, ...Parameters<typeof rollout>]>> = {
    'a table that is renamed without storedAs': [/removes tables that have rows: users/, renamedTo({})],
    'a renamed command that has timers': [
      /no member has code: mark/,
      first,
      withMore({ internal: { mark } }),
      later,
    ],
    'a field that is renamed without a migration': [/have mail in place of email/, deskOf('email')],
    'another name': [/"name" has changed/, withMore({ name: 'other' })],
    'another service': [/"service" has changed/, withMore({ service: 4321 })],
    'an engine that is no longer durable': [/"durable" has become false/, withMore({ durable: false })],
    'a migration that was removed': [
      /has had migration 1/,
      deskOf('email'),
      deskOf('email', { migrations: [toEmail] }),
    ],
  };
  for (const [what, [message, ...releases]] of Object.entries(unsafe))
    it(`catches ${what}`, () => assert.rejects(rollout(...releases), message));
});
