import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { SlabPool } from '@coterie/contract';
import { PacketType } from '@coterie/totem/internal';
import { violations } from './evs-check.js';
import { World } from './simulation.js';

describe('the ring over a transport with large frames', () => {
  it('sends a second burst in the memory of the first', () => {
    const world = new World(1, [1, 2], { netmtu: 65_536 });
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    const take = mock.method(SlabPool.prototype, 'take').mock;
    const slabsAfterBurst = (): number => {
      while (world.nodes.get(1)!.send(64_000));
      world.schedule.runFor(1000);
      // The slabs of the simulated network hold one frame.
      return new Set(take.calls.map(({ result }) => result!).filter(({ bytes }) => bytes.length > 65_536))
        .size;
    };
    try {
      const [first, second] = [slabsAfterBurst(), slabsAfterBurst()];
      // A burst may begin in a slab that is partly filled, and the first slab was taken before the count.
      assert.ok(first > 16 && second <= first + 2, `${first} slabs, then ${second}`);
    } finally {
      take.restore();
    }
  });

  it('recovers frames as large as those of corosync over knet', () => {
    const world = new World(1, [1, 2, 3], { netmtu: 65_536 });
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    const lengths = new Set<number>();
    world.filter = (_, to, bytes) => {
      lengths.add(bytes.length);
      return to === 3 && bytes[3] === PacketType.mcast;
    };
    world.nodes.get(1)!.send(200_000);
    assert.ok(world.schedule.runUntil(() => lengths.has(65_491), 1000));
    world.crash(2);
    world.schedule.runFor(10);
    world.filter = (_from, _to, { length }) => {
      lengths.add(length);
      return false;
    };
    assert.ok(
      world.schedule.runUntil(() => world.stable(), 20_000),
      world.lines.slice(-20).join('\n'),
    );
    assert.ok(lengths.has(65_536), 'a whole frame within another');
    assert.deepEqual(violations(world), []);
    assert.ok(world.nodes.get(3)!.log.some((event) => event.kind === 'deliver' && event.from === 1));
  });
});
