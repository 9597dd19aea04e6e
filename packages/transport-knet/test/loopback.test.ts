import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { until } from '@coterie/test-support';
import { frame, type KnetNode } from './knet-node.js';
import { connected, makeRing, type RingOptions } from './ring.js';

const key = randomBytes(256);
const sealed: RingOptions = { key, settings: { cipher: 'aes256', hash: 'sha256' } };

for (const sockets of ['native', 'dgram'] as const) {
  for (const [how, options] of [
    ['unencrypted', {}],
    ['sealed', sealed],
  ] as const) {
    describe(`knet over ${sockets} sockets, ${how}`, () => {
      let nodes: KnetNode[] = [];
      const ring = async (more: RingOptions): Promise<KnetNode[]> => {
        nodes = await makeRing({ sockets, ...options, ...more });
        await Promise.all(nodes.map((node) => node.open()));
        await connected(nodes);
        return nodes;
      };

      afterEach(() => Promise.all(nodes.map((node) => node.transport.close())));

      it('delivers frames of all sizes with their target', async () => {
        const [a, b] = (await ring({})) as [KnetNode, KnetNode];
        const sizes = [17, 100, 1400, 1459, 8000, 65_491, 65_536];
        for (const [number, size] of sizes.entries()) {
          a.broadcast(frame(number, size));
          await until(() => b.frames.length > number, `frame ${number}`);
        }
        assert.deepEqual(
          b.frames,
          sizes.map((size, number) => frame(number, size, 0)),
        );
        assert.deepEqual(new Set(b.senders), new Set([1]));
        assert.equal(a.frames.length, 0);
        b.unicast(1, frame(9, 70));
        await until(() => a.frames.length === 1, 'the unicast');
        assert.deepEqual(a.frames, [frame(9, 70, 1)]);
      });

      it('delivers a unicast to one of three nodes over two links', async () => {
        const [a, b, c] = (await ring({ nodes: 3, links: 2 })) as [KnetNode, KnetNode, KnetNode];
        a.unicast(2, frame(1, 5000));
        a.broadcast(frame(2, 5000));
        await until(() => b.frames.length === 2 && c.frames.length === 1, 'two frames and one');
        assert.deepEqual(b.numbers, [1, 2]);
        assert.deepEqual(c.numbers, [2]);
      });
    });
  }
}
