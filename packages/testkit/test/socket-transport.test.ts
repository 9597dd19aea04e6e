import assert from 'node:assert/strict';
import { SlabPool } from '@coterie/sdk';
import { SendQueue } from '@coterie/sdk/transport';
import { cluster, socketTransports, type SocketTransport } from '@coterie/testkit';
import { Counters, Inbox, type Machine, type UdpSocket } from '@coterie/udp-sockets';

const PORT = 5405;

/** What nodes 1 and 2 have instead of a ring: a socket each on link 1, and what came there. */
async function pair(port = PORT, dontFragment = false) {
  const machines = new Map<number, Machine>();
  const spying: SocketTransport = {
    name: 'udpu',
    make: (machine, ports) => {
      machines.set(ports.context.nodeId, machine);
      return socketTransports.udpu.make(machine, ports);
    },
  };
  const c = cluster({ nodes: 2, transport: spying });
  c.start();
  const received: string[] = [];
  const refused: string[] = [];
  const open = async (node: number) => {
    const counters = new Counters();
    const queue = new SendQueue();
    const inbox = new Inbox(({ slab, count, offsets, lengths }) => {
      const one = (_: unknown, i: number) =>
        Buffer.from(slab.bytes.subarray(offsets[i]!, offsets[i]! + lengths[i]!)).toString('latin1');
      received.push(Array.from({ length: count }, one).join('+'));
    });
    const bind = { address: `11.0.0.${node}`, port };
    const socket = await machines.get(node)!.open({
      bind,
      share: false,
      broadcast: false,
      multicast: undefined,
      counters,
      queue,
      inbox,
      refused: (code) => refused.push(code),
      dontFragment,
    });
    return { socket, queue, counters };
  };
  const [one, two] = [await open(1), await open(2)];
  one.socket.setPeers([{ address: '11.0.0.2', port }]);
  const send = (...texts: string[]) => {
    for (const text of texts) {
      const slab = new SlabPool(text.length, 0).take();
      slab.bytes.set(Buffer.from(text, 'latin1'));
      one.queue.push(0, slab, 0, text.length);
    }
    one.socket.send(one.queue);
    one.queue.clear();
  };
  return { c, machines, one, two, received, refused, send };
}

