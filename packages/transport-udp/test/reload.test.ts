import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { freeUdpPorts, until } from '@coterie/test-support';
import { packet, TestNode } from './node.js';
import { overBothSockets } from './sockets.js';

for (const name of ['udpu', 'udp'] as const) {
  overBothSockets(`a reload of ${name}`, (_path, track) => {
    async function open(downcheck: number): Promise<TestNode> {
      const [, port] = (await freeUdpPorts(2)) as [number, number];
      const settings = { downcheck, interface: { mcastport: port, ttl: 0 } };
      const node = new TestNode(name, 1, [{ nodeId: 1, address: '127.0.0.1', port }], settings);
      track(node);
      return node.open();
    }

    async function sendUnlisted(to: TestNode): Promise<void> {
      const stranger = createSocket('udp4');
      stranger.bind({ address: '127.0.0.9', port: 0 });
      await once(stranger, 'listening');
      await new Promise((sent) => stranger.send(packet(1, 30), to.member.port, '127.0.0.1', sent));
      stranger.close();
    }

    it('switches block_unlisted_ips off and on', async () => {
      const node = await open(20);
      node.reload({ blockUnlistedIps: false });
      await sendUnlisted(node);
      await until(() => node.packets.length === 1, 'the packet');
      node.reload({ blockUnlistedIps: true });
      await sendUnlisted(node);
      await until(() => node.counter('rx_dropped.unlisted') === 1, 'the drop');
    });

    it('shortens downcheck without waiting for the old interval', async () => {
      const node = await open(3_600_000);
      await sendUnlisted(node);
      await until(() => node.counter('rx_dropped.unlisted') === 1, 'the drop');
      node.reload({ downcheck: 20 });
      await until(
        () => node.logged.some((line) => line.includes('127.0.0.9')),
        'the report of the next check',
      );
    });
  });
}
