import assert from 'node:assert/strict';
import { DevicePoll, NamedDevice, VoteRequest } from '@coterie/engine-quorum/messages';
import type { NodeId } from '@coterie/sdk';
import type { ClusterOptions, SimulatedCluster, SimulatedDisk } from '@coterie/testkit';
import { program, started } from '../cluster.js';

const VOTEQUORUM = 5;
/** A daemon stores a ring sequence that is this far ahead of its ring. */
const AHEAD = 1024;
/** The first deferral is sent after 250 ms, and the restarted node needs a moment to announce itself. */
const NOTICE_MS = 700;
const TWO_NODE = { two_node: 1, wait_for_all: 0 };

const stored = new WeakMap<SimulatedDisk, number>();

/** Stores ring sequences as a daemon does. The testkit's own store is synchronous, so it cannot wait for a disk. */
function ringIds(this: { parts: { disk: SimulatedDisk } }): unknown {
  const { disk } = this.parts;
  const first = stored.get(disk) ?? 0;
  stored.set(disk, first + AHEAD);
  const prepare = (sequence: number): boolean => {
    if (!disk.isHung) stored.set(disk, Math.max(stored.get(disk)!, sequence + AHEAD));
    return sequence <= stored.get(disk)!;
  };
  const reserve = (sequence: number, done: () => void): void =>
    prepare(sequence) ? done() : void disk.save('ring', new Uint8Array()).then(() => reserve(sequence, done));
  return { load: () => first, prepare, reserve };
}

const isQuorate = (c: SimulatedCluster, id: NodeId): boolean =>
  c.alive(id)?.executive.dump().quorate === true;

function startWith(quorum: object, options: Partial<ClusterOptions> = {}): Promise<SimulatedCluster> {
  const config = { quorum: { provider: 'corosync_votequorum', ...quorum } };
  return started({ nodes: 2, config, ...options });
}

/** Runs the cluster, and asserts all the time that exactly these of the given nodes are quorate. */
async function keeps(
  c: SimulatedCluster,
  milliseconds: number,
  quorate: readonly NodeId[],
  among: readonly NodeId[] = c.ids,
): Promise<void> {
  const found = (): string => among.filter((id) => isQuorate(c, id)).join();
  await c.runUntil(() => found() !== quorate.join(), milliseconds);
  assert.equal(found(), quorate.join());
}

/** Stops these nodes one by one, hangs the disk of node 1, and starts them again. */
async function restart(c: SimulatedCluster, ids: readonly NodeId[]): Promise<void> {
  for (const id of ids) {
    c.leave(id);
    await c.run(12_000);
  }
  c.disk(1).hang();
  c.start(...ids);
}

function runDevice(c: SimulatedCluster, id: NodeId, votes: () => boolean): void {
  const node = c.node(id);
  const device = node.connect(VOTEQUORUM);
  device.request(VoteRequest.deviceRegister, NamedDevice, { name: 'QD' });
  const poll = (): void => {
    if (!device.connected) return;
    const [representative = 0, sequence = 0] = String(node.executive.dump()['ring'])
      .split('.')
      .map((hex) => parseInt(hex, 16));
    const ring = { representative, sequence };
    device.request(VoteRequest.devicePoll, DevicePoll, { name: 'QD', castVote: Number(votes()), ring });
    c.schedule.after(100, poll);
  };
  poll();
}

describe('a restarted node that waits for the disk of node 1', function () {
  this.timeout(300_000);

  let prototype: { ringIds: unknown };
  let original: unknown;
  before(async () => {
    prototype = Object.getPrototypeOf((await started({ nodes: 1 })).node(1)) as typeof prototype;
    original = prototype.ringIds;
    prototype.ringIds = ringIds;
  });
  after(() => void (prototype.ringIds = original));

  for (const [setting, quorum] of [
    ['two_node', TWO_NODE],
    ['a list of tie-breakers', { auto_tie_breaker: 1, auto_tie_breaker_node: '1 2' }],
  ] as const)
    it(`has no quorum and gets no lock with ${setting}, while node 1 keeps both`, async () => {
      const c = await startWith(quorum);
      const holder = program(c, 1);
      const held = holder.claim('a');
      await restart(c, [2]);
      await c.run(NOTICE_MS);
      const rival = program(c, 2);
      const wanted = rival.claim('a');
      await keeps(c, 30_000, [1]);
      assert.deepEqual([holder.has(held), rival.has(wanted)], [true, false]);
      assert.equal(c.node(2).log.filter((line) => line.includes('waits for the disk of node 1')).length, 1);

      c.disk(1).resume();
      const hasJoined = (): boolean => String(c.node(2).executive.dump()['members']) === '1,2';
      await c.runUntil(() => hasJoined() || isQuorate(c, 2), 1000);
      assert.ok(hasJoined());
      await c.settled();
      assert.deepEqual([isQuorate(c, 2), holder.has(held), rival.has(wanted)], [true, true, false]);
    });

  it('has no quorum in a majority that returns after last_man_standing has reduced the votes', async () => {
    const c = await startWith({ last_man_standing: 1 }, { nodes: 5 });
    await restart(c, [5, 4, 3]);
    await c.run(NOTICE_MS);
    const isApart = (): boolean =>
      isQuorate(c, 3) && String(c.node(3).executive.dump()['members']) === '3,4,5';
    assert.equal(await c.runUntil(() => isApart() && isQuorate(c, 2), 6000), false);
    c.disk(1).resume();
    await c.settled();
    await keeps(c, 1000, c.ids);
  });

  it('has no quorum until node 1 resigns, if node 1 has not noticed the restart', async () => {
    const c = await startWith(TWO_NODE);
    c.disk(1).hang();
    c.crash(2);
    c.start(2);
    await c.run(NOTICE_MS);
    await keeps(c, 6000, [1]);
    assert.ok(await c.runUntil(() => isQuorate(c, 2), 10_000));
    assert.equal(isQuorate(c, 1), false);
  });

  it('becomes quorate when node 1 dies', async () => {
    const c = await startWith(TWO_NODE);
    await restart(c, [2]);
    await c.run(5000);
    c.crash(1);
    assert.ok(await c.runUntil(() => isQuorate(c, 2), 5000));
  });

  it('keeps its quorum if node 1 has too few votes', async () => {
    const c = await startWith({}, { nodelist: { 2: { quorum_votes: 2 } } });
    await restart(c, [2]);
    await c.run(NOTICE_MS);
    await keeps(c, 20_000, [2]);
  });

  for (const winner of [1, 2])
    it(`leaves the quorum to node ${winner}, for which a quorum device votes`, async () => {
      const c = await startWith({ device: [{ model: 'net', votes: 1 }] });
      let chosen = 1;
      runDevice(c, 1, () => chosen === 1);
      await restart(c, [2]);
      await c.run(100);
      runDevice(c, 2, () => chosen === 2);
      await c.run(3000);
      chosen = winner;
      assert.ok(await c.runUntil(() => isQuorate(c, winner) && !isQuorate(c, 3 - winner), 5000));
      await keeps(c, 20_000, [winner]);
    });

  it('keeps its quorum when node 1 resumes from a pause during which it was evicted', async () => {
    const c = await startWith({}, { nodes: 3 });
    await restart(c, [3]);
    await c.run(NOTICE_MS);
    c.node(1).process.pause(20_000);
    await c.run(15_000);
    const holder = program(c, 3);
    const held = holder.claim('a');
    await c.run(10_000);
    assert.ok(holder.has(held));
  });
});
