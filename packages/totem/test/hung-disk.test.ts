import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import type { Totem } from '../dist/totem.js';
import { decodeCommitToken } from '../dist/wire/commit-token.js';
import { PacketType } from '../dist/wire/header.js';
import { defaults, World } from './simulation.js';

/** What a daemon reserves on its disk. */
const AHEAD = 1024;
/** The time after which a disk counts as hung, and that of a write during a backup. */
const HUNG_MS = 8000;
const BUSY_MS = 5000;

const totemOf = (world: World, id: NodeId): Totem => world.nodes.get(id)!.totem as Totem;

describe('a ring with a disk that hangs', function () {
  this.timeout(120_000);

  /** A ring with default timeouts, in which no commit token may carry a sequence that its sender's disk lacks. */
  function started(seed: number, ids: readonly NodeId[], upcalls?: World['upcalls']): World {
    const world = new World(seed, ids, { votes: new Map(ids.map((id) => [id, 1])) });
    if (upcalls !== undefined) world.upcalls = upcalls;
    world.chatting = false;
    world.filter = (from, _, bytes) => {
      if (bytes[3] !== PacketType.commitToken) return false;
      const token = decodeCommitToken(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length).token!;
      assert.ok(token.ringSequence <= world.disks.get(from)!);
      return false;
    };
    world.startAll();
    forms(world, ids, 10_000);
    for (const id of ids) world.disks.set(id, AHEAD);
    return world;
  }

  function forms(world: World, ids: readonly NodeId[], within: number): void {
    const isFormed = (): boolean =>
      ids.every((id) => {
        const { state, members } = totemOf(world, id);
        return state === 'operational' && members.join() === ids.join();
      });
    assert.ok(world.schedule.runUntil(isFormed, within), world.lines.slice(-40).join('\n'));
  }

  function restart(world: World, id: NodeId): void {
    totemOf(world, id).leave();
    world.crash(id);
    wait(world, 500);
    world.disks.set(id, world.disks.get(id)! + AHEAD);
    world.start(id);
  }

  const wait = (world: World, time: number): void => void world.schedule.runUntil(() => false, time);

  for (const [size, hung] of [
    [3, [3]],
    [3, [1]],
    [5, [1, 4]],
  ] as const) {
    it(`of ${size} nodes continues without ${hung.join(' and ')}, whose commits hang, within a token timeout of each restart, and takes it back`, () => {
      for (let seed = 1; seed <= 5; seed++) {
        const ids = Array.from({ length: size }, (_, i) => i + 1);
        const healthy = ids.filter((id) => !hung.some((each) => each === id));
        const world = started(seed, ids, ({ id }) => ({
          commitAge: () => (healthy.includes(id) ? 0 : HUNG_MS),
        }));
        for (const id of hung) world.hungDisks.set(id, []);
        for (let restarts = 0; restarts < 3; restarts++) {
          restart(world, 2);
          forms(world, healthy, defaults(size).token);
          const { ring } = totemOf(world, 2);
          wait(world, 30_000);
          assert.deepEqual(totemOf(world, 2).ring, ring);
          for (const id of ids) assert.deepEqual(totemOf(world, id).hungDisks(), hung);
        }
        for (const id of hung) world.recoverDisk(id);
        forms(world, ids, 2000);
        wait(world, 3000);
        for (const id of ids) assert.deepEqual(totemOf(world, id).hungDisks(), []);
      }
    });
  }

  /** Returns whether the ring of this node ends within this time. */
  const ends = (world: World, id: NodeId, within: number): boolean =>
    world.schedule.runUntil(() => totemOf(world, id).state !== 'operational', within);

  for (const [size, busy] of [
    [2, 1],
    [3, 1],
    [3, 3],
    [5, 4],
  ] as const) {
    const ids = Array.from({ length: size }, (_, i) => i + 1);

    it(`of ${size} nodes keeps running while the disk of node ${busy} is only busy, and the restarted node waits`, () => {
      const world = started(1, ids);
      for (let restarts = 0; restarts < 3; restarts++) {
        world.disks.set(busy, totemOf(world, busy).ring.sequence + AHEAD / 2);
        world.hungDisks.set(busy, []);
        restart(world, 2);
        // The links come up after the first joins, and that to the busy node last.
        world.partition(
          ids.filter((id) => id !== 2),
          [2],
        );
        wait(world, 100);
        world.heal();
        const { filter } = world;
        const linkedAt = world.schedule.now + 1000;
        world.filter = (from, to, bytes) =>
          filter(from, to, bytes) || (from === 2 && to === busy && world.schedule.now < linkedAt);
        assert.equal(ends(world, busy, BUSY_MS), false);
        world.recoverDisk(busy);
        forms(world, ids, 1000);
      }
    });
  }

  it('keeps running until a disk counts as hung, and then continues with the restarted node', () => {
    const world = started(1, [1, 2, 3]);
    world.hungDisks.set(3, []);
    restart(world, 2);
    assert.equal(ends(world, 1, HUNG_MS - 500), false);
    assert.ok(ends(world, 1, 1500));
    forms(world, [1, 2], 1000);
  });

  it('reports no broken connection to a restarted node that waits for a disk, but one that is really broken', () => {
    const world = started(1, [1, 2, 3]);
    const broken = (): unknown[] => [1, 3].flatMap((id) => totemOf(world, id).brokenConnections());
    world.crash(2);
    forms(world, [1, 3], 20_000);
    world.hungDisks.set(3, []);
    world.disks.set(2, 2 * AHEAD);
    world.start(2);
    const isReported = (within: number): boolean =>
      world.schedule.runUntil(() => broken().length > 0, within);
    assert.equal(isReported(HUNG_MS - 500), false);
    world.filter = (from, to) => from + to === 5;
    world.recoverDisk(3);
    assert.ok(world.schedule.runUntil(() => totemOf(world, 1).brokenConnections().length > 0, 60_000));
  });

  it('admits a restarted node within two join intervals if all disks are sound', () => {
    const world = started(1, [1, 2, 3]);
    restart(world, 2);
    forms(world, [1, 2, 3], 2 * defaults(3).join);
  });

  it('admits a restarted node at once if it has no quorum', () => {
    const quorum = { possible: (nodes: readonly NodeId[]) => nodes.length > 2, resign: () => undefined };
    const world = started(1, [1, 2, 3, 4, 5], () => ({ quorum: () => quorum }));
    world.hungDisks.set(3, []);
    for (const id of [2, 4, 5]) {
      totemOf(world, id).leave();
      world.crash(id);
    }
    forms(world, [1, 3], 1000);
    for (const id of [2, 4]) {
      world.disks.set(id, 2 * AHEAD);
      world.start(id);
    }
    forms(world, [1, 2, 4], defaults(5).token);
  });

  it('keeps a busy node whose peer has restarted unnoticed, since that has no majority, until the disk counts as hung', () => {
    let resignations = 0;
    const quorum = { possible: () => true, resign: () => void resignations++ };
    const world = started(1, [1, 2], () => ({ quorum: () => quorum }));
    world.hungDisks.set(1, []);
    world.crash(2);
    world.disks.set(2, 2 * AHEAD);
    world.start(2);
    wait(world, HUNG_MS - 500);
    assert.equal(resignations, 0);
    wait(world, 1000);
    assert.equal(resignations, 1);
  });

  it('continues without a node whose reserve is used up', () => {
    const world = started(1, [1, 2, 3]);
    world.disks.set(3, totemOf(world, 3).ring.sequence);
    world.hungDisks.set(3, []);
    totemOf(world, 1).gather('forced');
    forms(world, [1, 2], defaults(3).token);
  });

  it('keeps its members if all their disks hang, and only the restarted node waits', () => {
    const world = started(1, [1, 2, 3]);
    for (const id of [1, 3]) world.hungDisks.set(id, []);
    restart(world, 2);
    const totem = totemOf(world, 1);
    const { ring } = totem;
    assert.equal(
      world.schedule.runUntil(() => totem.state !== 'operational', 60_000),
      false,
    );
    assert.deepEqual([totem.ring, totem.members], [ring, [1, 3]]);
    for (const id of [1, 3]) world.recoverDisk(id);
    forms(world, [1, 2, 3], 20_000);
  });

  it('ends the node if the disk fails instead of answering', () => {
    const world = started(1, [1, 2, 3]);
    world.hungDisks.set(3, []);
    restart(world, 2);
    forms(world, [1, 2], 20_000);
    world.diskFull = true;
    world.recoverDisk(3);
    assert.match(world.nodes.get(3)!.fatal!.message, /disk full/);
  });
});
