import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';
import { NEVER, OpenFlag } from '@coterie/engine-checkpoints/messages';
import { Program, plugin, serves, settled, started } from './program.js';

/** Longer than the founding timeout. */
const LONG_MS = 15_000;

/** Returns the levels at which node 1 has logged a wait. */
const waits = (c: SimulatedCluster): string[] =>
  c.node(1).log.flatMap((line) => /^\S+ (\w+) .*accepts no writes/.exec(line)?.[1] ?? []);

async function withoutThird(options: Partial<ClusterOptions>): Promise<SimulatedCluster> {
  const c = cluster({ nodes: 3, plugins: [plugin], ...options });
  c.start(1, 2);
  await c.run(LONG_MS);
  return c;
}

describe('a start without the third node', () => {
  it('gives no warning for unused checkpoints, at the first start and at a later one', async () => {
    const c = await withoutThird({});
    assert.deepEqual(waits(c), ['info']);
    c.start(3);
    await settled(c);
    for (const id of c.ids) c.crash(id);
    c.start(1, 2);
    await c.run(LONG_MS);
    assert.deepEqual(waits(c), ['info']);
    assert.ok(serves(c, 1));
  });

  it('gives a warning if that node may have the only copy of a table', async () => {
    const c = await started({ nodes: 3 });
    await settled(c);
    await new Program(c, 1).open('orders', { flags: OpenFlag.create, keepFor: NEVER });
    await c.run(1000);
    for (const id of c.ids) c.crash(id);
    c.start(1, 2);
    await c.run(5000);
    assert.deepEqual(waits(c), ['warn']);
  });

  for (const timeout of [0, 60_000])
    it(`gives a warning if the wait lasts, because founding_timeout is ${timeout}`, async () => {
      const c = await withoutThird({ config: { quorum: { founding_timeout: timeout } } });
      assert.deepEqual(waits(c), ['warn']);
    });

  it("gives one warning for the program's own engine", async () => {
    const shop = defineEngine({ name: 'shop', tables: { rows: table<string>() }, commands: {} });
    assert.deepEqual(waits(await withoutThird({ plugins: [shop] })), ['warn']);
  });
});
