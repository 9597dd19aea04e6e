import assert from 'node:assert/strict';
import { rotate } from '@coterie/test-support';
import { cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';

/** corosync's default timeouts. */
const DEFAULTS = { token: 3000, token_coefficient: 650 };
const JOIN = 3;
/** A state of a node in votequorum. */
const LEAVING = 3;

async function started(options: ClusterOptions, totem = {}): Promise<SimulatedCluster> {
  const world = cluster({ ...options, config: { ...options.config, totem: { ...DEFAULTS, ...totem } } });
  world.start();
  assert.ok(await world.runUntil(() => world.stable));
  await world.run(5000);
  return world;
}

/** Simulated milliseconds until all live nodes are synchronised again. */
async function stall(world: SimulatedCluster): Promise<number> {
  const since = world.now;
  assert.ok(await world.runUntil(() => world.stable, 60_000, 1));
  return world.now - since;
}

function ringsSince(world: SimulatedCluster, index: number, node: number): string[] {
  const events = world.trace.events.slice(index);
  return events.flatMap((e) => (e.kind === 'regular' && e.node === node ? [e.members.join()] : []));
}

/** Kills node 3, and returns its goodbye, which nobody has got. */
async function withholdGoodbye(world: SimulatedCluster): Promise<Uint8Array> {
  const { network } = world;
  const { filter } = network;
  let goodbye: Uint8Array | undefined;
  world.kill(3);
  network.filter = (from, _, bytes) => {
    if (from === 3) goodbye = bytes;
    return from !== 3;
  };
  await world.run(10);
  network.filter = filter;
  assert.equal(goodbye?.[3], JOIN);
  return goodbye;
}

describe('the LEAVE for a killed daemon', function () {
  this.timeout(120_000);

  for (const [index, transport] of ([undefined, 'udpu', 'knet'] as const).entries()) {
    for (const nodes of rotate(index, [2, 16])) {
      it(`ends the stall of ${nodes} nodes within 250 ms, over ${transport ?? 'sim'}`, async () => {
        const world = await started({ nodes, ...(transport && { transport }) });
        const since = world.trace.events.length;
        world.kill(1);
        assert.ok((await stall(world)) < 250);
        await world.run(20_000);
        assert.deepEqual(ringsSince(world, since, 2), [world.ids.slice(1).join()]);
      });
    }
  }

  it('is not sent for a dead machine', async () => {
    const world = await started({ nodes: 3, transport: 'knet' });
    world.crash(3);
    assert.ok((await stall(world)) > 7000);
  });

  it('waits for totem.goodbye_delay', async () => {
    const world = await started({ nodes: 3, transport: 'udpu' }, { goodbye_delay: 1500 });
    world.kill(3);
    const time = await stall(world);
    assert.ok(time > 1500 && time < 1750, `${time}`);
  });

  it('takes the link that still works', async () => {
    const world = await started({ nodes: 3, transport: 'knet', links: 2 });
    for (const id of [1, 2]) world.network.cutOneWay(3, id, 0);
    await world.run(20_000);
    world.kill(3);
    assert.ok((await stall(world)) < 250);
  });

  it('works at any moment of the change that the first one has caused', async () => {
    for (let after = 0; after < 12; after += 0.25) {
      const world = await started({ nodes: 4 });
      world.kill(4);
      await world.run(after);
      world.kill(3);
      assert.ok((await stall(world)) < 250, `${after} ms later`);
    }
  });

  it('is no clean leave for votequorum, which would lower the expected votes with allow_downscale', async () => {
    const isLeaving = async (end: 'kill' | 'leave'): Promise<boolean> => {
      const world = await started({ nodes: 3, config: { quorum: { allow_downscale: 1 } } });
      const engines = () =>
        world.node(1).executive.dump()['engines'] as { votequorum: { nodes: { state: number }[] } };
      const leaving = () => engines().votequorum.nodes.some(({ state }) => state === LEAVING);
      world[end](3);
      assert.ok(await world.runUntil(() => leaving() || world.node(1).view?.members.length === 2, 1000, 0.1));
      return leaving();
    };
    assert.deepEqual([await isLeaving('kill'), await isLeaving('leave')], [false, true]);
  });

  it('does not evict the next daemon, whenever it arrives', async () => {
    for (let after = 0; after < 15; after += 0.5) {
      const world = await started({ nodes: 3 });
      const goodbye = await withholdGoodbye(world);
      const heard = (id: number) => world.node(id).state !== 'operational';
      world.start(3);
      assert.ok(await world.runUntil(() => heard(1) && heard(2), 5000, 0.05));
      await world.run(after);
      const since = world.trace.events.length;
      for (const id of [1, 2]) world.network.carry(3, id, goodbye, 0);
      await world.run(5000);
      assert.deepEqual(world.node(1).view?.members, [1, 2, 3]);
      for (const ring of ringsSince(world, since, 1)) assert.equal(ring, '1,2,3', `${after} ms later`);
    }
  });

  it('does not disturb the ring that has formed without its node', async () => {
    const world = await started({ nodes: 3 });
    const goodbye = await withholdGoodbye(world);
    await stall(world);
    const since = world.trace.events.length;
    world.network.carry(3, 1, goodbye, 0);
    await world.run(5000);
    assert.deepEqual(ringsSince(world, since, 1), []);
  });
});
