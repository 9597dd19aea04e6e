import assert from 'node:assert/strict';
import {
  DATA_HEADER,
  PING_SIZE,
  PacketKind,
  clusterTag,
  writeDataHeader,
  writePing,
  writeTag,
} from '../dist/packet.js';
import { FakeRing, type FakeRingOptions } from './fake-ring.js';
import type { KnetNode } from './knet-node.js';

/** Node 1 of a simulated network with two links. The test writes the packets of node 2, which is not running. */
class Receiver {
  readonly node: KnetNode;

  private constructor(readonly ring: FakeRing) {
    this.node = ring.nodes[0]!;
  }

  static async start(options?: FakeRingOptions): Promise<Receiver> {
    const receiver = new Receiver(new FakeRing({ nodes: 3, links: 2, ...options }));
    await receiver.node.open();
    receiver.ring.time.run(1);
    return receiver;
  }

  take(packet: Uint8Array, link = 0, host = 2): void {
    this.ring.network.inject(`10.0.${link}.${host}`, `10.0.${link}.1`, 5405 + link, packet);
  }

  /** Returns whether the node delivers a frame with this number. */
  delivers(number: number, link = 0): boolean {
    const packet = new Uint8Array(DATA_HEADER + 1);
    writeDataHeader(packet, 0, 2, number, 0, true, 1, 0);
    this.take(packet, link);
    return this.node.frames.splice(0).length > 0;
  }

  /** Node 2 reports the number of its newest frame in a periodic ping. */
  pinged(number: number, link = 0): void {
    this.take(ping({ number, link }), link);
  }

  /** Node 2 reports that number in one of the pings that it sends after every 8191 frames. */
  announced(number: number): void {
    this.take(ping({ number, regular: false }));
  }

  /** Node 2 answers a ping that left this many milliseconds ago. */
  ponged(age = 0, link = 0): void {
    const packet = ping({ link, time: this.ring.time.now - age });
    packet[1] = PacketKind.pong;
    this.take(packet, link);
  }

  get drops(): Record<string, number> {
    const counted = [...this.node.transport.counters()].filter(
      ([name, n]) => name.startsWith('rx_dropped') && n > 0,
    );
    return Object.fromEntries(counted.map(([name, count]) => [name.split('.')[1]!, count]));
  }

  get pongsSent(): number {
    return this.ring.network.sent.filter(({ bytes }) => bytes[1] === PacketKind.pong).length;
  }
}

function ping({ sender = 2, link = 0, time = 0, number = 0, regular = true } = {}): Uint8Array {
  const packet = new Uint8Array(PING_SIZE);
  writePing(packet, 0, sender, link, time, number, regular);
  return packet;
}

describe('a repeated frame', () => {
  let receiver: Receiver;

  beforeEach(async () => {
    receiver = await Receiver.start();
    assert.ok(receiver.delivers(10));
  });

  it('is dropped on either link, while the pings of its sender show no restart', () => {
    for (const number of [10, 10, 11, 30_000, 60_000, 5]) {
      receiver.pinged(number);
      assert.deepEqual([receiver.delivers(10), receiver.delivers(10, 1)], [false, false], `${number}`);
    }
    assert.deepEqual(receiver.drops, { double: 12 });
  });

  it('is dropped after a late ping on another link', () => {
    receiver.pinged(10);
    receiver.pinged(0, 1);
    receiver.pinged(9, 1);
    assert.ok(!receiver.delivers(10));
  });

  it('counts as new once a ping reports that the sender has sent no frame yet', () => {
    receiver.pinged(0);
    assert.ok(receiver.delivers(10, 1));
    receiver.pinged(0);
    assert.ok(!receiver.delivers(10, 1));
  });

  it('counts as new once the number in the pings of a link has gone back', () => {
    for (const number of [10, 9]) receiver.pinged(number);
    assert.ok(receiver.delivers(10));
  });

  it('counts as new after two different announcements without data in between, because the numbers wrap around', () => {
    for (const number of [8191, 8191]) receiver.announced(number);
    assert.ok(!receiver.delivers(10));
    receiver.announced(2 * 8191);
    assert.ok(!receiver.delivers(10));
    for (const number of [3 * 8191, 4 * 8191]) receiver.announced(number);
    assert.ok(receiver.delivers(10));
  });

  it('is dropped after a reload, which keeps the state of the links', () => {
    for (let i = 0; i < 3; i++) receiver.ponged();
    receiver.node.transport.reconfigure(receiver.node.context());
    assert.deepEqual([receiver.delivers(10), receiver.node.peer(2).up], [false, true]);
  });

  it('counts as new once all links to its sender have gone down, but not while one is up', () => {
    const { node, ring } = receiver;
    for (const link of [0, 0, 0, 1, 1, 1]) receiver.ponged(0, link);
    while (node.peer(2, 0).up) {
      ring.time.run(100);
      receiver.ponged(0, 1);
    }
    assert.ok(!receiver.delivers(10));
    ring.time.run(6000);
    assert.ok(receiver.delivers(10));
  });
});

