import assert from 'node:assert/strict';
import { formatRing } from '@coterie/contract';
import { PacketType } from '@coterie/totem/internal';
import { World } from './simulation.js';

describe('the observer of packets', () => {
  it('sees each packet when it gets its place in the order, and once at each member that delivers it', () => {
    const world = new World(1, [1, 2]);
    world.packets = true;
    const originated: string[] = [];
    const delivered: string[] = [];
    world.observe = (me) => ({
      originated: (ring, seq) => void originated.push(`${formatRing(ring)}/${seq}/${me}`),
      delivered: (ring, seq, from) => void delivered.push(`${formatRing(ring)}/${seq}/${from}`),
    });
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    for (const node of world.nodes.values()) assert.ok(node.send(100));
    world.schedule.runFor(2000);
    const last = formatRing(world.nodes.get(1)!.ring!);
    const ofRing = (list: string[]) => list.filter((text) => text.startsWith(`${last}/`)).sort();
    // A barrier and a message of each node, at least.
    assert.ok(ofRing(originated).length >= 4);
    assert.deepEqual(
      ofRing(delivered),
      ofRing(originated).flatMap((text) => [text, text]),
    );
  });

  it('reports that packets are stable when every member has them, three rotations later at most', () => {
    const world = new World(1, [1, 2, 3]);
    world.packets = true;
    const delivered = new Map<number, number>();
    const stable = new Map<number, number>();
    let visits = 0;
    world.observe = (me) => ({
      received: (_state, type) => void (visits += me === 1 && type === PacketType.orfToken ? 1 : 0),
      originated: () => undefined,
      delivered: (_ring, seq) => void delivered.set(me, seq),
      stable: (_ring, seq) => void stable.set(me, seq),
    });
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    let deaf = true;
    world.filter = (_from, to, bytes) => deaf && to === 3 && bytes[3] === PacketType.mcast;
    const before = delivered.get(3)!;
    assert.ok(world.nodes.get(1)!.send(100));
    assert.ok(world.schedule.runUntil(() => delivered.get(1)! > before && delivered.get(2)! > before, 1000));
    world.schedule.runFor(5);
    assert.equal(delivered.get(3), before);
    assert.deepEqual([...stable.values()], [before, before, before]);
    deaf = false;
    assert.ok(world.schedule.runUntil(() => delivered.get(3)! > before, 1000));
    visits = 0;
    assert.ok(
      world.schedule.runUntil(() => [1, 2, 3].every((id) => stable.get(id) === delivered.get(1)), 1000),
    );
    assert.ok(visits <= 3, `${visits} rotations`);
  });
});
