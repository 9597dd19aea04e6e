/* Which nodes "coterie rollout" stops, compared with what the real quorum and the real engines need. */
import assert from 'node:assert/strict';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { ENGINES, RolledCluster, type Layout } from './rolled-cluster.js';
import { runDuring, serve } from './simulated-node.js';

const THREE = { votes: [1, 1, 1] };
const FIVE = [1, 1, 1, 1, 1];
const device = (votes: number) => ({ device: [{ model: 'net', votes }] });

describe('"coterie rollout" in a simulated cluster', () => {
  for (const [title, layout, down = []] of [
    ['a majority', THREE],
    ['two_node', { votes: [1, 1], quorum: { two_node: 1 } }],
    ['wait_for_all and an absent node', { votes: FIVE, quorum: { wait_for_all: 1 } }, [5]],
    ['auto_tie_breaker', { votes: [1, 1, 1, 1], quorum: { auto_tie_breaker: 1 } }],
    [
      'last_man_standing and two absent nodes',
      { votes: FIVE, quorum: { last_man_standing: 1, last_man_standing_window: 500 } },
      [5, 4],
    ],
    ['a quorum device', { votes: [1, 1], quorum: device(1) }],
    ['a quorum device and an absent node', { ...THREE, quorum: device(2) }, [3]],
    ['unequal votes and an absent node', { votes: [2, 2, 2, 1] }, [4]],
    ['a non-voter', { votes: [1, 1, 1, 0] }],
  ] satisfies [string, Layout, number[]?][])
    it(`restarts every node without an outage, with ${title}`, async () => {
      const rolled = await new RolledCluster(layout).boot();
      for (const id of down) await rolled.stop(id).then(() => rolled.c.run(1000));
      assert.match(await rolled.rollout(), /^(Skipped node .*\n?)*$/);
      assert.deepEqual([rolled.stops, rolled.outages], [rolled.c.nodes.map(({ id }) => id), []]);
      assert.deepEqual(await rolled.writable(), ['shop']);
    });

  /** Also shows that the refusal was right, by stopping the node. */
  async function keepsFirstNode(rolled: RolledCluster, reason: RegExp, version?: string): Promise<void> {
    const text = await rolled.rollout(version);
    assert.deepEqual(rolled.outages, []);
    assert.match(text, new RegExp(`^n1 keeps running, because .*${reason.source}.*--force`));
    await rolled.stop(1);
    assert.notDeepEqual(rolled.outages, []);
  }

  it('keeps a voter of an engine if an operator has lowered the expected votes', async () => {
    const rolled = await new RolledCluster({ votes: FIVE }).boot();
    for (const id of [5, 4]) await rolled.stop(id);
    await using server = await serve(rolled.c);
    await runDuring(rolled.c, async () => {
      await using client = await QuorumClient.connect({ runDir: server.runDir });
      await client.setExpected(3);
    });
    await keepsFirstNode(rolled, /needs \d of its voters/);
  });

  for (const [title, layout] of Object.entries<Layout>({
    'unequal votes': { votes: [1, 3, 1] },
    'a quorum device': { ...THREE, quorum: device(2) },
  }))
    it(`keeps a voter of an engine that another node of the ring lacks, with ${title}`, async () => {
      const rolled = await new RolledCluster(layout).boot();
      await rolled.stop(3);
      // The node already has the version of the rollout, so it is not the first to restart.
      rolled.installed.set(3, 'next');
      rolled.start(3);
      await rolled.c.run(1000);
      await keepsFirstNode(rolled, /needs \d of its voters/, 'next');
    });

  it("keeps a node while another voter's disk hangs, and stops it once that disk works", async () => {
    const rolled = await new RolledCluster(THREE).boot();
    rolled.c.disk(3).hang();
    await rolled.writable();
    await rolled.c.run(6000);
    rolled.installed.set(3, 'shop 2');
    await keepsFirstNode(rolled, /disk of node 3/, 'shop 2');
    rolled.c.disk(3).resume();
    rolled.start(1);
    await rolled.c.run(2000);
    assert.equal(await rolled.rollout(), '');
  });

  describe('with an engine that only some nodes run', () => {
    async function withTallyOn(ids: readonly number[], layout: Layout = THREE): Promise<RolledCluster> {
      const rolled = await new RolledCluster(layout).boot();
      for (const id of ids) {
        await rolled.stop(id);
        rolled.installed.set(id, 'shop tally');
        rolled.start(id);
        await rolled.c.use(ENGINES.tally, id).put();
      }
      return rolled;
    }

    for (const ids of [[1], [1, 2]])
      it(`first brings it to the nodes that lack it, if it runs on ${ids.join(' and ')}`, async () => {
        const rolled = await withTallyOn(ids);
        assert.deepEqual([await rolled.rollout('shop tally 2'), rolled.outages], ['', []]);
        assert.equal(rolled.stops.length, 3);
      });

    it('begins with a voter that has lost it, for which the other voter waits', async () => {
      const rolled = await withTallyOn([1, 2]);
      await rolled.stop(2);
      rolled.installed.delete(2);
      rolled.start(2);
      await rolled.c.run(500);
      assert.deepEqual([await rolled.rollout('shop tally 2', true), rolled.stops[0]], ['', 2]);
    });

    it('does not restart its only node', async () =>
      keepsFirstNode(await withTallyOn([1]), /the engine tally/));

    it('restarts its only node if the engine is retired', async () => {
      const rolled = await withTallyOn([1], { ...THREE, quorum: { retired_engines: 'tally' } });
      assert.deepEqual([await rolled.rollout(), rolled.stops], ['', [1, 2, 3]]);
    });

    for (const layout of [THREE, { votes: [1, 1], quorum: { two_node: 1 } }])
      it(`leaves it on the second of ${layout.votes.length} nodes if it fails there, until a corrected version comes`, async () => {
        const rolled = await new RolledCluster(layout).boot();
        const text = await rolled.rollout('shop tally buggy');
        assert.deepEqual([rolled.outages, await rolled.writable()], [[], ['shop', 'tally']]);
        assert.match(text, /Going back has stopped at n2: the engine tally/);
        assert.deepEqual([await rolled.rollout('shop tally'), rolled.outages], ['', []]);
      });
  });
});
