import assert from 'node:assert/strict';
import { Prng } from '@coterie/testkit/simulation';
import { FakeRing } from './fake-ring.js';
import { frame, type KnetNode } from './knet-node.js';

const about = (node: KnetNode): string[] => node.logged.filter((line) => line.includes('Segmented sends'));

/** Makes the segmented sends of node 1 vanish on link 0. */
function loseSegmented({ network }: FakeRing): void {
  network.passes = ({ from, segmented }) => !(segmented && from === '10.0.0.1');
}

function arrives(ring: FakeRing, number: number): boolean {
  const [a, b] = ring.nodes as [KnetNode, KnetNode];
  a.broadcast(frame(number, 20_000));
  ring.time.run(2);
  return b.numbers.includes(number);
}

describe('segmented sends of knet that vanish', () => {
  it('are noticed as soon as the link is up', async () => {
    const ring = new FakeRing();
    loseSegmented(ring);
    const [a] = (await ring.open()).nodes as [KnetNode];
    ring.time.until(() => a.isConnected);
    ring.time.run(20);
    assert.ok(arrives(ring, 1));
  });

  it('are noticed within a ping interval, by the node at fault only, and no link goes down', async () => {
    const ring = await new FakeRing({ nodes: 3 }).settle();
    loseSegmented(ring);
    assert.ok(!arrives(ring, 1));
    ring.time.run(950);
    assert.ok(arrives(ring, 2));
    ring.time.run(60_000);
    assert.deepEqual(
      ring.nodes.map((node) => about(node).length),
      [1, 0, 0],
    );
    assert.match(about(ring.nodes[0]!)[0]!, /on link 0 do not reach node \d, but single packets do/);
    assert.ok(ring.nodes.every(({ logged }) => !logged.some((line) => line.endsWith('is down'))));
  });

  it('are probed less often on an idle link, and noticed within a ping interval of their use', async () => {
    const ring = await new FakeRing().settle();
    const probesInHalfAMinute = (): number => {
      ring.network.sent.length = 0;
      ring.time.run(30_000);
      return ring.network.sent.filter(({ segmented }) => segmented).length;
    };
    const atFirst = probesInHalfAMinute();
    assert.ok(probesInHalfAMinute() < atFirst / 2);
    ring.network.sent.length = 0;
    ring.time.until(() => ring.network.sent.some(({ from, segmented }) => segmented && from === '10.0.0.1'));
    ring.time.run(10);
    loseSegmented(ring);
    ring.nodes[0]!.broadcast(frame(1, 2000));
    ring.time.run(950);
    assert.equal(about(ring.nodes[0]!).length, 1);
  });

  it('stay in use on other links, and are used again when they arrive', async () => {
    const ring = await new FakeRing({ links: 2, settings: { linkMode: 'active' } }).settle();
    const segmentedFrom = (number: number): string[] => {
      ring.network.sent.length = 0;
      ring.nodes[0]!.broadcast(frame(number, 20_000));
      return [...new Set(ring.network.sent.flatMap(({ from, segmented }) => (segmented ? [from] : [])))];
    };
    loseSegmented(ring);
    ring.time.run(1000);
    assert.deepEqual(segmentedFrom(1), ['10.0.1.1']);
    ring.network.passes = () => true;
    ring.time.run(30_000);
    assert.deepEqual(segmentedFrom(2), ['10.0.0.1', '10.0.1.1']);
    assert.equal(about(ring.nodes[0]!)[1], 'Segmented sends on link 0 arrive again');
  });

  it('are not blamed for random loss, a small MTU or a cut', async () => {
    const ring = await new FakeRing().settle();
    const random = new Prng(1);
    const faults: (typeof ring.network.passes)[] = [
      () => !random.chance(0.3),
      ({ size }) => size <= 600,
      () => false,
    ];
    for (const fault of faults) {
      ring.network.passes = fault;
      ring.time.run(300_000);
    }
    assert.deepEqual(ring.nodes.flatMap(about), []);
  });
});
