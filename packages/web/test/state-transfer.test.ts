import assert from 'node:assert/strict';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { HOUR_MS, web } from './running.js';

/** The levels at which node 3 has logged that a client was disconnected for a state transfer. */
function levels(c: SimulatedCluster): string[] {
  const lines = c.node(3).log.filter((line) => line.includes('client disconnected: web gets the state'));
  return [...new Set(lines.map((line) => /\b(info|warn)/.exec(line)![1]!))];
}

describe('A node that gets the state of the engine web', () => {
  async function withSession(): Promise<SimulatedCluster> {
    const c = cluster({ nodes: 3, plugins: [web] });
    c.start();
    await c.settled();
    await c.use(web, 1).saveSession('ann', '1', HOUR_MS, false);
    return c;
  }

  it('does not warn of a client that has only waited for it to start, and answers that client', async () => {
    const c = await withSession();
    c.partition([1, 2], [3]);
    c.restart(3);
    await c.settled();
    const answer = c.use(web, 3).session('ann');
    await c.run(100);
    c.heal();
    assert.equal((await answer)?.json, '1');
    assert.deepEqual(levels(c), ['info']);
  });

  for (const hasRestarted of [false, true])
    it(`warns of a client that it has served ${hasRestarted ? 'since an earlier transfer' : 'before'}`, async () => {
      const c = await withSession();
      if (hasRestarted) c.restart(3);
      await c.run(5000);
      const client = c.use(web, 3);
      await client.session('ann');
      c.partition([1, 2], [3]);
      await c.settled();
      await c.use(web, 1).saveSession('ann', '2', HOUR_MS, true);
      c.heal();
      await c.settled();
      assert.equal((await client.session('ann'))?.json, '2');
      assert.ok(levels(c).includes('warn'), levels(c).join());
    });
});
