import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mock } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { freeUdpPort, until } from '@coterie/test-support';
import { configurationOf } from '../../dist/configuration.js';
import { Datagrams } from '../../dist/discovery/datagram.js';
import { Discovery } from '../../dist/discovery/discovery.js';
import { FIRST_SPARE, type Claim } from '../../dist/discovery/report.js';
import { PEER_TIMEOUT_MS } from '../../dist/discovery/roster.js';

const DISCOVER = { name: '127.0.0.1', size: 1 };

/** A replica that holds an id on a ring with quorum, and confirms all other claims. */
async function peer(id: number, address: string, port: number): Promise<Disposable> {
  const datagrams = new Datagrams('shop', undefined);
  const socket = createSocket('udp4').bind(port, address);
  await once(socket, 'listening');
  const replica = `peer-${id}`;
  const own = { id, term: 1, since: 0, replica, address, released: false };
  let others: readonly Claim[] = [];
  let to = '';
  let sequence = 0;
  socket.on('message', (bytes) => {
    const heard = datagrams.decode(bytes)!;
    to = heard.replica;
    others = heard.claims.filter((claim) => claim.id !== id);
  });
  const timer = setInterval(() => {
    const report = { replica, address, quorate: [1, FIRST_SPARE], claims: [own, ...others] };
    socket.send(datagrams.encode({ ...report, to, sequence: ++sequence }), port, DISCOVER.name);
  }, 20);
  return {
    [Symbol.dispose]() {
      clearInterval(timer);
      socket.close();
    },
  };
}

describe('discovery', function () {
  this.timeout(60_000);
  afterEach(() => mock.restoreAll());

  it('keeps a voter until its turn has come, unless its process exits', async () => {
    const port = await freeUdpPort();
    const discover = { ...DISCOVER, size: 3 };
    const settings = { quorum: { handover_timeout: 600_000 } };
    const options = { cluster: 'shop', discover, port: port - 1, settings, key: false } as const;
    const configuration = configurationOf(options, { name: 'pod', addresses: [] }, '/');
    const discovery = await Discovery.open(configuration, discover, () => {}, new AbortController().signal);
    assert.ok(discovery);
    // Node 3 is missing, and the spare never takes its id.
    using _voter = await peer(2, '127.0.0.2', port);
    using _spare = await peer(FIRST_SPARE, '127.0.0.3', port);
    try {
      await until(() => discovery.nodes.filter((node) => node.ring0_addr).length === 3, 'both peers');
      discovery.follow({ nodeId: 1, quorate: [1, 2], setNodes: () => undefined });
      const exit = new AbortController();
      const turn = discovery.awaitTurn(exit.signal);
      assert.equal(await Promise.race([turn, delay(200, 'waits')]), 'waits');
      exit.abort();
      await turn;
    } finally {
      await discovery.close();
    }
  });

  it('lists the other spare again after a stall while the node started', async () => {
    const port = await freeUdpPort();
    using _voter = await peer(1, '127.0.0.2', port);
    using _spare = await peer(FIRST_SPARE, '127.0.0.3', port);
    const options = { cluster: 'shop', discover: DISCOVER, port: port - 1, key: false } as const;
    const configuration = configurationOf(options, { name: 'pod', addresses: [] }, '/');
    const discovery = await Discovery.open(configuration, DISCOVER, () => {}, new AbortController().signal);
    assert.ok(discovery);
    try {
      // Alone behind the name, it takes the vote first, and loses it to the earlier claim.
      await until(
        () => discovery.id === FIRST_SPARE + 1 && discovery.nodes.length === 3,
        'the id of a spare',
      );
      let listed: unknown[] = [];
      const now = performance.now.bind(performance);
      mock.method(performance, 'now', () => now() + PEER_TIMEOUT_MS + 1000);
      discovery.follow({
        nodeId: FIRST_SPARE + 1,
        quorate: [],
        setNodes: (nodes) => (listed = nodes.map(({ nodeid }) => nodeid)),
      });
      await until(() => listed.includes(FIRST_SPARE), 'the other spare in the nodelist', 5000);
    } finally {
      await discovery.close();
    }
  });
});
