import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import type { Totem } from '../dist/totem.js';
import { decodeCommitToken } from '../dist/wire/commit-token.js';
import { PacketType } from '../dist/wire/header.js';
import { defaults, World } from './simulation.js';

/** What a daemon reserves on its disk. */
const AHEAD = 1024;

const totemOf = (world: World, id: NodeId): Totem => world.nodes.get(id)!.totem as Totem;

describe('a ring with a disk that hangs', function () {
  this.timeout(120_000);

  /** A ring with default timeouts, in which no commit token may carry a sequence that its sender's disk lacks. */
  function started(seed: number, ids: readonly NodeId[]): World {
    const world = new World(seed, ids);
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
    it(`of ${size} nodes continues without ${hung.join(' and ')} within a token timeout of each restart, and takes it back`, () => {
      for (let seed = 1; seed <= 5; seed++) {
        const ids = Array.from({ length: size }, (_, i) => i + 1);
        const healthy = ids.filter((id) => !hung.some((each) => each === id));
        const world = started(seed, ids);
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
