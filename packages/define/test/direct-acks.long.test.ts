import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { isDirectAck, PacketType } from '@coterie/totem/internal';
import { agreed, started } from './defined-engines.js';

const counterOf = (durable: boolean) =>
  defineEngine({
    name: 'counter',
    durable,
    tables: { counts: table<number>() },
    commands: { add: ({ counts }) => counts.set('n', (counts.get('n') ?? 0) + 1).get('n') },
  });
const [inMemory, onDisk] = [counterOf(false), counterOf(true)];

const isAck = (bytes: Uint8Array): boolean =>
  bytes[3] === PacketType.mergeDetect &&
  isDirectAck(new DataView(bytes.buffer), bytes.byteOffset, bytes.length);

/** A cluster after its first writes, and a function that writes through a node and returns the milliseconds that it took. */
async function writing(
  engine: typeof onDisk,
  nodes: number,
  hopMs: number,
  node = 2,
): Promise<[SimulatedCluster, () => Promise<number>]> {
  const c = await started([engine], { nodes });
  Object.assign(c.network, { latency: hopMs, jitter: 0 });
  const client = c.use(engine, node);
  const write = async (): Promise<number> => {
    const began = c.now;
    await client.add();
    return c.now - began;
  };
  for (let count = 0; count < 40; count++) await write();
  return [c, write];
}

describe('direct acknowledgements', function () {
  this.timeout(60_000);
  const HOP_MS = 30;
  /** The simulation runs promises at such intervals: for the call, the commit, and the answer. */
  const SLACK_MS = 30;

  for (const [engine, where] of [
    [inMemory, 'in memory'],
    [onDisk, 'on disk'],
  ] as const) {
    for (const nodes of [3, 5])
      it(`answer a write ${where} after half a rotation of ${nodes} nodes and a round trip`, async () => {
        const [c, write] = await writing(engine, nodes, HOP_MS);
        const rotationMs = nodes * HOP_MS;
        let sum = 0;
        for (let step = 0; step < 10; step++) {
          await c.run((rotationMs * step) / 10);
          sum += await write();
        }
        assert.ok(sum / 10 <= rotationMs / 2 + 2 * HOP_MS + SLACK_MS, `${sum / 10} ms`);
      });

    it(`answer no write ${where} that a member has not received`, async () => {
      const [c, write] = await writing(engine, 3, 1);
      const until = c.now + 150;
      c.network.filter = (_, to, bytes) => c.now >= until || to !== 3 || bytes[3] !== PacketType.mcast;
      assert.ok((await write()) >= 150);
    });

    it(`may all be lost, for writes ${where}`, async () => {
      const [c, write] = await writing(engine, 3, 0.2);
      let lost = 0;
      c.network.filter = (_from, _to, bytes) => !isAck(bytes) || ++lost < 0;
      for (let count = 0; count < 5; count++) assert.ok((await write()) < 300);
      assert.ok(lost >= 10);
      assert.equal((await agreed(c, engine)).counts.get('n'), 45);
    });
  }

  it('wait for the disks of a majority, and for no other', async () => {
    const [c, write] = await writing(onDisk, 3, 1);
    c.disk(3).latency = 5000;
    assert.ok((await write()) < 100);
    c.disk(1).latency = 500;
    assert.ok((await write()) >= 500);
  });
});

describe('the early hold of the token', function () {
  this.timeout(60_000);

  for (const node of [1, 2, 3])
    it(`costs an infrequent write on node ${node} at most five rotations, and never a hold`, async () => {
      const [c, write] = await writing(onDisk, 3, 0.1, node);
      await c.run(100);
      let tokens = 0;
      c.network.filter = (_from, _to, bytes) => bytes[3] !== PacketType.orfToken || ++tokens > 0;
      for (let count = 0; count < 20; count++) {
        assert.ok((await write()) < 40);
        await c.run(50);
      }
      assert.ok(tokens <= 20 * 5 * 3, `${tokens} tokens`);
    });
});
