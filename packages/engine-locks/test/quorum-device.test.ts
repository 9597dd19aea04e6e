import assert from 'node:assert/strict';
import { DevicePoll, NamedDevice, VoteRequest } from '@coterie/engine-quorum/messages';
import type { SimulatedCluster } from '@coterie/testkit';
import { program, started } from './cluster.js';
import type { Program } from './program.js';

const VOTEQUORUM = 5;

describe('locks on two nodes with a quorum device', () => {
  let c: SimulatedCluster;
  let holder: Program;
  let next: Program;
  /** What the device of each node casts. Without an entry, it waits for its server. */
  let votes: Map<number, number>;

  /** Returns the seconds until node 2 has a lock. */
  async function wait(claim: number): Promise<number> {
    const from = c.now;
    assert.ok(await c.runUntil(() => next.has(claim), 30_000));
    return Math.round((c.now - from) / 1000);
  }

  async function split(milliseconds: number): Promise<void> {
    votes.clear();
    c.partition([1], [2]);
    assert.ok(await c.runUntil(() => String(c.node(2).executive.dump()['members']) === '2'));
    await c.run(milliseconds);
  }

  beforeEach(async () => {
    const quorum = { provider: 'corosync_votequorum', device: [{ model: 'net', votes: 1 }] };
    c = await started({ nodes: 2, config: { quorum } });
    votes = new Map(c.ids.map((id) => [id, 1]));
    for (const node of c.nodes) {
      const device = node.connect(VOTEQUORUM);
      device.request(VoteRequest.deviceRegister, NamedDevice, { name: 'QD' });
      const poll = (): void => {
        if (!device.connected) return;
        const castVote = votes.get(node.id);
        const [representative = 0, sequence = 0] = String(node.executive.dump()['ring'])
          .split('.')
          .map((hex) => parseInt(hex, 16));
        if (castVote !== undefined)
          device.request(VoteRequest.devicePoll, DevicePoll, {
            name: 'QD',
            castVote,
            ring: { representative, sequence },
          });
        c.schedule.after(100, poll);
      };
      poll();
    }
    [holder, next] = [program(c, 1), program(c, 2)];
    holder.claim('a');
    await c.run(500);
    next.claim('a');
    await c.run(500);
    assert.ok(holder.has(1));
  });

  for (const [answer, delay] of [
    [0, 10],
    [9, 5],
  ] as const) {
    it(`pass on ${delay} s after a vote that comes ${answer} s after the eviction`, async () => {
      await split(1000 * answer);
      votes.set(2, 1);
      const free = next.claim('b');
      assert.deepEqual([await wait(free), await wait(1)], [0, delay]);
    });
  }

  it('all wait when the vote moves to a side that had no quorum', async () => {
    await split(0);
    votes.set(1, 1).set(2, 0);
    await c.run(12_000);
    assert.ok(holder.has(1));
    votes.set(2, 1);
    assert.equal(await wait(next.claim('b')), 10);
  });

  it('wait no longer when the other node is back', async () => {
    await split(0);
    votes.set(1, 0).set(2, 1);
    await c.run(500);
    c.heal();
    await c.settled();
    assert.deepEqual([await wait(1), holder.has(1)], [0, false]);
  });

  it('pass on at once after the goodbye of a killed daemon', async () => {
    c.kill(1);
    assert.equal(await wait(1), 0);
  });
});
