import assert from 'node:assert/strict';
import { ALL_VARIANTS, rotate } from '@coterie/test-support';
import { cluster, type SimulatedCluster } from '@coterie/testkit';

/** corosync's default timeouts. */
const DEFAULTS = { token: 3000, token_coefficient: 650 };
const FAILURE = { failure_timeout: 3000 };

/** Counts the milliseconds and datagrams of each change of a cluster. All times are simulated. */
class Meter {
  readonly world: SimulatedCluster;
  private datagrams = 0;

  constructor(nodes: number, transport: 'udpu' | 'knet', totem = {}) {
    this.world = cluster({ nodes, transport, config: { totem: { ...DEFAULTS, ...totem } } });
    const { network } = this.world;
    const carry = network.carry.bind(network);
    network.carry = (...packet) => {
      this.datagrams++;
      carry(...packet);
    };
  }

  async start(): Promise<SimulatedCluster> {
    await this.within(1000, Infinity, (world) => world.start());
    await this.world.run(5000);
    return this.world;
  }

  /** All live nodes must be synchronised again within these limits. */
  async within(time: number, datagrams: number, change: (world: SimulatedCluster) => void): Promise<void> {
    const { world } = this;
    const before = this.datagrams;
    change(world);
    assert.ok(await world.runUntil(() => world.stable, time, 2), `no ring within ${time} ms`);
    assert.ok(this.datagrams - before <= datagrams, `${this.datagrams - before} datagrams`);
  }
}

/** The fault must cost no member. */
async function survives(world: SimulatedCluster, fault: () => Promise<void> | void): Promise<void> {
  const since = world.trace.events.length;
  await fault();
  await world.run(40_000);
  const rings = world.trace.events.slice(since).flatMap((e) => (e.kind === 'regular' ? [e.members] : []));
  assert.deepEqual(
    rings.filter((members) => members.length < world.ids.length),
    [],
  );
}

for (const transport of rotate(0, ['udpu', 'knet'] as const)) {
  describe(`failover over ${transport}`, function () {
    this.timeout(600_000);

    for (const nodes of [3, 16]) {
      it(`gives a dead machine of ${nodes} up after the failure timeout`, async () => {
        const meter = new Meter(nodes, transport, FAILURE);
        await meter.start();
        await meter.within(3800, Infinity, (world) => world.crash(2));
      });

      it(`keeps one of ${nodes} through a pause or an outage that is shorter than the failure timeout`, async () => {
        const world = await new Meter(nodes, transport, FAILURE).start();
        for (const id of [1, 2]) await survives(world, () => world.node(id).process.pause(2800));
        await survives(world, async () => {
          world.partition();
          await world.run(2400);
          world.heal();
        });
      });
    }

    it('keeps all members through a long pause of all, with a failure timeout', async () => {
      const world = await new Meter(5, transport, FAILURE).start();
      await survives(world, () => {
        for (const { id, process } of world.nodes) process.pause(20_000 + 200 * id);
      });
    });

    it('tolerates the same pauses as with corosync, unless all members have a failure timeout', async () => {
      const meter = new Meter(16, transport, FAILURE);
      meter.world.write({ totem: { failure_timeout: 0 } }, 9);
      const world = await meter.start();
      await survives(world, () => world.node(2).process.pause(23_000));
    });

    it('splits and merges 32 nodes with few datagrams', async () => {
      const meter = new Meter(32, transport);
      const { ids } = await meter.start();
      const halves = [0, 1].map((rest) => ids.filter((id) => id % 2 === rest));
      // knet's pings come on top.
      await meter.within(50_000, transport === 'knet' ? 75_000 : 50_000, (world) =>
        world.partition(...halves),
      );
      await meter.world.run(7777);
      await meter.within(1500, Infinity, (world) => world.heal());
    });
  });
}

describe('a large ring', function () {
  this.timeout(600_000);

  it('of 128 nodes forms within a second, with few datagrams', () =>
    new Meter(128, 'udpu', FAILURE).within(1000, 400_000, (world) => world.start()));

  // Each change of a ring of 128 nodes costs as much CPU time as its formation.
  const nodes = ALL_VARIANTS ? 128 : 40;
  it(`of ${nodes} nodes evicts a dead machine, takes it back, and loses a killed daemon`, async () => {
    const meter = new Meter(nodes, 'udpu', FAILURE);
    await meter.within(1000, Infinity, (world) => world.start());
    await meter.world.run(1000);
    await meter.within(4400, Infinity, (world) => world.crash(2));
    await meter.within(1000, Infinity, (world) => world.start(2));
    await meter.within(800, Infinity, (world) => world.kill(3));
  });
});
