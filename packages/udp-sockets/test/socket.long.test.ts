import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readlinkSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { SendQueue } from '@coterie/sdk/transport';
import { describeWith, prebuilds, program, root } from '@coterie/test-support';
import { Counters, DgramSocket, NativeSocket, type SocketOptions, type UdpSocket } from '../dist/index.js';
import { loadAddon } from '../dist/native-socket.js';
import type { Outcome } from './in-namespace.js';

for (const kind of ['native', 'dgram'] as const) {
  describeWith([root, program('ip'), prebuilds], `packets that IP may not cut, ${kind} sockets`, function () {
    this.timeout(60_000);
    const namespace = `coterie-${process.pid}-mtu`;
    before(() => execFileSync('ip', ['netns', 'add', namespace]));
    after(() => execFileSync('ip', ['netns', 'del', namespace]));

    function send(address: string, lengths: readonly number[]): Outcome[] {
      const file = fileURLToPath(new URL('in-namespace.js', import.meta.url));
      const words = ['netns', 'exec', namespace, process.execPath, file, kind, address, lengths.join()];
      execFileSync('ip', ['-n', namespace, 'link', 'set', 'lo', 'mtu', '1400', 'up']);
      return JSON.parse(execFileSync('ip', words, { encoding: 'utf8' })) as Outcome[];
    }

    for (const [address, headers] of [
      ['127.0.0.1', 28],
      ['::1', 48],
    ] as const) {
      it(`are refused above the current MTU of the interface: ${address}`, () => {
        const [small, large] = [1400 - headers, 1500 - headers];
        const lengths = [large, large, large, small + 1, small, small, small, 100];
        const fitting = lengths.slice(4);
        const codes = (count: number): string[] => Array<string>(count).fill('EMSGSIZE');
        const [before, after] = send(address, lengths) as [Outcome, Outcome];
        assert.deepEqual(before, {
          received: fitting,
          refused: codes(kind === 'native' ? 1 : 4),
          tooLong: 4,
          segmentationRefused: 0,
        });
        assert.deepEqual(after, { received: lengths, refused: [], tooLong: 0, segmentationRefused: 0 });
      });
    }
  });
}

describeWith([prebuilds], 'a socket', function () {
  this.timeout(60_000);
  const options: SocketOptions = {
    bind: { address: '127.0.0.1', port: 0 },
    share: false,
    broadcast: false,
    multicast: undefined,
    counters: new Counters(),
    queue: new SendQueue(),
    inbox: undefined,
    refused: () => {},
  };

  for (const kind of ['native', 'dgram'] as const) {
    it(`has buffers of the requested size, ${kind}`, async () => {
      const open = kind === 'dgram' ? DgramSocket.open : NativeSocket.opener(loadAddon());
      const small = await open({ ...options, buffer: 50_000 });
      assert.equal(small.buffers.send, 50_000);
      small.close();
    });
  }

  it('lets its thread end while a packet is being handled', () => {
    const file = fileURLToPath(new URL('ended-thread.js', import.meta.url));
    assert.equal(execFileSync(process.execPath, [file], { encoding: 'utf8' }), 'ended\n');
  });

  describeWith([program('python3')], 'as the system has it', () => {
    /** Returns what getsockopt tells about the socket that `open` makes. */
    async function option(
      open: () => Promise<UdpSocket>,
      level: string,
      name: string | number,
    ): Promise<number> {
      const sockets = () =>
        readdirSync('/proc/self/fd').filter((fd) => {
          try {
            return readlinkSync(`/proc/self/fd/${fd}`).startsWith('socket:');
          } catch {
            return false;
          }
        });
      const before = new Set(sockets());
      const socket = await open();
      const [fd] = sockets().filter((one) => !before.has(one));
      const question = `import socket as s; print(s.socket(fileno=0).getsockopt(s.${level}, ${name}))`;
      const answer = execFileSync('python3', ['-c', question], { stdio: [Number(fd), 'pipe', 'inherit'] });
      socket.close();
      return Number(answer);
    }

    const open = (more: Partial<SocketOptions>) => () =>
      NativeSocket.opener(loadAddon())({ ...options, ...more });

    it("has corosync's priority", async () => {
      assert.equal(await option(open({}), 'SOL_SOCKET', 's.SO_PRIORITY'), 6);
    });

    it('keeps packets to groups on this machine with ttl 0', async () => {
      const multicast = { interface: '127.0.0.1', ttl: 0, group: undefined };
      assert.equal(await option(open({ multicast }), 'IPPROTO_IP', 's.IP_MULTICAST_TTL'), 0);
      const v6 = { multicast: { ...multicast, interface: '::%lo' }, bind: { address: '::1', port: 0 } };
      assert.equal(await option(open(v6), 'IPPROTO_IPV6', 's.IPV6_MULTICAST_HOPS'), 0);
    });
  });
});
