import assert from 'node:assert/strict';
import { join } from 'node:path';
import { MapRequest, Set as SetKey } from '@coterie/engine-confdb/messages';
import { CsError, ValueType, type NodeId, type Plugin } from '@coterie/sdk';
import { releasedProject } from '@coterie/test-support/projects/released';
import { explore } from '@coterie/test-support';
import { Prng, cluster, type ClusterOptions } from '@coterie/testkit';

const SETUPS: Record<string, ClusterOptions & { nodes: NodeId[] }> = {
  'three nodes': { nodes: [1, 2, 3] },
  'nodes without folders': { nodes: [1, 2, 3], folders: false },
  'no provider': { nodes: [1, 2], config: { quorum: { provider: [] } } },
  two_node: { nodes: [1, 2], config: { quorum: { two_node: 1 } } },
};

describe('the cluster map beside the confdb of release 64e02ad5', function () {
  this.timeout(600_000);
  let plugin: Plugin;

  before(async () => {
    const entry = join(await releasedProject('64e02ad5'), 'packages/engine-confdb/dist/index.js');
    ({ plugin } = (await import(entry)) as { plugin: Plugin });
  });

  async function rollouts(options: (typeof SETUPS)[string], seed: number): Promise<void> {
    const random = new Prng(seed);
    const old = new Set(options.nodes);
    const c = cluster({
      ...options,
      seed,
      plugins: (id) => (old.has(id) ? [{ name: 'confdb', plugin }] : []),
    });
    const keys: string[] = [];
    const write = async (): Promise<void> => {
      const key = `cluster.k${100 + keys.length}`;
      const client = random.pick(c.nodes).connect(0);
      let answer: number | undefined;
      client.onFrame = ({ error }) => (answer = error);
      client.request(MapRequest.set, SetKey, { key, type: ValueType.uint8, value: Uint8Array.of(1) });
      await c.runUntil(() => answer !== undefined);
      assert.equal(answer, CsError.OK, `seed ${seed}: ${key}`);
      keys.push(key);
    };
    const check = async (): Promise<void> => {
      await c.settled();
      // With odd seeds, only the earlier release ever writes.
      if (keys.length === 0 || seed % 2 === 0) await write();
      await c.run(300);
      for (const { id, executive, log } of c.nodes) {
        const { database } = executive;
        const where = `seed ${seed}, node ${id}, old nodes: ${[...old].join()}`;
        const wire = c.nodes.some((node) => old.has(node.id)) ? 1 : 2;
        assert.deepEqual(database.keys('cluster.'), keys, where);
        assert.equal(database.get('runtime.state.waiting')?.value, undefined, where);
        assert.equal(database.get('runtime.state.discarded')?.value, undefined, where);
        assert.equal(database.get('runtime.services.cluster-map.wire')?.value, wire, where);
        assert.doesNotMatch(log.join('\n'), / threw: /, where);
      }
    };
    c.start();
    await check();
    for (const upgrade of [true, false, true]) {
      for (const left = [...c.ids]; left.length > 0;) {
        const id = left.splice(random.below(left.length), 1)[0]!;
        if (random.chance(0.3)) c.crash(id);
        else c.leave(id);
        assert.ok(await c.runUntil(() => c.alive(id) === undefined, 5000));
        if (random.chance(0.7)) await check();
        if (upgrade) old.delete(id);
        else old.add(id);
        c.start(id);
        await check();
      }
    }
    await write();
  }

  for (const [name, options] of Object.entries(SETUPS))
    explore(
      `keeps its keys and takes changes in an upgrade, a rollback and another upgrade: ${name}`,
      2,
      (seed) => rollouts(options, seed),
    );
});
