import assert from 'node:assert/strict';
import { TerminalError, defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { agreed, deployed, started } from './defined-engines.js';

type Bug = 'none' | 'typo' | 'terminal' | 'loop';

interface Options {
  readonly maxAttempts?: { readonly expire?: number; readonly send?: number };
  readonly cron?: { readonly sweep: string };
  readonly maxBytes?: number;
}

/** `world.bug` is what `expire` and `sweep` run into. */
function jobsOf(world: { bug: Bug; runs?: number }, options: Options = {}) {
  const work = (): void => {
    world.runs = (world.runs ?? 0) + 1;
    if (world.bug === 'typo') throw new TypeError('sessions.delte is not a function');
    if (world.bug === 'terminal') throw new TerminalError('no such customer');
    while (world.bug === 'loop');
  };
  return defineEngine({
    name: 'jobs',
    durable: true,
    handlerTimeout: 20,
    tables: { done: table<string, number>() },
    internal: {
      expire: ({ done }, key: number, size: number) => (work(), done.set(key, '.'.repeat(size))),
      sweep: ({ done }) => (work(), done.set(done.size, 'swept')),
    },
    actions: { send: () => undefined },
    commands: {
      later({ after }, count: number, ms: number, size: number = 0) {
        return Array.from({ length: count }, (_, key) => after(ms, 'expire', key, size));
      },
      mail: ({ after }) => after(0, 'send'),
      put: ({ done }, key: number, text: string) => void done.set(key, text),
      remove: ({ done }, key: number) => done.delete(key),
    },
    ...options,
  });
}

const withoutWork = defineEngine({
  name: 'jobs',
  durable: true,
  tables: { done: table<string, number>() },
  commands: {},
});

function problem(c: SimulatedCluster, kind: string, node = 1): string | undefined {
  return c.node(node).executive.database.get(`runtime.problem.jobs.${kind}`)?.value as string | undefined;
}

/** As `EngineInspector.retryAll` and `dropAll`. */
async function forAll(c: SimulatedCluster, command: string, name?: string): Promise<number> {
  const client = c.use(withoutWork);
  let total = 0;
  for (let from: number | undefined = 0; from !== undefined;) {
    const slice = (await client.call(command, { name, from })) as { count: number; next?: number };
    total += slice.count;
    from = slice.next;
  }
  return total;
}

describe('scheduled work that fails', function () {
  this.timeout(120_000);

  it('runs on another node if one has a typo', async () => {
    const good = jobsOf({ bug: 'none' });
    const canary = { bug: 'typo' as const, runs: 0 };
    const { c, install } = await deployed(good);
    await install(jobsOf(canary), [1]);
    await c.use(good).later(20, 100);
    await c.run(3000);
    assert.ok(canary.runs > 0);
    assert.equal(c.node(2).engine(good.engine).state.done.size, 20);
    assert.equal(problem(c, 'failing'), undefined);
  });

  it('is kept and shown while all nodes have the typo, and runs after the rollback', async () => {
    const world = { bug: 'typo' as Bug, runs: 0 };
    const jobs = jobsOf(world);
    const c = await started([jobs]);
    await c.use(jobs).later(500, 0);
    await c.run(60_000);
    // Seven attempts each, and the batches that a starved machine repeats.
    assert.ok(world.runs <= 500 * 10, `a backoff allows no ${world.runs} runs`);
    assert.match(problem(c, 'failing', 3)!, /such as expire: sessions\.delte is not a function/);
    assert.equal(await forAll(c, '$retry', 'sweep'), 0);
    assert.equal(await forAll(c, '$retry'), 500);
    world.bug = 'none';
    await forAll(c, '$retry', 'expire');
    assert.equal((await agreed(c, jobs)).done.size, 500);
    assert.equal(problem(c, 'failing'), undefined);
  });

  for (const [bug, options, runs] of [
    ['typo', { maxAttempts: { expire: 3 } }, 3],
    ['terminal', {}, 1],
  ] as const)
    it(`waits for an operator after ${runs} attempts with the bug "${bug}", also across a restart`, async () => {
      const world = { bug: bug as Bug, runs: 0 };
      const jobs = jobsOf(world, options);
      const c = await started([jobs]);
      const [timer] = await c.use(jobs).later(1, 0);
      await c.run(10_000);
      for (const id of c.ids) c.restart(id);
      await c.run(60_000);
      assert.equal(world.runs, runs);
      assert.notEqual(problem(c, 'failing'), undefined);
      world.bug = 'none';
      assert.equal(await c.use(jobs).call('$retry', timer), true);
      assert.equal((await agreed(c, jobs)).done.size, 1);
    });

  it('ends the attempts of an action in the same ways', async () => {
    const jobs = jobsOf({ bug: 'none' }, { maxAttempts: { send: 2 } });
    const c = await started([jobs]);
    for (const [error, runs] of [
      [new TerminalError('no such address'), 1],
      [new Error('busy'), 3],
    ] as const) {
      c.actions.fake(jobs, { send: () => Promise.reject(error) });
      await c.use(jobs).mail();
      await c.run(30_000);
      assert.equal(c.actions.runs.length, runs);
    }
    assert.equal(await forAll(c, '$drop'), 2);
    await c.run(1000);
    assert.equal(problem(c, 'failing'), undefined);
  });

  for (const bug of ['typo', 'terminal'] as const)
    it(`does not keep a cron job from its next time, with the bug "${bug}"`, async () => {
      const world = { bug: bug as Bug };
      const jobs = jobsOf(world, { cron: { sweep: '*/5 * * * * *' } });
      const c = await started([jobs]);
      await c.run(120_000);
      assert.match(problem(c, 'failing')!, /such as sweep/);
      world.bug = 'none';
      await c.run(5000);
      assert.ok((await agreed(c, jobs)).done.size > 0);
    });

  it('leaves time for calls while many timers loop', async () => {
    const world = { bug: 'loop' as Bug, runs: 0 };
    const jobs = jobsOf(world);
    const c = await started([jobs]);
    await c.use(jobs).later(1000, 0);
    await c.run(300);
    await c.use(jobs, 2).put(-1, 'served');
    assert.ok(world.runs < 100, `${world.runs} timers have come first`);
    assert.ok((await forAll(c, '$drop')) > 0);
  });

  it('waits for room in a full engine without using up its attempts', async () => {
    const jobs = jobsOf({ bug: 'none' }, { maxBytes: 5000, maxAttempts: { expire: 1 } });
    const c = await started([jobs]);
    const client = c.use(jobs);
    await client.later(1, 1000, 2000);
    await client.put(-1, '.'.repeat(4000));
    await c.run(10_000);
    assert.match(problem(c, 'failing')!, /such as expire: .*maxBytes/);
    await client.remove(-1);
    await c.run(2000);
    assert.deepEqual([...(await agreed(c, jobs)).done.keys()], [0]);
  });

  it('is reported when no member has its code, and can be dropped by its name', async () => {
    const jobs = jobsOf({ bug: 'none' });
    const { c, install } = await deployed(jobs);
    await c.use(jobs).later(450, 3_600_000);
    await install(withoutWork, [1, 2]);
    await c.run(1000);
    assert.equal(problem(c, 'stranded'), undefined);
    assert.equal(await forAll(c, '$drop', 'expire'), 0);
    await install(withoutWork, [3]);
    await c.run(1000);
    assert.match(problem(c, 'stranded')!, /no member has code: expire\./);
    assert.equal(await forAll(c, '$drop'), 0);
    assert.equal(await forAll(c, '$drop', 'expire'), 450);
    await c.run(1000);
    assert.equal(problem(c, 'stranded'), undefined);
  });

  it('shows a bug in a handler for five minutes', async () => {
    const jobs = jobsOf({ bug: 'typo' }, { maxAttempts: { expire: 1 } });
    const c = await started([jobs], { nodes: 1 });
    await c.use(jobs).later(1, 0);
    await c.run(290_000);
    assert.match(problem(c, 'threw')!, /the timer for expire threw TypeError/);
    await c.run(20_000);
    assert.equal(problem(c, 'threw'), undefined);
  });

  it('refuses a limit for a name that the engine lacks', () => {
    assert.throws(() => jobsOf({ bug: 'none' }, { maxAttempts: { expir: 1 } as never }), /names expir/);
    assert.throws(() => jobsOf({ bug: 'none' }, { maxAttempts: { expire: 0 } }), /whole number from 1/);
  });
});
