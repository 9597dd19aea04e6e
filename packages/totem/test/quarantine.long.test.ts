import assert from 'node:assert/strict';
import { SickRing, TIMEOUTS } from './sick-ring.js';

for (const name of ['members', 'daemons'] as const) {
  const create = (size = 3, quarantine = true, seed = 1): SickRing =>
    new SickRing(seed, size, { ...TIMEOUTS[name], quarantine });

  // A cut costs members less than half a second of late messages, and daemons three seconds.
  const [cuts, period] = name === 'members' ? [12, 3000] : [3, 6000];

  /** Node 1 has been cut off often enough, and is reachable again. */
  const flapped = (size = 3, quarantine = true): SickRing => {
    const ring = create(size, quarantine);
    ring.repeat(1, 'cut', period - 2000, period, cuts * period);
    ring.run(cuts * period);
    assert.equal(ring.timeToRing(ring.world.ids.slice(quarantine ? 1 : 0)), 0);
    return ring;
  };

  describe(`The quarantine, with the timeouts of ${name}`, () => {
    it('keeps a node out without a membership round, and admits it within a minute', () => {
      const ring = flapped();
      const before = ring.totem(2).ring;
      ring.run(30_000);
      assert.equal(ring.totem(2).ring, before);
      assert.match(ring.blamed.get(1)!, /^it has missed \d+ % of the pings, in \d+ outages$/);
      assert.ok(ring.timeToRing([1, 2, 3]) < 15_000);
      assert.deepEqual(ring.problems, []);
    });

    it('lets a lossy node lose quorum before the others continue', () => {
      const ring = create();
      ring.strike(1, 0.7, 20_000);
      ring.write(20_000);
      assert.deepEqual([ring.totem(2).members, ring.problems, ring.lateResignations], [[2, 3], [], 0]);
    });

    it('outlasts the silence of a lossy node whose links have gone down', () => {
      const ring = create();
      ring.strike(1, 0.8, 60_000);
      while (ring.blamed.size === 0 && ring.now < 30_000) ring.run(50);
      ring.strike(1, 'cut', 40_000);
      ring.run(43_000);
      assert.deepEqual(ring.totem(2).members, [2, 3]);
    });

    it('is off without its setting', () => {
      assert.equal(flapped(3, false).blamed.size, 0);
    });

    it('spares a node that lacks the setting', () => {
      const ring = create();
      ring.world.crash(1);
      Object.assign(ring.world.settings, { quarantine: false });
      ring.world.start(1);
      ring.repeat(1, 'cut', period - 2000, period, cuts * period);
      ring.run(cuts * period);
      assert.deepEqual([ring.timeToRing([1, 2, 3]), ring.blamed.size], [0, 0]);
    });

    for (const size of [3, 5]) {
      for (const end of ['leaves', 'crashes']) {
        it(`keeps the quorum of ${size} nodes when the last one of the majority ${end}`, () => {
          const ring = flapped(size);
          const stop = (id: number, how: string): void => {
            if (how === 'leaves') ring.totem(id).leave();
            ring.world.crash(id);
          };
          if (size === 5) {
            stop(5, 'leaves');
            assert.ok(ring.timeToRing([2, 3, 4]) <= ring.failover);
          }
          stop(3, end);
          const took = ring.timeToRing(size === 3 ? [1, 2] : [1, 2, 4]);
          assert.ok(took <= (end === 'leaves' ? 100 : ring.failover + 150), `${took} ms`);
          assert.deepEqual(ring.problems, []);
        });
      }
    }

    it('ends when a node of the majority cannot work', () => {
      const ring = flapped();
      ring.impaired.add(3);
      assert.ok(ring.timeToRing([1, 2, 3]) < 2000);
    });

    it('ends when the node restarts', () => {
      const ring = flapped();
      ring.world.crash(1);
      ring.world.start(1);
      assert.ok(ring.timeToRing([1, 2, 3]) < 1000);
    });

    it('outlasts the restart of a lossy node that lacks its vote, and ends when that answers its pings', () => {
      const ring = create();
      ring.strike(1, 0.7, 60_000);
      while (ring.blamed.size === 0 && ring.now < 30_000) ring.write(200);
      assert.ok(ring.timeToRing([2, 3]) <= ring.failover);
      const before = ring.totem(2).ring;
      ring.strike(1, 0.5, 20_000);
      ring.world.crash(1);
      ring.lackingVotes.add(1);
      ring.world.start(1);
      assert.deepEqual([ring.write(20_000).prompt, ring.totem(2).ring], [1, before]);
      assert.ok(ring.timeToRing([1, 2, 3]) < 3000);
      assert.deepEqual(ring.problems, []);
    });

    it('takes a lossy node that lacks its vote, and ends when its loss has become light', () => {
      const ring = create();
      ring.lackingVotes.add(1);
      ring.strike(1, 0.7, 60_000);
      ring.write(20_000);
      assert.deepEqual([ring.totem(2).members, [...ring.blamed.keys()]], [[2, 3], [1]]);
      ring.strike(1, 0.05, 60_000);
      assert.ok(ring.timeToRing([1, 2, 3]) < 4000);
    });

    it('leaves its backoff to a node that lacks its vote, and has withdrawn by itself', () => {
      const ring = create();
      ring.lackingVotes.add(1);
      const absence = ring.totem(1).withdraw();
      assert.notEqual(ring.timeToRing([2, 3]), Infinity);
      assert.ok(ring.timeToRing([1, 2, 3]) > absence / 2);
      assert.equal(ring.blamed.size, 0);
    });

    it('replaces the backoff of a node that has withdrawn by itself', () => {
      const ring = create();
      ring.sick.add(1);
      ring.totem(1).withdraw();
      ring.run(1000);
      assert.match(ring.blamed.get(1)!, /stalled the ring/);
      ring.totem(3).leave();
      ring.world.crash(3);
      assert.ok(ring.timeToRing([1, 2]) <= 100);
      assert.deepEqual(ring.problems, []);
    });

    it('blames nobody for two failures, and delays no restart', () => {
      const [before, now] = [false, true].map((quarantine) => {
        const ring = create(3, quarantine);
        ring.repeat(1, 'cut', 9000, 10_000, 20_000);
        ring.run(20_000);
        const times = [3, 3, 3, 3, 2].map((id) => {
          ring.run(500);
          ring.world.crash(id);
          ring.run(4000);
          ring.world.start(id);
          return ring.timeToRing([1, 2, 3]);
        });
        assert.equal(ring.blamed.size, 0);
        return Math.max(...times);
      });
      assert.ok(now! <= before! + 50, `${now} ms instead of ${before} ms`);
    });

    it('blames nobody if all nodes are paused, or lose packets', () => {
      for (const seed of [1, 2, 3, 4]) {
        const ring = create(3, true, seed);
        const { random, schedule, ids, faults } = ring.world;
        const pause = (id: number): void => {
          const length = random.between(300, 1700);
          ring.strike(id, 'pause', length);
          schedule.after(length + random.between(20, 2000), () => pause(id));
        };
        if (seed === 1) faults.loss = 0.4;
        else ids.forEach(pause);
        ring.run(60_000);
        assert.deepEqual([...ring.blamed], [], `seed ${seed}`);
      }
    });

    it('sends no pings in a sound ring', () => {
      const ring = flapped();
      ring.run(55_000);
      let notices = 0;
      ring.world.filter = (_from, _to, bytes) => {
        if (bytes[3] === 5 && bytes.length > 25) notices++;
        return false;
      };
      ring.run(5000);
      assert.deepEqual([ring.write(5000).prompt, notices], [1, 0]);
    });
  });
}
