import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { TlsTransport } from '@acme/tls';
import { SlabPool, type Member } from '@coterie/sdk';
import { members } from './ports.js';

/** Tests behaviour that the conformance tests cannot observe. */
describe('tls on a network', () => {
  let stops: (() => unknown)[];
  let heard: string[];
  beforeEach(() => void ([stops, heard] = [[], []]));
  afterEach(() => Promise.all(stops.map((stop) => stop())));

  async function open(nodeId: number, nodes: readonly Member[]): Promise<TlsTransport> {
    const transport = new TlsTransport({
      ...{ nodeId, members: nodes, name: 'tls', key: Buffer.alloc(128, 'key') },
      totem: {
        ...{ clusterName: 'test', ipVersion: 'ipv4', netmtu: 1500, windowSize: 50 },
        ...{ blockUnlistedIps: true, downcheck: 1000 },
        interface: {
          bindnetaddr: undefined,
          mcastaddr: undefined,
          mcastport: 5405,
          broadcast: false,
          ttl: 1,
        },
      },
    });
    stops.push(() => transport.close());
    await transport.open({
      received: ({ slab, lengths }) => heard.push(Buffer.from(slab.bytes.subarray(0, lengths[0])).toString()),
      linkChanged: () => undefined,
    });
    return transport;
  }

  async function deliver(from: TlsTransport, text: string): Promise<void> {
    const slab = new SlabPool(text.length, 0).take();
    slab.bytes.set(Buffer.from(text));
    while (!heard.includes(text)) {
      from.broadcast(slab, 0, text.length);
      from.flush();
      await setTimeout(25);
    }
  }

  it('fails to open if its port is already in use', async () => {
    const nodes = await members(1);
    await open(1, nodes);
    await assert.rejects(open(1, nodes), /EADDRINUSE/);
  });

  it('encrypts packets, and reconnects when a connection stops responding', async () => {
    const [one, two, between] = (await members(3)) as [Member, Member, Member];
    const sockets: Socket[] = [];
    let wire = '';
    const relay = createServer((near) => {
      const far = connect(two.port, two.address);
      for (const socket of [near, far]) sockets.push(socket.on('error', () => undefined));
      near
        .on('data', (bytes) => (wire += bytes.toString('latin1')))
        .pipe(far)
        .pipe(near);
    });
    await once(relay.listen(between.port, between.address), 'listening');
    stops.push(
      () => relay.close(),
      () => sockets.forEach((socket) => socket.destroy()),
    );
    await open(2, [one, two]);
    const sender = await open(1, [one, { ...two, port: between.port }]);
    await deliver(sender, 'a secret');
    assert.ok(wire.length > 0 && !wire.includes('a secret'));
    for (const socket of sockets) socket.unpipe().pause();
    await deliver(sender, 'after the silence');
  });
});