describe('a node that receives packets', () => {
  it('does not let stale pongs bring a link up, unlike a fresh pong and data', async () => {
    const receiver = await Receiver.start({ link: { pingTimeout: 500 } });
    for (const age of [501, 501, 501, -1]) receiver.ponged(age);
    receiver.delivers(1);
    assert.deepEqual([receiver.node.peer(2).up, receiver.drops], [false, { stale_pong: 4 }]);
    receiver.ponged(500);
    receiver.delivers(2);
    assert.deepEqual([receiver.node.peer(2).up, receiver.drops], [true, { stale_pong: 4 }]);
  });

  it('answers no ping that comes from another address, link or node than it names', async () => {
    const receiver = await Receiver.start();
    receiver.take(ping(), 0, 3);
    receiver.take(ping(), 1);
    receiver.take(ping({ sender: 9 }));
    assert.deepEqual([receiver.pongsSent, receiver.drops], [0, { source: 1, link: 1, node: 1 }]);
    receiver.take(ping());
    assert.equal(receiver.pongsSent, 1);
  });

  it('accepts no packet over a link on which its sender has no address', async () => {
    const receiver = await Receiver.start();
    const { node } = receiver;
    const members = node.members.map((one) =>
      one.nodeId === 2 ? { ...one, links: one.links!.slice(0, 1) } : one,
    );
    const context = node.context({}, undefined, members);
    node.transport.reconfigure({ ...context, totem: { ...context.totem, blockUnlistedIps: false } });
    assert.deepEqual([receiver.delivers(1, 1), receiver.delivers(1, 0)], [false, true]);
    assert.deepEqual(receiver.drops, { source: 1 });
  });

  it('answers no ping of a cluster with another name, and logs that', async () => {
    const receiver = await Receiver.start({ settings: { comparesClusterNames: true } });
    for (const name of ['test2', 'test']) {
      const packet = ping();
      writeTag(packet, 0, clusterTag(name));
      receiver.take(packet);
    }
    receiver.ring.time.run(20);
    assert.deepEqual([receiver.pongsSent, receiver.drops], [1, { node: 1 }]);
    assert.match(receiver.node.logged.join('\n'), /Node 2 is ignored: its cluster name/);
  });

  it('counts malformed packets, and greetings that it does not expect', async () => {
    const receiver = await Receiver.start();
    receiver.take(ping().subarray(0, -1));
    for (const kind of [0x99, PacketKind.greeting]) receiver.take(ping().fill(kind, 1, 2));
    assert.deepEqual(receiver.drops, { short: 1, kind: 2 });
  });

  it('learns a member from its sealed greetings', async () => {
    const settings = { cipher: 'aes256', hash: 'sha256', learnsMembers: true } as const;
    const ring = new FakeRing({ settings, key: new Uint8Array(256).fill(7) });
    const node = ring.nodes[0]!;
    node.transport.setMembers(node.members.slice(0, 1));
    await ring.open();
    ring.time.run(1000);
    assert.deepEqual([node.peer(2).up, node.counter('rx_dropped.kind')], [true, 0]);
  });

  it('waits a second timeout for the pongs of a link, unless another link to that member answers', async () => {
    for (const other of ['answers', 'falls silent', 'is down']) {
      const receiver = await Receiver.start({ link: { pingInterval: 10, pingTimeout: 200 } });
      for (const link of other === 'is down' ? [0, 0, 0] : [0, 0, 0, 1, 1, 1]) receiver.ponged(0, link);
      for (let time = 0; time < 300; time += 5) {
        receiver.ring.time.run(5);
        if (other === 'answers') receiver.ponged(0, 1);
      }
      assert.equal(receiver.node.peer(2).up, other !== 'answers', other);
    }
  });

  it('knows nothing of a link after a reload has given it another port', async () => {
    const receiver = await Receiver.start();
    const { node } = receiver;
    for (let i = 0; i < 3; i++) receiver.ponged();
    const links = node.settings.links.map((link) => ({ ...link, port: link.port + 100 }));
    node.transport.reconfigure(node.context({ links }));
    assert.equal(node.peer(2).up, false);
  });

  it('finds the MTU of a link with probes and their replies', async () => {
    const ring = await new FakeRing().settle();
    assert.equal(ring.nodes[0]!.peer(2).mtu, 1500 - 28 - PING_SIZE);
  });
});

