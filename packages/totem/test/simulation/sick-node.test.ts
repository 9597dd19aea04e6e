import assert from 'node:assert/strict';
import { rotate } from '@coterie/test-support';
import { SickRing, TIMEOUTS, type Fault } from '../sick-ring.js';

const STEPS = 60;
const SICK_MS = 60_000;

describe('A sick node separates no healthy ones', function () {
  this.timeout(600_000);

  for (const [index, fault] of (['cut', 'mute', 'deaf', 'pause', 0.5, 0.8] as const).entries()) {
    for (const [name, timeouts] of rotate(index, Object.entries(TIMEOUTS))) {
      it(`with the timeouts of ${name}, at each length of the fault "${fault}"`, () => {
        for (let step = 0; step < STEPS; step++) {
          const size = step % 5 === 0 ? 5 : 3;
          const ring = new SickRing(step + 1, size, { ...timeouts, quarantine: step % 7 === 0 });
          const { failover } = ring;
          const length = failover * (typeof fault === 'number' ? 4 : 1) * (0.3 + step / STEPS);
          ring.strike(step % 2 === 1 ? 1 : size, fault, length, step % 3 === 0 ? 0 : failover / 3);
          ring.run(length + 2 * failover);
          assert.deepEqual(ring.problems, [], `step ${step}`);
        }
      });
    }
  }
});

describe('A node that sends, but hardly receives', function () {
  this.timeout(600_000);

  // The short timeouts of members leave so little evidence that about one run in a hundred separates them.
  for (const [name, longestPause, tolerated] of [
    ['daemons', 200, 0],
    ['members', 100, 2],
  ] as const) {
    it(`separates healthy ${name} with pauses of up to ${longestPause} ms in at most ${tolerated} of ${STEPS} runs`, () => {
      const separations: string[] = [];
      for (let seed = 1; seed <= STEPS; seed++) {
        const ring = new SickRing(seed, 3, { ...TIMEOUTS[name], quarantine: true });
        const { nodes, random } = ring.world;
        ring.strike(1, { inbound: 0.8 }, SICK_MS);
        while (ring.blamed.size === 0 && ring.now < SICK_MS) {
          for (const { process } of nodes.values())
            if (!process.paused && random.chance(0.3)) process.pause(random.below(longestPause));
          nodes.get(2)!.send(10);
          ring.run(100);
        }
        ring.run(ring.failover);
        assert.deepEqual([...ring.blamed.keys()], [1], `seed ${seed}`);
        if (ring.problems.length > 0) separations.push(`seed ${seed}, ${ring.problems[0]}`);
      }
      assert.ok(separations.length <= tolerated, separations.join('\n'));
    });
  }

  it('lets another node resign in time, if that is cut off just after its pings were answered', () => {
    for (let step = 0; step < STEPS; step++) {
      const ring = new SickRing(step + 1, 5, { ...TIMEOUTS.daemons, quarantine: true });
      ring.strike(1, { inbound: 0.8 }, SICK_MS);
      ring.write(ring.failover * (0.5 + step / STEPS));
      ring.strike(4, 'cut', SICK_MS);
      ring.run(2 * ring.failover);
      assert.equal(ring.lateResignations, 0, `step ${step}`);
    }
  });
});

describe('A node that returns on only one link', () => {
  it('resigns before the others continue, although it still counts the node that it does not hear', () => {
    const ring = new SickRing(48, 3, TIMEOUTS.daemons);
    ring.strike(1, 'cut', 0.77 * ring.failover, ring.failover / 3);
    ring.run(2 * ring.failover);
    assert.deepEqual([ring.problems, ring.lateResignations], [[], 0]);
  });
});

describe('A node that stays sick', function () {
  this.timeout(600_000);

  type Rhythm = readonly [fault: Fault, length: number, period: number];
  const common: readonly Rhythm[] = [
    [0.65, SICK_MS, SICK_MS],
    [0.8, SICK_MS, SICK_MS],
    ['deaf', SICK_MS, SICK_MS],
    ['pause', 3000, 5000],
  ];
  // Members evict a node quickly, and the timeouts of daemons accept short pauses.
  const own: Readonly<Record<string, readonly Rhythm[]>> = {
    members: [
      ['pause', 1000, 3000],
      ['cut', 1000, 3000],
    ],
    daemons: [
      ['cut', 5000, 8000],
      ['cut', 4000, 15_000],
    ],
  };
  for (const name of ['members', 'daemons'] as const) {
    for (const [fault, length, period] of [...common, ...own[name]!]) {
      it(`costs ${name} at most 12 s with "${fault}" for ${length} ms in ${period}, and returns when it is well`, () => {
        for (const [size, id] of [
          [3, 1],
          [5, 4],
        ] as const) {
          const ring = new SickRing(id, size, { ...TIMEOUTS[name], quarantine: true });
          ring.repeat(id, fault, length, period, SICK_MS);
          const { prompt } = ring.write(SICK_MS);
          assert.ok((1 - prompt) * SICK_MS <= 12_000, `${prompt} of the messages were prompt`);
          assert.deepEqual([...ring.blamed.keys()], [id]);
          assert.ok(ring.timeToRing(ring.world.ids) < 45_000);
          assert.deepEqual(ring.problems, []);
        }
      });
    }
  }
});
