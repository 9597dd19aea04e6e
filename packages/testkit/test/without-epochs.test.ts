import assert from 'node:assert/strict';
import {
  Cluster,
  Delivery,
  ServiceEngine,
  definePlugin,
  inject,
  raw,
  replicate,
  type NodeId,
} from '@coterie/sdk';
import { cluster, type SimulatedCluster, type SimulatedPlugin } from '@coterie/testkit';

const union = (one: Uint8Array, other: Uint8Array) => Uint8Array.from(new Set([...one, ...other])).sort();

/** Returns a version of an engine whose state is a set of bytes. A state that is merged has no epochs. */
function version(merges: boolean) {
  @ServiceEngine({ name: 'bytes', service: 2001 })
  class Bytes {
    all: Uint8Array = new Uint8Array();
    readonly sync = replicate(raw, {
      snapshot: () => this.all,
      restore: (all) => (this.all = all.slice()),
      ...(merges && { merge: union }),
    });

    constructor(@inject(Cluster) readonly cluster: Cluster) {}

    @Delivery(0, raw)
    added(bytes: Uint8Array): void {
      this.all = union(this.all, bytes);
    }
  }
  const plugins: SimulatedPlugin[] = [{ name: 'bytes', plugin: definePlugin({ engines: [Bytes] }) }];
  return { Bytes, plugins };
}
type Version = ReturnType<typeof version>;

/** Restarts one node after the other. After each restart, a node writes a byte, and all nodes must have all bytes. */
async function rollOut(
  c: SimulatedCluster,
  order: readonly NodeId[],
  versionOf: (id: NodeId) => Version,
  change: (id: NodeId) => void,
): Promise<void> {
  const engine = (id: NodeId) => c.node(id).engine(versionOf(id).Bytes);
  const written: number[] = [];
  const write = async (): Promise<void> => {
    await c.settled();
    await c.run(300);
    const writers = order.filter((id) => engine(id).cluster.quorate);
    // The first node with a provider has no quorum, because the other nodes cast no votes yet.
    const voters = order.filter((id) => c.node(id).executive.database.get('quorum.provider'));
    assert.deepEqual(writers, voters.length === 1 ? [] : voters, 'the nodes that accept writes');
    written.push(written.length + 1);
    // Without a provider, no node is quorate. The last node to restart writes nevertheless, as an engine may.
    engine(writers[0] ?? order.at(-1)!).cluster.multicast(0, raw, Uint8Array.of(written.length));
    await c.run(300);
    for (const each of c.ids) assert.deepEqual([...engine(each).all], written, `node ${each}`);
  };
  c.start();
  await write();
  for (const id of order) {
    c.leave(id);
    assert.ok(await c.runUntil(() => c.alive(id) === undefined));
    change(id);
    c.start(id);
    await write();
  }
}

for (const order of [
  [1, 2, 3],
  [3, 2, 1],
])
  describe(`A state survives a rolling restart in the order ${order.join(' ')}`, () => {
    it('that adds a quorum provider', async () => {
      const plain = version(false);
      const c = cluster({ nodes: 3, plugins: plain.plugins, config: { quorum: { provider: [] } } });
      const addProvider = (id: NodeId) => c.write({ quorum: { provider: 'corosync_votequorum' } }, id);
      await rollOut(c, order, () => plain, addProvider);
      assert.ok(c.node(1).executive.database.get('quorum.provider'));
    });

    for (const merges of [true, false])
      it(`that ${merges ? 'adds' : 'removes'} merge`, async () => {
        const [before, after] = [version(!merges), version(merges)];
        const changed = new Set<NodeId>();
        const versionOf = (id: NodeId) => (changed.has(id) ? after : before);
        const c = cluster({ nodes: 3, plugins: (id) => versionOf(id).plugins });
        await rollOut(c, order, versionOf, (id) => changed.add(id));
      });
  });

describe('Without a quorum provider, an engine', () => {
  for (const [nodes, merges, accepts] of [
    [2, false, false],
    [2, true, true],
    [1, false, true],
  ] as const)
    it(`${merges ? 'with' : 'without'} merge ${accepts ? 'accepts' : 'refuses'} writes in a nodelist of ${nodes}`, async () => {
      const { Bytes, plugins } = version(merges);
      const c = cluster({ nodes, plugins, config: { quorum: { provider: [] } } });
      c.start();
      await c.settled();
      assert.equal(c.node(1).engine(Bytes).cluster.quorate, accepts);
      assert.equal(c.node(1).executive.database.get('runtime.state.ready')?.value, Number(accepts));
    });
});
