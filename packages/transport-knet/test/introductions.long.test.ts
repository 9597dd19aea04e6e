import assert from 'node:assert/strict';
import type { KnetSettings, Member } from '@coterie/sdk';
import { openSealer } from '@coterie/transport-knet';
import { decodeGreeting, encodeGreeting, type Greeting } from '../dist/greeting.js';
import { FakeNetwork } from './fake-network.js';
import { FakeTime } from './fake-time.js';
import { frame, KnetNode, linkSettings } from './knet-node.js';

const KEY = new Uint8Array(256).fill(7);

/** Members that start one by one, each with its own nodelist. */
class Deployment {
  readonly time = new FakeTime();
  readonly network = new FakeNetwork(this.time);
  private frames = 0;

  /** @param hosts the last number of each node's address, by node id */
  async start(
    nodeId: number,
    hosts: Record<number, number>,
    more: Partial<KnetSettings> = {},
    key: Uint8Array = KEY,
  ): Promise<KnetNode> {
    const members = Object.entries(hosts).map(([id, host]): Member => ({
      nodeId: Number(id),
      address: `10.0.0.${host}`,
      port: 0,
    }));
    const links = [linkSettings(0, 5405, { pingInterval: 100, pingTimeout: 200 })];
    const settings = { cipher: 'aes256', hash: 'sha256', learnsMembers: true, ...more, links } as const;
    const { clock, timers } = this.time;
    const parts = { openSocket: this.network.open, openSealer };
    return new KnetNode(nodeId, members, settings, { clock, timers, parts }, key).open();
  }

  /** Nodes 1, 2 and 3 at the hosts of these numbers, which have run for a while. */
  async three(): Promise<[KnetNode, KnetNode, KnetNode]> {
    const hosts = { 1: 1, 2: 2, 3: 3 };
    const nodes = await Promise.all([this.start(1, hosts), this.start(2, hosts), this.start(3, hosts)]);
    this.time.run(3000);
    return nodes;
  }

  /** Whether each of the nodes gets a frame from each other one. */
  connects(...nodes: readonly KnetNode[]): boolean {
    return nodes.every((from) => {
      const number = ++this.frames;
      from.broadcast(frame(number, 100));
      this.time.run(2);
      return nodes.every((to) => to === from || to.numbers.includes(number));
    });
  }
}

const upAt = (node: KnetNode): number[] => node.link().peers!.flatMap(({ up, nodeId }) => (up ? nodeId : []));

describe('members that introduce themselves', () => {
  it('connect to a node that lists only itself, and to each other', async () => {
    const site = new Deployment();
    const nodes = [await site.start(1, { 1: 1 })];
    for (const id of [2, 3, 4]) nodes.push(await site.start(id, { 1: 1, [id]: id }));
    site.time.run(2500);
    assert.ok(site.connects(...nodes));
  });

  it('connect at new addresses while all nodelists have the old ones', async () => {
    const site = new Deployment();
    const [one, two, three] = await site.three();
    await Promise.all([two.transport.close(), three.transport.close()]);
    const moved = [await site.start(2, { 1: 1, 2: 12, 3: 3 }), await site.start(3, { 1: 1, 2: 2, 3: 13 })];
    site.time.run(2500);
    assert.ok(site.connects(one, ...moved));
    assert.ok(one.logged.includes('Node 2 has announced itself at 10.0.0.12:5405'));
  });

  it('find each other again after a long cut', async () => {
    const site = new Deployment();
    const one = await site.start(1, { 1: 1, 2: 2 });
    const two = await site.start(2, { 1: 1, 2: 12 });
    site.time.run(1000);
    await one.transport.close();
    const moved = await site.start(1, { 1: 11, 2: 12 });
    site.time.run(2000);
    moved.transport.setMembers(
      moved.members.map((m) => (m.nodeId === 2 ? { ...m, address: '10.0.0.2' } : m)),
    );
    site.time.run(2000);
    assert.ok(site.connects(moved, two));
    site.network.passes = () => false;
    site.time.run(60_000);
    site.network.passes = () => true;
    site.time.run(2500);
    assert.ok(site.connects(moved, two));
  });

  it('fall back to the nodelist when the learned address is silent', async () => {
    const site = new Deployment();
    const one = await site.start(1, { 1: 1, 2: 2 });
    const moved = await site.start(2, { 1: 1, 2: 12 });
    site.time.run(1000);
    await moved.transport.close();
    const daemon = await site.start(2, { 1: 1, 2: 2 }, { learnsMembers: false });
    site.time.run(4500);
    assert.ok(site.connects(one, daemon));
  });

  it('teach nothing to a daemon, or under another key', async () => {
    const site = new Deployment();
    const daemon = await site.start(1, { 1: 1 }, { learnsMembers: false });
    const other = await site.start(2, { 2: 2 }, {}, new Uint8Array(256).fill(8));
    const newcomer = await site.start(3, { 1: 1, 2: 2, 3: 3 });
    site.time.run(3000);
    assert.deepEqual([daemon.link().peers, other.link().peers, upAt(newcomer)], [[], [], []]);
  });

  it('teach nothing to a cluster of another name', async () => {
    const site = new Deployment();
    const { context } = KnetNode.prototype;
    KnetNode.prototype.context = function (...args) {
      const made = context.apply(this, args);
      return { ...made, totem: { ...made.totem, clusterName: 'other' } };
    };
    const other = await site.start(1, { 1: 1 }).finally(() => (KnetNode.prototype.context = context));
    await site.start(2, { 1: 1, 2: 2 });
    site.time.run(3000);
    assert.deepEqual(other.link().peers, []);
  });

  it('teach nothing by packets that were recorded', async () => {
    const site = new Deployment();
    const one = await site.start(1, { 1: 1 });
    const two = await site.start(2, { 1: 1, 2: 2 });
    site.time.run(2000);
    await two.transport.close();
    const recorded = site.network.sent.filter(({ from }) => from === '10.0.0.2');
    site.time.run(5000);
    for (const { from, to, port, bytes } of recorded) site.network.inject(from, to, port, bytes);
    assert.ok(recorded.length > 10);
    assert.deepEqual(one.link().peers, []);
  });
});

