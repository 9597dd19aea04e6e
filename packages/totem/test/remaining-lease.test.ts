import assert from 'node:assert/strict';
import { SickRing, TIMEOUTS } from './sick-ring.js';

describe('The remaining lease of a node', () => {
  for (const [name, timeouts] of Object.entries(TIMEOUTS)) {
    it(`never falls below half of its duration on an idle ring, with the timeouts of ${name}`, () => {
      const ring = new SickRing(1, 3, timeouts);
      assert.ok(ring.timeToRing([1, 2, 3]) < Infinity);
      for (let step = 0; step < 2000; step++, ring.run(7))
        for (const id of [1, 2, 3]) assert.ok(ring.totem(id).lease > ring.failover / 2, `node ${id}`);
    });

    for (const id of [1, 3])
      it(`ends before node ${id} is evicted, and stays so until it is back, with the timeouts of ${name}`, () => {
        const ring = new SickRing(id, 3, timeouts);
        assert.ok(ring.timeToRing([1, 2, 3]) < Infinity);
        const [paused, other] = [ring.totem(id), ring.totem(2)];
        const { sequence } = paused.ring;
        let installed = sequence;
        const { onRing } = ring.world;
        ring.world.onRing = (node) => {
          if (node.id === id) installed = paused.ring.sequence;
          onRing?.(node);
        };
        ring.strike(id, 'pause', 2 * ring.failover);
        const deadline = ring.now + 10 * ring.failover;
        ring.world.schedule.runUntil(() => !other.members.includes(id), 2 * ring.failover);
        assert.equal(other.members.length, 2);
        // The tokens of a ring in recovery must not renew it, because the node still has its old state then.
        let hasLease = false;
        const isBack = (): boolean => installed > sequence || (hasLease ||= paused.lease > 0);
        ring.world.schedule.runUntil(isBack, deadline - ring.now);
        assert.deepEqual([hasLease, installed > sequence], [false, true]);
        assert.ok(ring.timeToRing([1, 2, 3]) < Infinity);
        assert.ok(paused.lease > 0);
      });
  }

  it('is infinite on a ring of one node', () => {
    assert.equal(new SickRing(1, 1, TIMEOUTS.members).totem(1).lease, Infinity);
  });
});
