import assert from 'node:assert/strict';
import { MemoryDatabase } from '../dist/index.js';
import type { LinkStatus } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import { SlowPaths } from '../dist/slow-paths.js';

/** Node 1 of three, whose ring delivers its messages at once. */
class Node {
  sent = 0;
  private readonly database = new MemoryDatabase((error) => assert.fail(String(error)));
  private deliver!: Parameters<Totem['join']>[1];
  private readonly totem = {
    members: [1, 2, 3],
    progress: 0,
    join: (_: string, deliver: Parameters<Totem['join']>[1]) => void (this.deliver = deliver),
    multicast: (_: string, bytes: Uint8Array) => {
      this.sent++;
      this.receive(1, bytes);
      return true;
    },
  };
  readonly paths = new SlowPaths(this.database, this.totem as unknown as Totem, {
    open: true,
    synchronising: false,
  });

  receive(from: number, { buffer, byteLength }: ArrayBufferView): void {
    this.deliver(from, new DataView(buffer), 0, byteLength);
  }

  /** @param latencies to node 3, for each link */
  look(times: number, ...latencies: number[]): void {
    const links = latencies.map((minLatency, link): LinkStatus => {
      const state = { address: '', up: true, reason: undefined };
      return { link, ...state, peers: [{ nodeId: 3, ...state, minLatency }] };
    });
    for (let i = 0; i < times; i++) {
      this.totem.progress++;
      this.paths.follow({ kind: 'links', links });
    }
  }

  shown(from: number): unknown {
    return this.database.get(`runtime.ring.slow.${from}`)?.value;
  }
}

describe('The reports of slow paths', () => {
  it('are not sent while a link is fast', () => {
    const node = new Node();
    node.look(50, 0.2, 300);
    assert.equal(node.sent, 0);
  });

  it('are repeated while the delay lasts, and then taken back', () => {
    const node = new Node();
    node.look(40, 200.4, 300);
    assert.deepEqual([node.sent, node.shown(1)], [4, '3:200']);
    node.look(1, 0.2);
    assert.equal(node.shown(1), undefined);
    node.look(40, 0.2);
    assert.equal(node.sent, 5);
  });

  it('expire, leave with their sender, and are ignored if malformed', () => {
    const node = new Node();
    for (const from of [2, 3]) node.receive(from, Uint32Array.of(1, 1, 80));
    node.receive(2, Uint32Array.of(0xffff_ffff, 1));
    const ring = { representative: 1, sequence: 8 };
    node.paths.follow({ kind: 'transitional', ring, members: [1, 2], left: [3], joined: [] });
    assert.deepEqual([node.shown(2), node.shown(3)], ['1:80', undefined]);
    node.look(31, 0.2);
    assert.equal(node.shown(2), undefined);
  });
});
