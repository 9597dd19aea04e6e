import assert from 'node:assert/strict';
import { decodeJoin, PacketType } from '@coterie/totem/internal';
import { joinOf, PlayedRing } from './played-ring.js';
import { World } from './simulation.js';

describe('a node that cannot receive', () => {
  it('continues alone as soon as the others have agreed to continue without it', () => {
    const ring = new PlayedRing({ failRecvConst: 10 }).install();
    const { seq, ringSequence } = ring;
    while (ring.visit({ seq: seq + 1 }).token !== undefined);
    assert.equal(ring.node.totem.state, 'gather');
    ring.node.receive(joinOf(1, { proc: [1, 3], failed: [3], ringSequence }));
    assert.ok(ring.world.schedule.runUntil(() => ring.node.members.length === 1, 100));
  });
});

describe('a node that starts again', () => {
  it('comes from a ring of its own, newer than the one that it was on', () => {
    const world = new World(1, [1, 2]);
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    const before = world.nodes.get(1)!.ring!.sequence;
    world.crash(1);
    let from: number | undefined;
    world.filter = (sender, _to, bytes) => {
      const view = new DataView(bytes.buffer, bytes.byteOffset);
      if (sender === 1 && bytes[3] === PacketType.join)
        from ??= decodeJoin(view, 0, bytes.length).join?.ringSequence;
      return false;
    };
    world.start(1);
    assert.ok(from !== undefined && from > before, `${from} after ${before}`);
  });
});