describe('second processes with the ids of running members', function () {
  this.timeout(60_000);
  const next = { 1: 1, 2: 12, 3: 13 };

  it('wait without a link, also to each other, and disturb nobody', async () => {
    const site = new Deployment();
    const old = await site.three();
    const fresh = [await site.start(2, next), await site.start(3, next)];
    site.time.run(100);
    for (let i = 0; i < 120; i++) {
      site.time.run(100);
      assert.deepEqual(fresh.map(upAt), [[], []]);
      assert.ok(site.connects(...old));
    }
    assert.match(
      fresh[0]!.logged.join('\n'),
      /Another process is node 2, at 10.0.0.2:5405: this one stays on standby/,
    );
  });

  it('continue waiting when the member that has informed them is gone', async () => {
    const site = new Deployment();
    const [one] = await site.three();
    const fresh = [await site.start(2, next), await site.start(3, next)];
    site.time.run(1000);
    await one.transport.close();
    site.time.run(10_000);
    assert.deepEqual(fresh.map(upAt), [[], []]);
  });

  it('take over when the first have stopped, and reach the older member before each other', async () => {
    for (let gap = 0; gap < 3000; gap += 370) {
      const site = new Deployment();
      const [one, two, three] = await site.three();
      const fresh = [await site.start(2, next), await site.start(3, next)];
      const watch = (duration: number): void => {
        for (let passed = 0; passed < duration; passed += 10) {
          site.time.run(10);
          const up = fresh.flatMap((node) =>
            node.link().peers!.flatMap((peer) => (peer.up ? peer.address : [])),
          );
          const together = up.includes('10.0.0.12') || up.includes('10.0.0.13');
          assert.ok(!together || up.includes('10.0.0.1'), `${gap}: ${up}`);
        }
      };
      site.time.run(1000);
      await two.transport.close();
      watch(gap);
      await three.transport.close();
      watch(4000);
      assert.ok(site.connects(one, ...fresh), `${gap}`);
    }
  });

  it('leave one of two when a first one returns that was cut off', async () => {
    const site = new Deployment();
    const [one, two, three] = await site.three();
    site.network.passes = ({ from, to }) => from !== '10.0.0.2' && to !== '10.0.0.2';
    site.time.run(1000);
    const fresh = await site.start(2, { 1: 1, 2: 12, 3: 3 });
    site.time.run(2000);
    site.network.passes = () => true;
    site.time.run(10_000);
    const [holder, other] = upAt(two).length > 0 ? [two, fresh] : [fresh, two];
    assert.ok(site.connects(one, holder, three));
    assert.deepEqual(upAt(other), []);
  });

  it('leave one of two that start at about the same time', async () => {
    for (let gap = 0; gap < 1200; gap += 170) {
      const site = new Deployment();
      const one = await site.start(1, { 1: 1 });
      const first = await site.start(2, { 1: 1, 2: 2 });
      site.time.run(gap);
      const second = await site.start(2, { 1: 1, 2: 12 });
      site.time.run(8000);
      const linked = [first, second].filter((node) => upAt(node).length > 0);
      assert.equal(linked.length, 1, `${gap}`);
      assert.ok(site.connects(one, ...linked), `${gap}`);
    }
  });
});

describe('a greeting', () => {
  const holder = { nodeId: 65_535, address: '255.255.255.254', port: 65_535 };
  const word = 'x'.repeat(12);
  const greeting: Greeting = {
    ...{ ...holder, cluster: 2 ** 32 - 1, step: 1, challenge: word, echo: word, life: word },
    ...{ age: 2 ** 40, waiting: false, peers: Array(8).fill(holder) },
  };

  it('is read as it was written, and fits the smallest MTU when it is sealed', () => {
    const packet = encodeGreeting(greeting);
    assert.deepEqual(decodeGreeting(packet, 4), greeting);
    assert.ok(packet.length + 96 + 28 <= 576);
  });

  it('is refused if it is cut, or if a field is wrong', () => {
    const packet = encodeGreeting(greeting);
    for (let length = 0; length < packet.length; length++)
      assert.equal(decodeGreeting(packet.subarray(0, length), 4), undefined);
    assert.equal(decodeGreeting(packet, 6), undefined);
    for (const wrong of [
      { nodeId: 0 },
      { port: 65_536 },
      { address: 'host' },
      { age: -1 },
      { echo: 'x'.repeat(17) },
    ])
      assert.equal(decodeGreeting(encodeGreeting({ ...greeting, ...wrong }), 4), undefined);
  });
});
