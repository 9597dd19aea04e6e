import assert from 'node:assert/strict';
import { cluster, pluginIn, type SimulatedCluster, type SimulatedPlugin } from '@coterie/testkit';
import { program } from './cluster.js';

const plugin = await pluginIn(new URL('..', import.meta.url));
const HOUR = 3_600_000;
/** Moves the simulated wall clock into 2027. */
const TODAY = 3.5 * 365 * 24 * HOUR;

/** Starts the nodes that have an error of their clock in `errors`, from node 1 on. */
async function boot(c: SimulatedCluster, errors: readonly (number | undefined)[]): Promise<void> {
  for (const [at, error] of errors.entries()) {
    if (error === undefined) continue;
    c.restart(at + 1);
    c.node(at + 1).process.wallOffset = TODAY + error;
  }
  await c.settled();
}

async function token(c: SimulatedCluster): Promise<bigint> {
  const who = program(c, 1);
  const number = who.claim('a');
  assert.ok(await c.runUntil(() => who.has(number)));
  const fence = who.told.get(number) as bigint;
  who.client.disconnect();
  await c.run(1000);
  return fence;
}

/** Other machines with empty folders, a little later than those of `before`. */
async function replaced(before: SimulatedCluster): Promise<SimulatedCluster> {
  const c = cluster({ nodes: 3, plugins: [plugin] });
  await c.run(before.now);
  return c;
}

describe('fencing tokens', () => {
  it('grow when all folders are lost, however often the nodes have restarted', async () => {
    const c = cluster({ nodes: 3, plugins: [plugin] });
    const tokens: bigint[] = [];
    for (let life = 0; life < 3; life++) {
      await boot(c, [0, 0, 0]);
      tokens.push(await token(c));
    }
    const fresh = await replaced(c);
    await boot(fresh, [0, 0, 0]);
    tokens.push(await token(fresh));
    for (let n = 1; n < tokens.length; n++) assert.ok(tokens[n]! > tokens[n - 1]!, tokens.join());
  });

  it('do not follow a clock that is ahead, even of a node that starts first, and the others warn of it', async () => {
    const c = cluster({ nodes: 3, plugins: [plugin] });
    await boot(c, [3 * HOUR]);
    await boot(c, [undefined, 0]);
    await boot(c, [undefined, undefined, 0]);
    const before = await token(c);
    const warnings = c.node(2).log.filter((line) => line.includes('the clock of node'));
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /warn the clock of node 1 is 10800 s ahead of the cluster's/);
    const fresh = await replaced(c);
    await boot(fresh, [0, 0, 0]);
    assert.ok((await token(fresh)) > before);
  });

  for (const [how, error] of [
    ['an hour behind', -HOUR],
    ['not set', -TODAY],
  ] as const) {
    it(`grow when all clocks are ${how} after a restart, if one folder remembers`, async () => {
      const c = cluster({ nodes: 3, plugins: [plugin] });
      await boot(c, [0, 0, 0]);
      const before = await token(c);
      const fresh = await replaced(c);
      fresh.disk(3).write('locks_3.clock', c.disk(3).read('locks_3.clock')!);
      await boot(fresh, [error, error, error]);
      assert.ok((await token(fresh)) > before);
    });
  }

  it('grow through an upgrade from, and a return to, the version without the hybrid clock', async () => {
    const earlier: SimulatedPlugin = { ...plugin, wire: { min: 1, max: 1 } };
    const both: SimulatedPlugin = { ...plugin, wire: { min: 1, max: 2 } };
    const upgraded = new Set<number>();
    const c = cluster({ nodes: 3, plugins: (node) => [upgraded.has(node) ? both : earlier] });
    await boot(c, [0, 0, 0]);
    let last = await token(c);
    for (const node of [1, 2, 3, 2]) {
      if (!upgraded.delete(node)) upgraded.add(node);
      await boot(
        c,
        [1, 2, 3].map((id) => (id === node ? 0 : undefined)),
      );
      const next = await token(c);
      assert.ok(next > last, `after node ${node}`);
      last = next;
    }
  });
});
