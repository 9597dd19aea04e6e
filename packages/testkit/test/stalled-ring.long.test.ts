import assert from 'node:assert/strict';
import { Cluster, ServiceEngine, definePlugin, inject, type NodeId, type Synchroniser } from '@coterie/sdk';
import type { Loss, SimulatedCluster, SimulatedPlugin } from '@coterie/testkit';
import { TOKEN, TalkingCluster } from './talking-cluster.js';

/** Milliseconds after which the others go on without a dead node: the token and the consensus timeout. */
const FAILOVER = 2.2 * TOKEN;

/** Totem's own rule would take a node out after 2,500 rotations, which only a busy ring makes in time. */
const config = { totem: { token: TOKEN, token_coefficient: 0, fail_recv_const: 1_000_000 } };

function key(world: SimulatedCluster, id: NodeId, name: string): unknown {
  return world.node(id).executive.database.get(`runtime.ring.${name}`)?.value;
}

function warnings(world: SimulatedCluster, id: NodeId): string {
  return world
    .node(id)
    .log.filter((line) => line.includes('no progress'))
    .join('\n');
}

/** An engine whose synchronisation does not end on the nodes in `stuck`. */
function hanging(stuck: ReadonlySet<NodeId>): SimulatedPlugin {
  @ServiceEngine({ name: 'hanging', service: 200 })
  class Hanging implements Synchroniser {
    readonly sync = this;
    constructor(@inject(Cluster) private readonly cluster: Cluster) {}
    init(): void {}
    process(): 'done' | 'again' {
      return stuck.has(this.cluster.nodeId) ? 'again' : 'done';
    }
    activate(): void {}
    abort(): void {}
  }
  return { name: 'hanging', plugin: definePlugin({ engines: [Hanging] }) };
}

describe('A ring that makes no progress', () => {
  const faults: readonly (readonly [string, (id: NodeId) => Loss, (id: NodeId) => string])[] = [
    [
      'receives no messages',
      (to) => ({ rate: 1, to, kinds: ['message'] }),
      (id) => `node ${id} to receive a message`,
    ],
    [
      'sends messages that reach nobody',
      (from) => ({ rate: 1, from, kinds: ['message'] }),
      (id) => `a message from node ${id}`,
    ],
  ];

  for (const [what, loss, named] of faults) {
    for (const [nodes, culprit] of [
      [3, 1],
      [3, 3],
      [5, 2],
    ] as const) {
      it(`names node ${culprit} of ${nodes}, which ${what}, and continues without it`, async () => {
        const trial = await new TalkingCluster(nodes, { config }).form();
        const { world } = trial;
        const others = world.ids.filter((id) => id !== culprit);
        await trial.talk(1);
        world.network.losses.push(loss(culprit));
        const began = world.now;
        await trial.talk(1.7);
        for (const id of world.ids) {
          assert.match(warnings(world, id), new RegExp(named(culprit)), `node ${id}`);
          assert.equal(key(world, id, 'stall.nodes'), `${culprit}`);
          assert.equal(key(world, id, 'stall.overdue'), 1);
        }
        assert.ok(await trial.talk(3, undefined, () => trial.together(nodes - 1)));
        const changed = (id: NodeId): number =>
          world.trace.events.find(({ kind, node, at }) => kind === 'regular' && node === id && at > began)!
            .at;
        assert.ok(changed(culprit) - began >= FAILOVER, 'it has left sooner than a dead node');
        for (const id of others) {
          assert.ok(changed(culprit) < changed(id), 'the others have acted first');
          assert.equal(key(world, id, 'stall.cause'), undefined);
        }
        assert.match(String(key(world, culprit, 'withdrawn')), new RegExp(named(culprit)));

        world.network.calm();
        assert.ok(await trial.talk(10, undefined, () => trial.together(nodes)), 'it has not come back');
        assert.equal(key(world, culprit, 'withdrawn'), undefined);
        trial.check();
      });
    }
  }

  it('works most of the time while the fault lasts', async () => {
    const trial = await new TalkingCluster(3, { config }).form();
    trial.world.network.losses.push({ rate: 1, to: 2, kinds: ['message'] });
    let [looks, working] = [0, 0];
    await trial.talk(80, () => {
      looks++;
      if (trial.together(2)) working++;
    });
    assert.ok(working > 0.75 * looks, `${working} of ${looks}`);
    trial.check();
  });

  it('keeps a member whose fault ends before a dead node would be dropped', async () => {
    const trial = await new TalkingCluster(3, { config }).form();
    const { world, rings } = trial;
    world.network.losses.push({ rate: 1, to: 2, kinds: ['message'] });
    await trial.talk(2.1);
    world.network.calm();
    await trial.talk(3);
    assert.equal(trial.rings, rings);
    assert.match(world.node(1).log.join('\n'), /makes progress again/);
    assert.equal(key(world, 1, 'stall.cause'), undefined);
    await trial.end();
  });

  it('only reports the node if the rest would have no quorum', async () => {
    const trial = await new TalkingCluster(3, { config }).form();
    const { world } = trial;
    world.leave(3);
    await trial.talk(2);
    world.network.losses.push({ rate: 1, to: 2, kinds: ['message'] });
    await trial.talk(8);
    assert.deepEqual(world.node(2).view?.members, [1, 2]);
    assert.match(warnings(world, 1), /node 2 to receive a message/);
    assert.equal(key(world, 1, 'stall.overdue'), 1);
  });

  it('names an engine that does not finish its synchronisation, and continues without its node', async () => {
    const trial = new TalkingCluster(3, { config, plugins: [hanging(new Set([2]))] });
    assert.ok(await trial.talk(6, undefined, () => trial.together(2)));
    for (const id of [1, 2, 3])
      assert.match(warnings(trial.world, id), /node 2 to synchronise the engine hanging/);
    assert.deepEqual(trial.world.node(1).view?.members, [1, 3]);
  });

  it('names a dead node, and no other, until the next ring', async () => {
    const trial = await new TalkingCluster(5, { config }).form();
    const { world } = trial;
    world.crash(4);
    await world.run(1.9 * TOKEN);
    for (const id of [1, 2, 3, 5]) assert.match(warnings(world, id), /^[^\n]*node 4 to agree on a new ring$/);
    await world.settled();
    assert.equal(key(world, 1, 'stall.cause'), undefined);
  });

  it('is not reported of an idle or a busy ring', async () => {
    const trial = await new TalkingCluster(3, { config }).form();
    const look = (): void => {
      for (const id of [1, 2, 3]) assert.equal(key(trial.world, id, 'stall.cause'), undefined);
    };
    for (let i = 0; i < 100; i++) await trial.world.run(TOKEN / 10).then(look);
    await trial.talk(10, look);
  });

  it('does not blame a connection for a killed node', async () => {
    const trial = await new TalkingCluster(3, { transport: 'knet', config: {} }).form();
    const { world } = trial;
    await trial.talk(3);
    world.crash(2);
    await trial.talk(25, () => {
      for (const id of [1, 3])
        assert.deepEqual([...world.node(id).executive.database.keys('runtime.ring.unheard.')], []);
    });
    assert.deepEqual(world.node(1).view?.members, [1, 3]);
  });
});
