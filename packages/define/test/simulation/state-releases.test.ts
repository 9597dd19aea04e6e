import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as current from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import type { SimulatedCluster } from '@coterie/testkit';
import { agreed, deployed, logged } from '../defined-engines.js';

function codesOf({ defineEngine, table }: typeof current, durable: boolean) {
  const withState = defineEngine({
    name: 'tally',
    durable,
    state: () => new Map<string, number>(),
    commands: {
      add: ({ state }, key: string) => state.set(key, (state.get(key) ?? 0) + 1).get(key)!,
      later: ({ after }, key: string) => after(60_000, 'add', key),
    },
  });
  const withTables = defineEngine({
    name: 'tally',
    durable,
    tables: { sums: table<number>() },
    upgrade: { from: withState, migrate: (state) => ({ sums: state }) },
    commands: { add: ({ sums }, key: string) => sums.set(key, (sums.get(key) ?? 0) + 1).get(key)! },
  });
  return { withState, withTables };
}

const REFUSAL = /is suspended: on node .*, it still has a "state"/;

function crashAll(c: SimulatedCluster): void {
  for (const { id } of c.nodes) c.crash(id);
}

describe('an engine that had a state in the previous release', function () {
  this.timeout(900_000);
  let released: typeof current;
  before(async () => {
    const sdk = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/sdk/define');
    released = (await import(pathToFileURL(sdk).href)) as typeof current;
  });

  /** Three nodes of that release, whose state has the sum 1. */
  async function site(durable: boolean) {
    const [old, { withTables: upgraded }] = [codesOf(released, durable), codesOf(current, durable)];
    const deployment = await deployed(old.withState);
    const add = (node: number): Promise<number> => deployment.c.use(upgraded, node).add('a');
    await add(1);
    return { ...deployment, old, upgraded, add };
  }

  for (const durable of [false, true]) {
    const where = durable ? 'on disk' : 'in memory';

    it(`is upgraded node by node, and rolled back, once it is converted, ${where}`, async () => {
      const { c, install, old, upgraded, add } = await site(durable);
      await install(old.withTables);
      await c.use(old.withTables).migrate();
      let sum = 1;
      for (const code of [upgraded, old.withTables])
        for (const node of c.ids) {
          await install(code, [node]);
          assert.equal(await add(node), ++sum);
          assert.deepEqual(logged(c, /is suspended/), []);
        }
    });

    it(`continues on the other nodes if one is upgraded too early, and loses nothing, ${where}`, async () => {
      const { c, install, old, upgraded, add } = await site(durable);
      await install(upgraded, [1]);
      assert.deepEqual([logged(c, REFUSAL), await add(2)], [[1], 2]);
      await install(old.withState, [1]);
      assert.equal(await add(1), 3);
    });
  }

  for (const early of [1, 3])
    it(`loses nothing if node ${early} is upgraded too early during a power loss`, async () => {
      const { c, code, old, upgraded, add } = await site(true);
      crashAll(c);
      code.set(early, upgraded);
      c.start();
      assert.deepEqual([await add(2), logged(c, REFUSAL)], [2, [early]]);
      // Only the disk of the upgraded node could keep this ring from having the state.
      crashAll(c);
      code.set(early, old.withState);
      c.start(early, 2);
      assert.equal(await add(early), 3);
    });

  it('is converted with its callers and timers if all nodes start this release, and can be rolled back', async () => {
    const { c, code, install, old, upgraded, add } = await site(true);
    const client = c.use(old.withState, 2);
    await client.later('timer');
    const answer = client.add('a');
    assert.ok(await c.runUntil(() => c.node(1).engine(old.withState.engine).state.get('a') === 2));
    crashAll(c);
    for (const node of c.ids) code.set(node, upgraded);
    c.start();
    assert.deepEqual([await answer, await add(3)], [2, 3]);
    await c.run(60_000);
    assert.deepEqual(Object.fromEntries((await agreed(c, upgraded)).sums), { a: 3, timer: 1 });
    await install(old.withTables);
    assert.equal(await add(1), 4);
  });

  it('sends its tables to a node that returns with that release and a state', async () => {
    const { c, code, old, upgraded, add } = await site(true);
    crashAll(c);
    for (const node of c.ids) code.set(node, node === 3 ? old.withTables : upgraded);
    c.start(1, 2);
    assert.equal(await add(1), 2);
    c.start(3);
    assert.deepEqual([await add(3), await add(2), logged(c, /is suspended/)], [3, 4, []]);
  });

  it('is not written in both forms if it has no data yet when such a node joins', async () => {
    const [old, { withTables: upgraded }] = [codesOf(released, false), codesOf(current, false)];
    const { c, install } = await deployed(upgraded);
    await install(old.withState, [3]);
    await assert.rejects(c.use(old.withState, 3, { timeout: 5000 }).add('a'));
    assert.deepEqual(logged(c, REFUSAL), [1, 2]);
  });
});
