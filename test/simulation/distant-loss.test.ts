import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, type SimulatedCluster } from '@coterie/testkit';

const WRITES_PER_SECOND = 25;
const SEEDS = [1, 2, 3];
/** The settings of members. */
const TOTEM = { token: 400, token_coefficient: 0, token_max: 6400, token_linger: 0, quarantine: 'yes' };

const values = defineEngine({
  name: 'values',
  durable: true,
  tables: { rows: table<number>() },
  commands: { put: ({ rows }, value: number) => void rows.set('key', value) },
});

/** Starts five nodes with round trips of 20 ms. */
async function distant(seed: number): Promise<SimulatedCluster> {
  const plugins = [{ name: 'values', plugin: values }];
  const c = cluster({ seed, nodes: 5, transport: 'knet', plugins, config: { totem: TOTEM } });
  c.network.latency = 10;
  for (const id of c.ids) c.disk(id).latency = 2;
  c.start();
  await c.settled();
  return c;
}

/** Writes at random times without waiting for the answers. Returns the durations in milliseconds. */
async function write(c: SimulatedCluster, seconds: number): Promise<{ median: number; slowest: number }> {
  const client = c.use(values, 2);
  const calls: Promise<number>[] = [];
  while (calls.length < seconds * WRITES_PER_SECOND) {
    const began = c.now;
    calls.push(client.put(calls.length).then(() => c.now - began));
    await c.run((-1000 * Math.log(1 - c.random.next())) / WRITES_PER_SECOND);
  }
  const times = (await Promise.all(calls)).sort((a, b) => a - b);
  void client.close();
  return { median: times[times.length >> 1]!, slowest: times.at(-1)! };
}

function quarantined(c: SimulatedCluster): number[] {
  return c.ids.filter((id) => c.node(2).executive.database.get(`runtime.ring.quarantined.${id}`));
}

describe('Five distant nodes', function () {
  this.timeout(300_000);

  for (const [percent, factor] of [
    [1, 1.3],
    [2, 2],
    [5, 4],
  ] as const)
    it(`take at most ${factor} times as long for the median write if they lose ${percent} % of all packets`, async () => {
      for (const seed of SEEDS) {
        const c = await distant(seed);
        const sound = await write(c, 5);
        c.network.losses.push({ rate: percent / 100 });
        const { median } = await write(c, 15);
        assert.ok(
          median <= factor * sound.median,
          `seed ${seed}: ${median} ms, and ${sound.median} ms before`,
        );
      }
    });

  it('answer every write within 5 s if they lose 10 % of all packets, even if a pause breaks the ring', async () => {
    for (const seed of SEEDS) {
      const c = await distant(seed);
      c.network.losses.push({ rate: 0.1 });
      c.schedule.after(5000, () => c.node(3).process.pause(450));
      const { slowest } = await write(c, 15);
      assert.ok(slowest <= 5000, `seed ${seed}: ${slowest} ms`);
      assert.deepEqual(quarantined(c), []);
    }
  });

  it('quarantine a node that loses half of its packets, and then write at their usual speed', async () => {
    for (const seed of SEEDS) {
      const c = await distant(seed);
      const sound = await write(c, 5);
      c.network.losses.push({ rate: 0.5, from: 4 }, { rate: 0.5, to: 4 });
      for (const end = c.now + 60_000; quarantined(c).length === 0 && c.now < end;) await write(c, 1);
      assert.deepEqual(quarantined(c), [4], `seed ${seed}`);
      await write(c, 5);
      assert.ok((await write(c, 5)).median <= 1.3 * sound.median, `seed ${seed}`);
    }
  });
});
