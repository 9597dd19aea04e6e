import assert from 'node:assert/strict';
import { LossRepair } from '../dist/ring/loss-repair.js';

describe('The quick repair of loss', () => {
  const contextOf = () => ({
    token: { lastAt: 1000, lastSeq: 100 },
    settings: { missCountConst: 5, adaptsMissCount: true },
    membership: { newMembers: [1, 2, 3] },
    resend: { overdue: false },
    groups: { synchronising: false },
    state: 'operational',
    extended: true,
  });
  let ring: ReturnType<typeof contextOf>;
  let repair: LossRepair;

  function isActiveAfterVisit(fcc: number, seq = 100): boolean {
    repair.visited({ fcc, seq } as never);
    return repair.isActive;
  }

  function isActiveAfter(rotations: number, milliseconds: number, packets = 0): boolean {
    for (let count = 0; count < rotations; count++) repair.rotated(milliseconds, packets);
    return repair.isActive;
  }

  beforeEach(() => (repair = new LossRepair((ring = contextOf()) as never)));

  it('begins when a rotation has had more packets than new messages, also where the numbers wrap', () => {
    assert.equal(isActiveAfterVisit(3, 103), false);
    ring.token.lastSeq = 2 ** 32 - 1;
    assert.deepEqual([isActiveAfterVisit(2, 1), isActiveAfterVisit(3, 1)], [false, true]);
  });

  it('lasts for 30 s', () => {
    isActiveAfterVisit(1);
    ring.token.lastAt += 29_999;
    assert.equal(isActiveAfterVisit(0), true);
    ring.token.lastAt++;
    assert.equal(repair.isActive, false);
  });

  it('requests a message at the second visit, unless the count is configured', () => {
    const counts = [repair.missCount];
    isActiveAfterVisit(1);
    counts.push(repair.missCount);
    ring.settings.adaptsMissCount = false;
    assert.deepEqual([...counts, repair.missCount], [5, 2, 5]);
  });

  it('follows only a synchronised ring in whether there is a corosync node', () => {
    for (const extended of [true, false]) {
      Object.assign(ring, { extended, state: 'recovery' });
      assert.equal(isActiveAfterVisit(1), !extended);
      Object.assign(ring, { state: 'operational', groups: { synchronising: true } });
      assert.equal(isActiveAfterVisit(1), !extended);
      ring.groups.synchronising = false;
      assert.equal(isActiveAfterVisit(1), extended);
    }
  });

  describe('on a lossy ring', () => {
    beforeEach(() => assert.ok(isActiveAfterVisit(1)));

    it('ends with a rotation of at most 10 ms, and resumes after eight slower ones', () => {
      assert.deepEqual(
        [isActiveAfter(1, 11), isActiveAfter(1, 10), isActiveAfter(7, 11), isActiveAfter(1, 11)],
        [true, false, false, true],
      );
    });

    it('allows a large ring 1 ms for each member', () => {
      ring.membership.newMembers.length = 16;
      assert.deepEqual([isActiveAfter(1, 17), isActiveAfter(1, 16)], [true, false]);
    });

    it('does not count rotations that messages or a lost token have slowed down', () => {
      isActiveAfter(1, 1);
      assert.equal(isActiveAfter(8, 50, 1), false);
      ring.resend.overdue = true;
      assert.equal(isActiveAfter(8, 50), false);
    });

    it('continues in the next ring, but after a near ring only once the new one has synchronised', () => {
      repair.beginRing();
      assert.equal(repair.isActive, true);
      isActiveAfter(1, 1);
      repair.beginRing();
      assert.deepEqual([repair.isActive, isActiveAfterVisit(0)], [false, true]);
    });
  });
});
