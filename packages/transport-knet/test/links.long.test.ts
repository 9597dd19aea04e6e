import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type KnetLinkSettings, type Member, value } from '@coterie/sdk';
import { FakeRing } from './fake-ring.js';
import { frame, type KnetNode } from './knet-node.js';

describe('links of knet', () => {
  it('come up as soon as both nodes are running', async () => {
    const ring = await new FakeRing({ nodes: 3, links: 2 }).open();
    const took = ring.time.until(() => ring.nodes.every((node) => node.isConnected));
    assert.ok(took < 300, `${took} ms`);
  });

  it('lose frames for less than the token timeout when one of two is cut, even in the first second', async () => {
    for (const age of [200, 1000, 20_000]) {
      for (let phase = 0; phase < 1000; phase += 190) {
        const ring = await new FakeRing({ nodes: 3, links: 2 }).open();
        ring.time.run(age + phase);
        ring.cut(0, 3);
        const [a, , c] = ring.nodes as [KnetNode, KnetNode, KnetNode];
        // The ring sends a lost token again at each token_retransmit.
        let number = 0;
        const took = ring.time.until(() => {
          if (ring.time.now % 869 < 1) a.unicast(3, frame(++number, 70));
          return c.frames.length > 0;
        });
        assert.ok(took < 2500, `${took} ms, cut ${age + phase} ms after the start`);
      }
    }
  });

  it('go down when a member stops answering, give the reason, and come back', async () => {
    const ring = await new FakeRing({ links: 2 }).settle();
    const [a] = ring.nodes as [KnetNode];
    const before = ring.network.passes;
    ring.cut(0, 2);
    assert.ok(ring.time.until(() => !a.peer(2).up) < 3000);
    ring.time.run(5000);
    assert.match(a.peer(2).reason!, /^no response for [78] s$/);
    assert.equal(a.peer(2, 1).up, true);
    ring.network.passes = before;
    const took = ring.time.until(() => a.peer(2).up);
    assert.ok(took > 1500 && took < 4000, `${took} ms: it may be cut again soon`);
    assert.ok(a.logged.includes('Link 0 to node 2 is down'));
  });

  it('deliver frames sent during a cut that is shorter than the token timeout, if there is only one link', async () => {
    const ring = await new FakeRing().settle();
    const [a, b] = ring.nodes as [KnetNode, KnetNode];
    const before = ring.network.passes;
    ring.cut(0, 2);
    ring.time.run(3000);
    ring.network.passes = before;
    a.broadcast(frame(1, 100));
    ring.time.run(1);
    assert.deepEqual(b.numbers, [1]);
  });

  it('stay up when this process was paused', async () => {
    const ring = await new FakeRing({ links: 2 }).settle();
    const [a] = ring.nodes as [KnetNode];
    // A ping has been sent and not answered.
    ring.time.until(() => ring.network.sent.at(-1)!.from === '10.0.0.1');
    ring.time.freeze(60_000);
    ring.time.run(3000);
    assert.deepEqual(
      a.logged.filter((line) => line.endsWith('down')),
      [],
    );
    assert.ok(a.peer(2).up && a.peer(2, 1).up);
  });

  it('are chosen by priority and then by number, also when a better one comes back', async () => {
    const ring = new FakeRing({ links: 3 });
    const [a, b] = ring.nodes as [KnetNode, KnetNode];
    const used = (): string[] => {
      ring.network.sent.length = 0;
      a.broadcast(frame(1, 100));
      return ring.network.sent.map(({ to }) => to);
    };
    await ring.settle();
    assert.deepEqual(used(), ['10.0.0.2']);
    const links = a.settings.links.map((link) => ({ ...link, priority: link.link === 0 ? 1 : 5 }));
    a.transport.reconfigure(a.context({ links }));
    assert.deepEqual(used(), ['10.0.1.2']);
    const before = ring.network.passes;
    ring.cut(1, 2);
    ring.time.run(6000);
    assert.deepEqual(used(), ['10.0.2.2']);
    ring.network.passes = before;
    ring.time.run(6000);
    assert.deepEqual(used(), ['10.0.1.2']);
    assert.equal(b.peer(1).up, true);
  });

  it('all carry each frame with link_mode active, and take turns with rr', async () => {
    for (const linkMode of ['active', 'rr'] as const) {
      const ring = await new FakeRing({ nodes: 3, links: 2, settings: { linkMode } }).settle();
      const [a, b, c] = ring.nodes as [KnetNode, KnetNode, KnetNode];
      ring.network.sent.length = 0;
      for (let number = 0; number < 4; number++) a.broadcast(frame(number, 5000));
      const links = ring.network.sent.map(({ to }) => Number(to.split('.')[2]));
      assert.equal(links.filter((link) => link === 0).length, linkMode === 'rr' ? 16 : 32);
      assert.equal(links.filter((link) => link === 1).length, linkMode === 'rr' ? 16 : 32);
      ring.time.run(1);
      for (const node of [b, c]) assert.deepEqual(node.numbers.sort(), [0, 1, 2, 3]);
    }
  });

  it('are added and removed by a reload, which leaves the others unchanged', async () => {
    const ring = await new FakeRing({ links: 2 }).settle();
    const [a, b] = ring.nodes as [KnetNode, KnetNode];
    const [first, second] = a.settings.links as [KnetLinkSettings, KnetLinkSettings];
    for (const node of ring.nodes) node.transport.reconfigure(node.context({ links: [second] }));
    assert.equal(a.link(0), undefined);
    a.broadcast(frame(1, 100));
    ring.time.run(1);
    assert.deepEqual(b.numbers, [1]);
    for (const node of ring.nodes) node.transport.reconfigure(node.context({ links: [first, second] }));
    await new Promise(setImmediate);
    assert.ok(ring.time.until(() => a.peer(2, 0).up) < 300);
    assert.deepEqual(
      a.logged.filter((line) => line.startsWith('Link 1')),
      ['Link 1 to node 2 is up'],
    );
  });

  it('are reported if a member has no address there', async () => {
    const ring = await new FakeRing({ links: 2 }).settle();
    const [a] = ring.nodes as [KnetNode];
    const [own, other] = a.members as [Member, Member];
    a.transport.setMembers([own, { ...other, links: other.links!.slice(0, 1) }]);
    assert.equal(a.peer(2, 1).reason, 'has no address for link 1');
    assert.equal(a.peer(2, 0).up, true);
    a.transport.setMembers([own]);
    assert.deepEqual(a.link(0).peers, []);
    assert.equal(a.unicast(2, frame(1, 100)), false);
  });
});

