import assert from 'node:assert/strict';
import { FakeRing } from './fake-ring.js';
import { frame, type KnetNode } from './knet-node.js';

/** The MTU that is shown for packets in clear on a path of this MTU. libknet reserves room for its longest header, of 26 bytes. */
const content = (mtu: number): number => mtu - 20 - 8 - 26;

describe('the MTU of a link of knet', () => {
  it('is found at once if it is a usual one', async () => {
    for (const mtu of [1280, 1500, 9000]) {
      const ring = new FakeRing();
      ring.network.mtu = mtu;
      await ring.open();
      const took = ring.time.until(() => ring.nodes[0]!.peer(2).mtu === content(mtu));
      assert.ok(took < 200, `${mtu}: ${took} ms, ${ring.nodes[0]!.peer(2).mtu}`);
    }
  });

  it('is found to the byte if too long packets get lost in transit', async () => {
    const ring = new FakeRing();
    ring.network.passes = ({ size }) => size <= 1437;
    await ring.open();
    const took = ring.time.until(() => ring.nodes[0]!.peer(2).mtu === content(1437));
    assert.ok(took < 5000, `${took} ms`);
  });

  it('shrinks within 3 seconds if a path carries less than before without an error', async () => {
    for (let phase = 0; phase < 1000; phase += 110) {
      const ring = await new FakeRing({ nodes: 3 }).settle();
      const [a, b, c] = ring.nodes as [KnetNode, KnetNode, KnetNode];
      ring.time.run(phase);
      ring.network.passes = ({ to, size }) => to !== '10.0.0.3' || size <= 1000;
      let number = 0;
      const took = ring.time.until(() => {
        if (ring.time.now % 100 < 1) a.broadcast(frame(++number, 8000));
        return c.frames.length > 0;
      });
      assert.ok(took < 1500, `${took} ms`);
      assert.equal(a.peer(3).up, true);
      assert.ok(ring.time.until(() => a.peer(3).mtu === content(1000)) < 5000);
      assert.equal(a.peer(2).mtu, content(1500));
      assert.ok(b.frames.length > 0);
    }
  });

  it("follows that of this node's interface, down and up again", async () => {
    const ring = await new FakeRing().settle();
    const [a, b] = ring.nodes as [KnetNode, KnetNode];
    ring.network.mtu = 1200;
    a.broadcast(frame(1, 5000));
    const took = ring.time.until(() => a.peer(2).mtu === content(1200));
    assert.ok(took < 300, `${took} ms`);
    a.broadcast(frame(2, 5000));
    ring.time.run(5);
    assert.deepEqual(b.numbers, [2]);
    ring.network.mtu = 1500;
    assert.ok(ring.time.until(() => a.peer(2).mtu === content(1500)) <= 31_000);
  });

  it('is the one that the administrator has set', async () => {
    const ring = await new FakeRing({ settings: { mtu: 1400 } }).settle();
    const [a] = ring.nodes as [KnetNode];
    assert.equal(a.peer(2).mtu, content(1400));
    assert.equal(a.counter('tx_dropped.too_long'), 0);
    a.transport.reconfigure(a.context({ mtu: 0 }));
    ring.time.run(1000);
    assert.equal(a.peer(2).mtu, content(1500));
  });

  for (const [before, after] of [
    [9216, 9000],
    [9000, 8999],
    [65_535, 20_000],
    [1500, 576],
  ] as const) {
    for (const where of ['the interface', 'a switch'] as const) {
      it(`falls from ${before} to ${after} at ${where}, and rises again`, async () => {
        const ring = new FakeRing();
        ring.network.mtu = before;
        const [a, b] = (await ring.settle()).nodes as [KnetNode, KnetNode];
        assert.equal(a.peer(2).mtu, content(before));
        const limit = (mtu: number): void => {
          if (where === 'the interface') ring.network.mtu = mtu;
          else ring.network.passes = ({ size }) => size <= mtu;
        };
        limit(after);
        for (let number = 1; number <= 15; number++) {
          a.broadcast(frame(number, 40_000));
          ring.time.run(100);
        }
        assert.equal(b.numbers.at(-1), 15);
        ring.time.run(10_000);
        assert.equal(a.peer(2).mtu, content(after));
        assert.ok(a.logged.some((line) => line.endsWith(`MTU: ${after} bytes instead of ${before}`)));
        limit(before);
        ring.time.run(35_000);
        assert.equal(a.peer(2).mtu, content(before));
      });
    }
  }

  it('is smaller than the one that the administrator has set while the path carries less', async () => {
    const ring = new FakeRing({ settings: { mtu: 1400 } });
    ring.network.passes = ({ size }) => size <= 1300;
    const [a] = (await ring.settle()).nodes as [KnetNode];
    ring.time.run(3000);
    assert.equal(a.peer(2).mtu, content(1300));
    assert.match(a.logged.join('\n'), /smaller MTU than totem.knet_mtu \(1400\): packets have up to 1300/);
    ring.network.passes = () => true;
    ring.time.run(35_000);
    assert.equal(a.peer(2).mtu, content(1400));
  });

  it('does not shrink when a link is cut', async () => {
    const ring = await new FakeRing({ links: 2 }).settle();
    const [a] = ring.nodes as [KnetNode];
    const before = ring.network.passes;
    ring.cut(0, 2);
    ring.time.run(1000);
    ring.network.passes = before;
    ring.time.run(100);
    assert.equal(a.peer(2).up, true);
    assert.equal(a.peer(2).mtu, content(1500));
  });
});