describe('packets that a node cannot open', () => {
  const SEALED = {
    settings: { cipher: 'aes256', hash: 'sha256' },
    key: new Uint8Array(256).fill(7),
  } as const;
  const suspects = ({ node }: Receiver, link = 0): number[] =>
    node.link(link).peers!.flatMap(({ nodeId, code }) => (code === 'keyMismatch' ? nodeId : []));

  it('are blamed on the key of the node at their address, whether this node has a key or not', async () => {
    for (const [options, drops] of [
      [SEALED, { seal: 1 }],
      [{}, { version: 1 }],
    ] as const) {
      const receiver = await Receiver.start(options);
      receiver.take(new Uint8Array(64).fill(9));
      assert.deepEqual([suspects(receiver), receiver.drops], [[2], drops]);
    }
  });

  describe('from an address that several nodes share', () => {
    let receiver: Receiver;
    const unopened = (host = 2): void => receiver.take(new Uint8Array(64).fill(9), 0, host);

    /** Nodes 2 and 3 share the addresses of host 2, and node 4 has its own. */
    async function start(blockUnlistedIps = true): Promise<void> {
      receiver = await Receiver.start({
        nodes: 4,
        settings: { learnsMembers: true },
        link: { pingInterval: 100, pingTimeout: 200 },
      });
      const { node } = receiver;
      const links = node.members[1]!.links!.map((end) => ({ ...end, port: 6000 }));
      const members = node.members.map((one) => (one.nodeId === 3 ? { ...one, links } : one));
      const context = node.context({}, undefined, members);
      node.transport.reconfigure({ ...context, totem: { ...context.totem, blockUnlistedIps } });
      receiver.ring.time.run(1);
    }

    it('are blamed on the nodes there that do not answer, on that link only', async () => {
      await start();
      unopened();
      assert.deepEqual([suspects(receiver), suspects(receiver, 1)], [[2, 3], []]);
    });

    it('are not confused with packets from an address outside the nodelist', async () => {
      await start();
      unopened(9);
      assert.deepEqual([suspects(receiver), receiver.drops], [[], { version: 1 }]);
    });

    it('are blamed on nobody if the node accepts packets from any address', async () => {
      await start(false);
      unopened();
      assert.deepEqual(suspects(receiver), []);
    });

    it('are not blamed on a node that stops later, until the first suspect has been silent for two timeouts', async () => {
      await start();
      for (let i = 0; i < 3; i++) receiver.ponged();
      for (const pause of [1, 399, 399, 399]) {
        receiver.ring.time.run(pause);
        unopened();
      }
      assert.deepEqual([receiver.node.peer(2).up, suspects(receiver)], [false, [3]]);
      receiver.ring.time.run(400);
      unopened();
      assert.deepEqual(suspects(receiver), [2, 3]);
    });
  });
});