describe('a node of knet', () => {
  it('is accepted at once after a restart that the others have not noticed', async () => {
    const ring = await new FakeRing({ nodes: 3 }).settle();
    const [a, , c] = ring.nodes as [KnetNode, KnetNode, KnetNode];
    for (let number = 0; number < 50; number++) c.broadcast(frame(number, 100));
    ring.time.run(10);
    await c.transport.close();
    const again = await ring.make(3).open();
    ring.time.until(() => again.isConnected);
    a.frames.length = 0;
    for (let number = 0; number < 60; number++) again.broadcast(frame(number, 3000));
    ring.time.run(5);
    assert.equal(a.frames.length, 60);
  });

  it('is accepted after a restart even if its first packets got lost', async () => {
    const ring = await new FakeRing({ nodes: 3 }).settle();
    const [a, , c] = ring.nodes as [KnetNode, KnetNode, KnetNode];
    c.broadcast(...Array.from({ length: 200 }, (_, number) => frame(number, 100)));
    // The next ping has the current frame number.
    ring.time.run(1000);
    await c.transport.close();
    const again = await ring.make(3).open();
    ring.network.passes = ({ from, to }) => from !== '10.0.0.3' || to !== '10.0.0.1';
    ring.time.until(() => again.transport.links()[0]!.peers!.some(({ nodeId, up }) => nodeId === 2 && up));
    again.broadcast(frame(0, 3000));
    ring.network.passes = () => true;
    assert.ok(a.transport.links()[0]!.peers!.every(({ up }) => up));
    ring.time.until(() => again.isConnected);
    // The next ping shows that the frame number has gone back.
    ring.time.run(1000);
    a.frames.length = 0;
    for (let number = 0; number < 60; number++) again.broadcast(frame(number, 3000));
    ring.time.run(5);
    assert.equal(a.frames.length, 60);
  });

  it('accepts frames from a member that has long sent frames only to others', async () => {
    const ring = await new FakeRing({ nodes: 3 }).settle();
    const [a, b, c] = ring.nodes as [KnetNode, KnetNode, KnetNode];
    a.broadcast(...Array.from({ length: 100 }, (_, number) => frame(number, 50)));
    for (let number = 0; number < 65_500; number += 100) {
      a.unicast(2, ...Array.from({ length: 100 }, () => frame(number, 50)));
      ring.time.run(1);
    }
    assert.equal(b.frames.length, 100 + 65_500);
    c.frames.length = 0;
    a.broadcast(...Array.from({ length: 100 }, (_, number) => frame(number, 50)));
    ring.time.run(1);
    assert.equal(c.frames.length, 100);
  });

  it('compresses frames that become smaller, if it is configured to', async () => {
    const compression = { model: 'zlib', threshold: 100, level: 6 } as const;
    const ring = await new FakeRing({ settings: { compression } }).settle();
    const [a, b] = ring.nodes as [KnetNode, KnetNode];
    ring.network.sent.length = 0;
    const noise = Buffer.concat([frame(2, 20, 0), randomBytes(2000)]);
    a.broadcast(frame(1, 60_000), noise, frame(3, 50));
    assert.equal(ring.network.sent.length, 1 + 2 + 1);
    ring.time.run(1);
    assert.deepEqual(b.frames, [frame(1, 60_000, 0), noise, frame(3, 50, 0)]);
  });

  it('drops packets with a wrong source, and counts them by reason', async () => {
    const ring = await new FakeRing({ nodes: 3, links: 2 }).settle();
    const [a] = ring.nodes as [KnetNode];
    const { network } = ring;
    const ping = network.sent.find(
      ({ from, to, size }) => from === '10.0.0.2' && to === '10.0.0.1' && size === 54,
    )!;
    const inject = (from: string, change: (bytes: Uint8Array) => void): void => {
      const bytes = ping.bytes.slice();
      change(bytes);
      network.inject(from, '10.0.0.1', 5405, bytes);
    };
    const drops = (): [string, number][] =>
      [...a.transport.counters()].filter(([name, count]) => name.startsWith('rx_dropped') && count > 0);
    assert.deepEqual(drops(), []);
    inject('10.0.0.9', () => undefined);
    inject('10.0.0.3', () => undefined);
    inject('10.0.0.2', (bytes) => void (bytes[3] = 77));
    inject('10.0.0.2', (bytes) => void (bytes[6] = 1));
    inject('10.0.0.2', (bytes) => void (bytes[0] = 2));
    inject('10.0.0.2', (bytes) => void (bytes[1] = 0x99));
    assert.deepEqual(
      new Map(drops()),
      new Map([
        ['rx_dropped.unlisted', 1],
        ['rx_dropped.version', 1],
        ['rx_dropped.kind', 1],
        ['rx_dropped.node', 1],
        ['rx_dropped.source', 1],
        ['rx_dropped.link', 1],
      ]),
    );
  });

  it('does not start if a port is taken, and waits for addresses that it does not have', async () => {
    const ring = await new FakeRing({ links: 2 }).open();
    await assert.rejects(ring.make(1).open(), { code: 'COTERIE_E_UDP_PORT' });
    for (const node of ring.nodes) await node.transport.close();
    const { network } = ring;
    network.absent.add('10.0.1.1');
    const a = await ring.make(1).open();
    await ring.make(2).open();
    assert.deepEqual([a.link(0).up, a.link(1).up], [true, false]);
    assert.equal(a.link(1).reason, '10.0.1.1 is not an address of this machine');
    network.absent.clear();
    ring.time.run(20);
    await new Promise(setImmediate);
    assert.ok(ring.time.until(() => a.peer(2, 1).up) < 300);
    await a.transport.close();
    network.absent.add('10.0.0.1').add('10.0.1.1');
    const early = await ring.make(1).open();
    assert.deepEqual([early.link(0).up, early.link(1).up], [false, false]);
    assert.equal(early.logged.filter((line) => line.includes('is not an address of this machine')).length, 2);
    network.absent.clear();
    ring.time.run(20);
    await new Promise(setImmediate);
    assert.ok(ring.time.until(() => early.peer(2, 0).up && early.peer(2, 1).up) < 300);
  });

  it('has the same statistics as corosync', async () => {
    const ring = await new FakeRing({
      nodes: 3,
      links: 2,
      settings: { cipher: 'aes256', hash: 'sha256' },
      key: randomBytes(128),
    }).settle();
    const [a] = ring.nodes as [KnetNode];
    a.broadcast(frame(1, 3000));
    const statistics = a.transport.statistics();
    const keys = (prefix: string): string[] => [...statistics.keys()].filter((key) => key.startsWith(prefix));
    for (const link of ['node1.link0', 'node2.link0', 'node2.link1', 'node3.link1']) {
      assert.equal(keys(`knet.${link}.`).length, 39);
    }
    assert.equal(keys('knet.handle.').length, 22);
    assert.equal(statistics.size, 5 * 39 + 22);
    assert.deepEqual(statistics.get('knet.node2.link0.connected'), value.u8(1));
    assert.deepEqual(statistics.get('knet.node2.link0.mtu'), value.u32(1397));
    assert.deepEqual(statistics.get('knet.node2.link0.tx_data_packets'), value.u64(3n));
    assert.deepEqual(statistics.get('knet.node2.link1.tx_data_packets'), value.u64(0n));
    a.transport.clearStatistics();
    assert.deepEqual(a.transport.statistics().get('knet.node2.link0.tx_data_packets'), value.u64(0n));
  });
});
