import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { describeWith, program, root, rotate, until } from '@coterie/test-support';
import type { Order, State } from '../remote.js';

const SUBNET = '10.213.7';
const MTU = 1400;

function ip(...words: string[]): string {
  return execFileSync('ip', words, { encoding: 'utf8', stdio: 'pipe' });
}

/** A node of remote.ts in a network namespace. */
class RemoteNode {
  private readonly child: ChildProcess;

  constructor(namespace: string, path: string) {
    const program = fileURLToPath(new URL('../remote.js', import.meta.url));
    this.child = spawn('ip', ['netns', 'exec', namespace, process.execPath, program], {
      env: { ...process.env, COTERIE_UDP_SOCKETS: path },
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
  }

  async tell(order: Order): Promise<State> {
    this.child.send(order);
    const [state] = (await once(this.child, 'message')) as [State];
    assert.equal(state.error, undefined);
    return state;
  }

  async until(condition: (state: State) => boolean, what: string): Promise<State> {
    let state!: State;
    await until(
      async () => condition((state = await this.tell({}))),
      () => `${what}; ${JSON.stringify({ ...state, numbers: state.numbers.length })}`,
    );
    return state;
  }

  /** Closes the transport. The process then has to end by itself. */
  async end(): Promise<void> {
    if (this.child.exitCode !== null) return;
    const exit = once(this.child, 'exit');
    this.child.send({ close: true } satisfies Order);
    const [code] = (await exit) as [number | null];
    assert.equal(code, 0);
  }
}

const PATHS = ['native', 'dgram'];

for (const path of PATHS) {
  describeWith([root, program('ip')], `two network namespaces, ${path} sockets`, function () {
    this.timeout(30_000);
    const [here, there] = [`coterie-${process.pid}-1`, `coterie-${process.pid}-2`] as const;
    let nodes: RemoteNode[] = [];

    beforeEach(async () => {
      ip('netns', 'add', here);
      ip('netns', 'add', there);
      ip('-n', here, 'link', 'add', 'ring0', 'type', 'veth', 'peer', 'name', 'ring0', 'netns', there);
      for (const [index, namespace] of [here, there].entries()) {
        ip('-n', namespace, 'addr', 'add', `${SUBNET}.${index + 1}/24`, 'brd', '+', 'dev', 'ring0');
        ip('-n', namespace, 'addr', 'add', `fd77::${index + 1}/64`, 'dev', 'ring0', 'nodad');
        ip('-n', namespace, 'link', 'set', 'ring0', 'mtu', `${MTU}`, 'up');
        ip('-n', namespace, 'link', 'set', 'lo', 'up');
      }
      // The kernel notices the carrier later, and then adds the route for IPv6 multicast. Earlier packets are lost.
      for (const namespace of [here, there])
        await until(() => ip('-n', namespace, '-6', 'route', 'show', 'table', 'local').includes('ff00::/8'));
    });

    afterEach(async () => {
      const all = nodes;
      nodes = [];
      try {
        await Promise.all(all.map((node) => node.end()));
      } finally {
        for (const namespace of [here, there]) {
          try {
            ip('netns', 'del', namespace);
          } catch {
            // beforeEach has failed before it made the namespace.
          }
        }
      }
    });

    async function ring(
      name: 'udp' | 'udpu',
      addresses: readonly string[],
      settings = {},
    ): Promise<RemoteNode[]> {
      const members = addresses.map((address, index) => ({ nodeId: index + 1, address, port: 0 }));
      nodes = [here, there].map((namespace) => new RemoteNode(namespace, path));
      await Promise.all(
        nodes.map((node, index) => node.tell({ open: [name, index + 1, members, settings] })),
      );
      return nodes;
    }

    const v4 = [`${SUBNET}.1`, `${SUBNET}.2`];
    const transports: [string, 'udp' | 'udpu', string[], object][] = [
      ['udpu, IPv4', 'udpu', v4, {}],
      ['udpu, IPv6', 'udpu', ['fd77::1', 'fd77::2'], {}],
      ['udp, IPv4', 'udp', v4, {}],
      ['udp, IPv6', 'udp', ['fd77::1', 'fd77::2'], {}],
      ['udp with broadcast: yes', 'udp', v4, { interface: { broadcast: true } }],
    ];

    for (const [title, name, addresses, settings] of transports) {
      it(`${title}: carries packets above the MTU, in order`, async () => {
        const [a, b] = (await ring(name, addresses, settings)) as [RemoteNode, RemoteNode];
        const numbers = [...Array(60).keys()];
        await a.tell({ send: { numbers, size: 1300, token: 0 } });
        await b.until((state) => state.numbers.length === 60, 'sixty packets');
        const large = numbers.map((number) => 100 + number);
        // 1500 is what recovery sends with the default netmtu; the kernel must fragment it.
        const sent = await a.tell({ send: { numbers: large, size: 1500, token: 2 } });
        const state = await b.until(
          ({ numbers }) => numbers.length === 121,
          'the large packets and the token',
        );
        assert.deepEqual(
          state.numbers.filter((number) => number < 1_000_000),
          [...numbers, ...large],
        );
        if (path === 'native') assert.ok(sent.counters['tx_segmentation_refused']! > 0);
        assert.equal(state.counters['rx_dropped.unlisted'], 0);
      });
    }

    // The two kinds of sockets get different transports.
    for (const name of rotate(PATHS.indexOf(path), ['udpu', 'udp'] as const)) {
      it(`${name}: survives the loss of the interface, and delivers to itself meanwhile`, async () => {
        const [a, b] = (await ring(name, v4)) as [RemoteNode, RemoteNode];
        ip('-n', here, 'link', 'set', 'ring0', 'down');
        await a.until((state) => !state.up && state.linkChanges.length === 1, 'the loss');
        await a.tell({ send: { numbers: [1, 2], size: 100, token: 1 } });
        const alone = await a.until((state) => state.numbers.length === 1, 'the own token');
        assert.equal(alone.counters['tx_dropped.link_down'], 2);
        ip('-n', here, 'link', 'set', 'ring0', 'up');
        const back = await a.until((state) => state.up, 'the return');
        assert.deepEqual(back.linkChanges, [false, true]);
        await works(a, b);
      });

      it(`${name}: survives the loss of its address`, async () => {
        const [a, b] = (await ring(name, v4)) as [RemoteNode, RemoteNode];
        ip('-n', here, 'addr', 'del', `${SUBNET}.1/24`, 'dev', 'ring0');
        await a.until((state) => !state.up, 'the loss');
        ip('-n', here, 'addr', 'add', `${SUBNET}.1/24`, 'brd', '+', 'dev', 'ring0');
        await a.until((state) => state.up, 'the return');
        await works(a, b);
      });
    }

    /** Sends packets in both directions until they arrive. The first ones may get lost while the link comes up. */
    async function works(a: RemoteNode, b: RemoteNode): Promise<void> {
      const again = async (from: RemoteNode, number: number) => {
        await from.tell({ send: { numbers: [number], size: 100, token: 0 } });
      };
      await b.until((state) => state.numbers.includes(501) || (void again(a, 501), false), 'a packet from a');
      await a.until((state) => state.numbers.includes(502) || (void again(b, 502), false), 'a packet from b');
    }

    it('keeps messages on this machine with ttl: 0', async () => {
      const [a, b] = (await ring('udp', v4, { interface: { ttl: 0 } })) as [RemoteNode, RemoteNode];
      await a.tell({ send: { numbers: [1], size: 100, token: 2 } });
      await a.tell({ send: { numbers: [2], size: 100, token: 2 } });
      const { numbers } = await b.until((state) => state.numbers.length >= 2, 'the tokens');
      assert.deepEqual(numbers, [1_000_000, 1_000_000]);
    });

    it('checks the interface at once when a packet cannot be sent', async () => {
      const [a] = (await ring('udpu', v4, { downcheck: 3_600_000 })) as [RemoteNode];
      ip('-n', here, 'addr', 'del', `${SUBNET}.1/24`, 'dev', 'ring0');
      await a.tell({ send: { numbers: [1], size: 100, token: 0 } });
      await a.until((state) => !state.up, 'the loss');
    });

    it('counts the packets that the kernel refuses to send, and continues', async () => {
      const [a, b] = (await ring('udpu', v4)) as [RemoteNode, RemoteNode];
      ip('-n', here, 'route', 'add', 'prohibit', `${SUBNET}.2/32`);
      await a.tell({ send: { numbers: [1, 2, 3], size: 100, token: 0 } });
      await a.until((state) => state.counters['tx_dropped.unreachable'] === 3, 'three drops');
      await a.tell({ send: { numbers: [4], size: 100, token: 0 } });
      const state = await a.until(
        ({ logged }) => logged.some((line) => line.includes('refuses')),
        'a line in the log',
      );
      assert.equal(state.up, true);
      ip('-n', here, 'route', 'del', 'prohibit', `${SUBNET}.2/32`);
      await works(a, b);
    });

    it('waits for a slow interface without dropping packets', async () => {
      const [a, b] = (await ring('udpu', v4)) as [RemoteNode, RemoteNode];
      execFileSync('ip', [
        ...['netns', 'exec', here, 'tc', 'qdisc', 'add', 'dev', 'ring0', 'root'],
        ...['tbf', 'rate', '20mbit', 'burst', '128kb', 'limit', '64mb'],
      ]);
      // These are more packets than the socket buffer can hold.
      const numbers = [...Array(4000).keys()];
      const sent = await a.tell({ send: { numbers, size: 1300, token: 2 } });
      assert.ok(sent.counters['tx_packets']! < 4001, 'the socket buffer took everything');
      const done = await a.until(({ counters }) => counters['tx_packets'] === 4001, 'all packets sent');
      assert.equal(done.counters['tx_dropped.full'], 0);
      // If the receive buffer is small (net.core.rmem_max), some packets may get lost there.
      const { numbers: received } = await b.until((state) => state.numbers.length > 500, 'packets');
      assert.ok(
        received.every((number, index) => index === 0 || number > received[index - 1]!),
        'the order',
      );
    });
  });
}