describe('Simulated UDP sockets', () => {
  it('carry datagrams over their link, and hand over together what came together', async () => {
    const { c, received, send } = await pair();
    c.network.jitter = 0;
    send('a', 'b');
    await c.run(10);
    send('c');
    await c.run(10);
    assert.deepEqual(received, ['a+b', 'c']);
  });

  it('lose what their link loses, one way or both, while the other link is sound', async () => {
    const { c, received, send } = await pair();
    await c.settled();
    c.network.cutOneWay(2, 1, 1);
    send('there');
    c.network.cutOneWay(1, 2, 1);
    send('lost');
    await c.run(5000);
    assert.deepEqual(received, ['there']);
    assert.ok(c.stable);
    assert.equal(c.node(1).view?.members.length, 2);
    c.network.heal();
    send('healed');
    c.network.line(1, 2, 1).loss = 1;
    send('lost');
    await c.run(10);
    assert.deepEqual(received, ['there', 'healed']);
  });

  it('take longer, and change a bit, where their link does', async () => {
    const { c, received, send } = await pair();
    Object.assign(c.network.line(1, 2, 1), { delay: 100, damage: 1 });
    send('abc');
    await c.run(99);
    assert.deepEqual(received, []);
    await c.run(2);
    const damaged = received.join('');
    const bits = [...'abc'].map((char, i) => char.charCodeAt(0) ^ damaged.charCodeAt(i));
    assert.equal(bits.filter((changed) => changed !== 0).length, 1);
  });

  it('keep what comes while their process does not run, until the buffer is full', async () => {
    const { c, received, send } = await pair();
    c.network.largestBuffer = 212_992;
    c.node(2).process.pause(1000);
    for (let i = 0; i < 300; i++) send('x'.repeat(1000));
    await c.run(999);
    assert.equal(received.length, 0);
    await c.run(10);
    const count = received.join('+').split('+').length;
    assert.ok(count > 100 && count < 130, `${count} datagrams`);
  });

  it('are refused a place that is taken or not theirs, and get that of a process that died', async () => {
    const { c, machines } = await pair(7000);
    const options = {
      share: false,
      broadcast: false,
      multicast: undefined,
      counters: new Counters(),
      queue: new SendQueue(),
      inbox: undefined,
      refused: () => undefined,
    };
    const open = (node: number, address: string): Promise<UdpSocket> =>
      machines.get(node)!.open({ ...options, bind: { address, port: 7000 } });
    await assert.rejects(open(1, '11.0.0.1'), { code: 'EADDRINUSE' });
    await assert.rejects(open(1, '11.0.0.2'), { code: 'EADDRNOTAVAIL' });
    c.restart(1);
    await open(1, '11.0.0.1');
  });

  it('refuse what is too long for their interface, and lose what is for their way, if it must not be cut', async () => {
    const { c, one, received, refused, send } = await pair(PORT, true);
    const [fits, tooLong] = ['x'.repeat(1472), 'x'.repeat(1473)];
    send(fits, tooLong);
    await c.run(10);
    assert.deepEqual([received.length, refused], [1, ['EMSGSIZE']]);
    assert.equal(one.counters.get('tx_dropped.too_long'), 1);
    c.network.line(1, 2, 1).mtu = 1000;
    send(fits, 'short');
    await c.run(10);
    assert.equal(received[1], 'short');
  });

  it('receive from unlisted nodes, and duplicates', async () => {
    const { c, received, two, send } = await pair();
    send('a');
    await c.run(10);
    c.network.intrude(1, 2, 1);
    await c.run(10);
    c.network.intrude(1, 2, 1, Buffer.from('b'));
    await c.run(10);
    assert.deepEqual(received.join('+'), 'a+a+b');
    two.socket.setSources([{ address: '11.0.0.1', nodeId: 1 }]);
    c.network.intrude(1, 2, 1, Buffer.from('c'), '11.0.0.9');
    await c.run(10);
    assert.equal(two.socket.stranger(), '11.0.0.9');
    assert.equal(received.join('+'), 'a+a+b');
  });

  it('cannot send while their interface is down', async () => {
    const { c, received, refused, send } = await pair();
    c.network.interface(1, 1).up = false;
    send('a');
    c.network.interface(1, 1).up = true;
    c.network.interface(2, 1).up = false;
    send('b');
    await c.run(10);
    assert.deepEqual([refused, received], [['ENETUNREACH'], []]);
  });
});

describe('A real transport in the simulated cluster', function () {
  this.timeout(20_000);

  it('forms rings, and notices when it is cut off and when its interface is gone', async () => {
    const c = cluster({ nodes: 3, transport: 'udpu' });
    c.start();
    await c.settled();
    c.partition([1], [2, 3]);
    await c.settled();
    assert.deepEqual(c.node(3).view?.members, [2, 3]);
    c.heal();
    await c.runUntil(() => c.stable && c.node(1).view?.members.length === 3);
    c.network.interface(3, 0).up = false;
    await c.run(5000);
    assert.deepEqual([c.node(3).view?.members, c.node(1).view?.members], [[3], [1, 2]]);
    c.network.interface(3, 0).up = true;
    await c.settled();
    assert.deepEqual(c.node(1).view?.members, [1, 2, 3]);
  });

  it('gives the same trace for the same seed', async () => {
    const hash = async (seed: number) => {
      const c = cluster({ nodes: 3, transport: 'udpu', seed });
      Object.assign(c.network, { duplication: 0.1, reordering: 0.1 });
      c.network.losses.push({ rate: 0.05 }, { rate: 0.2, kinds: ['token'] });
      c.start();
      await c.run(3000);
      return c.trace.hash();
    };
    assert.equal(await hash(5), await hash(5));
    assert.notEqual(await hash(5), await hash(6));
  });
});
