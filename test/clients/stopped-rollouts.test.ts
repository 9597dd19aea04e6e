/* The checks of a changed schema, from a restart of a simulated node to the command that lets its rollout go on. */
import assert from 'node:assert/strict';
import { defineEngine, table, type TableType } from '@coterie/sdk/define';
import { cluster } from '@coterie/testkit';
import { z } from 'zod';
import { runCommand } from './commands.js';
import { runDuring, serve } from './simulated-node.js';

type Tables = Readonly<Record<string, TableType<unknown, unknown>>>;

const JOBS = 10;
const User = z.object({ name: z.string(), tags: z.array(z.string()), credit: z.number().default(0) });
const shopOf = (tables: Tables) =>
  defineEngine({
    name: 'shop',
    tables: tables as { users: TableType<object, string> },
    actions: { send: () => Promise.resolve() },
    commands: {
      queue: ({ after }) => void Array.from({ length: JOBS }, () => after(0, 'send')),
      fill: ({ users }) => void ['Ada', 'Bo'].map((name) => users.set(name, { name, tags: [], credit: 250 })),
    },
  });
const first = shopOf({ users: table(User) });

/** Returns a cluster that has stored rows, and whose node 1 has then restarted with these tables. */
async function restartedWith(tables: Tables) {
  let code = first;
  const c = cluster({
    nodes: 2,

    plugins: (id) => [id === 1 ? code : first],
  });
  c.start();
  await c.use(first).fill();
  code = shopOf(tables);
  c.restart(1);
  assert.ok(await c.runUntil(() => c.stable));
  const isReady = (): boolean => c.node(1).executive.database.get('runtime.state.ready')?.value === 1;
  return { c, becomesReady: () => c.runUntil(isReady, 1000) };
}

describe('A node with a changed schema', () => {
  it('becomes ready if the stored rows fit, and it only adds a field', async () => {
    const { becomesReady } = await restartedWith({
      users: table(User.extend({ team: z.string().default('lab') })),
    });
    assert.ok(await becomesReady());
  });

  it('leaves the jobs to the node with the earlier code only while it waits', async () => {
    for (const [name, runsJobs] of [
      [z.string().min(3), false],
      [z.string().min(2), true],
    ] as const) {
      const { c } = await restartedWith({ users: table(User.extend({ name })) });
      await c.use(first, 1).queue();
      assert.ok(await c.runUntil(() => c.actions.runs.length === JOBS));
      assert.equal(
        c.actions.runs.some(({ node }) => node === 1),
        runsJobs,
      );
    }
  });

  for (const [what, tables] of Object.entries<Tables>({
    'a row does not fit': { users: table(User.extend({ name: z.string().min(3) })) },
    'a field may have been renamed': {
      users: table(User.omit({ credit: true }).extend({ credits: z.number().default(0) })),
    },
    'the other node requires a removed field': { users: table(User.omit({ name: true })) },
    'a table may have been renamed': { people: table(User) },
    'an index cannot be built': { users: table().index('tags') },
  }))
    it(`is not ready until "coterie accept-rows" if ${what}`, async () => {
      const { c, becomesReady } = await restartedWith(tables);
      assert.equal(await becomesReady(), false);
      await using server = await serve(c);
      const words = ['shop', Object.keys(tables)[0]!, '--run-dir', server.runDir];
      await runDuring(c, () => runCommand('cli/dist/commands/accept-rows', words, []));
      assert.ok(await becomesReady());
    });
});
