import assert from 'node:assert/strict';
import { FIRST_SPARE, type Claim, type Report } from '../dist/discovery/report.js';
import { MAX_SPARES, PEER_TIMEOUT_MS, Roster } from '../dist/discovery/roster.js';

const SIZE = 3;
const REPORT_TTL_MS = 1500;
const WALL = 9000;
/** The host of the roster under test. Host N runs the replica `rN` at 10.0.0.N. */
const ME = 9;

const at = (host: number): string => `10.0.0.${host}`;

function claim(id: number, host = id, parts: Partial<Claim> = {}): Claim {
  return { id, term: 1, since: 100, replica: `r${host}`, address: at(host), released: false, ...parts };
}

describe('the roster of one replica', () => {
  let roster: Roster;
  let now: number;

  const step = (): void => roster.step(now, WALL);
  const known = (id: number): Claim | undefined => roster.report.claims.find((each) => each.id === id);
  const own = (): number[] =>
    roster.report.claims.filter((each) => each.replica === `r${ME}` && !each.released).map(({ id }) => id);
  const list = (...hosts: number[]): void => void (roster.listed = hosts.map(at));
  const listing = (): string[] => Array.from(roster.addresses(now), ([id, address]) => `${id} ${address}`);

  /** Hears a report of `host`, which confirms all claims that the roster knows unless `parts` has others. */
  function hear(host: number, parts: Partial<Report> = {}): void {
    const { claims } = roster.report;
    roster.hear(
      { replica: `r${host}`, address: at(host), claims, quorate: [], phase: 'stays', ...parts },
      now,
    );
  }

  /** Lets time pass without a pause of the replica. */
  function run(ms: number, each: () => void = () => undefined): void {
    for (const end = now + ms; now < end;) {
      now = Math.min(end, now + 500);
      each();
      step();
    }
  }

  /** Makes the replica a spare beside a ring of hosts 1 to 3. */
  function becomeSpare(): void {
    const voters = (): void => [1, 2, 3].forEach((host) => hear(host, { quorate: [1, 2, 3] }));
    hear(1, { claims: [claim(1), claim(2), claim(3)] });
    run(1000, voters);
    assert.equal(roster.id, FIRST_SPARE);
  }

  /** Makes the replica the voter with this id, beside the hosts that hold the lower ones. */
  function becomeVoter(id = 1): void {
    const others = Array.from({ length: id - 1 }, (_, i) => i + 1);
    list(ME, ...others);
    for (const host of others) hear(host, { claims: [claim(host)] });
    step();
    for (const host of others) hear(host);
    step();
    assert.equal(roster.id, id);
  }

  beforeEach(() => {
    now = 100_000;
    roster = new Roster(`r${ME}`, at(ME), SIZE, now);
  });

  describe('claims an id', () => {
    it('without quorum only when DNS lists it, and all listed replicas answer', () => {
      step();
      assert.deepEqual(roster.wait(now), { cause: 'unlisted', addresses: [at(ME)] });
      roster.outdated = [at(1)];
      assert.deepEqual(roster.wait(now), { cause: 'silent', addresses: [at(1)] });
      list(ME, 1, 2);
      hear(1);
      step();
      assert.deepEqual([own(), roster.wait(now)], [[], { cause: 'silent', addresses: [at(2)] }]);
      hear(2);
      step();
      assert.deepEqual(known(1), claim(1, ME, { since: WALL }));
    });

    it('beside a ring with quorum whatever DNS says, but none of its members', () => {
      hear(1, { quorate: [1, 2] });
      step();
      assert.deepEqual(own(), [3]);
    });

    for (const [ageMs, ids] of [
      [REPORT_TTL_MS, [3]],
      [REPORT_TTL_MS + 1, []],
    ] as const)
      it(`${ids.length > 0 ? '' : 'not '}by a report of quorum that is ${ageMs} ms old`, () => {
        hear(1, { quorate: [1, 2] });
        now += ageMs;
        step();
        assert.deepEqual(own(), ids);
      });

    it('and takes it when each replica that answers has that very claim, unless it is gone', () => {
      list(ME, 1);
      hear(1, { claims: [claim(1, 5, { released: true })] });
      step();
      const wanted = known(1)!;
      assert.equal(wanted.term, 2);
      for (const other of [{ term: 1 }, { replica: 'z' }, { id: 2, released: true }]) {
        hear(1, { claims: [{ ...wanted, ...other }] });
        step();
        assert.deepEqual(
          [roster.id, roster.wait(now)],
          [undefined, { cause: 'unconfirmed', addresses: [at(1)] }],
        );
      }
      hear(1);
      hear(2, { claims: [], phase: 'gone' });
      step();
      assert.deepEqual([roster.id, roster.wait(now)], [1, undefined]);
    });

    it('and another one if a better claim beats its own', () => {
      list(ME, 1);
      hear(1);
      step();
      hear(1, { claims: [claim(1)] });
      step();
      assert.deepEqual([own(), roster.id], [[2], undefined]);
    });

    it('and no second one as a voter', () => {
      becomeVoter(SIZE);
      hear(1, { claims: [claim(1, 1, { released: true })] });
      step();
      list(ME, 7);
      assert.deepEqual([own(), roster.wait(now)], [[SIZE], undefined]);
    });

    it('and gives it back if it is stopped before the confirmation', () => {
      hear(1, { quorate: [1, 2] });
      step();
      roster.phase = 'waits';
      run(1000, () => hear(1, { quorate: [1, 2] }));
      assert.deepEqual([own(), roster.id, roster.wait(now)], [[], undefined, undefined]);
    });

    it('of a spare if all votes are taken, up to the last one', () => {
      const ids = [1, 2, 3, ...Array.from({ length: MAX_SPARES }, (_, i) => FIRST_SPARE + i)];
      hear(1, { quorate: ids });
      step();
      assert.deepEqual([own(), roster.wait(now)], [[], { cause: 'full', addresses: [] }]);
      hear(1, { quorate: ids.slice(0, -1) });
      step();
      assert.deepEqual(own(), ids.slice(-1));
    });
  });

  describe('takes the id of another replica', () => {
    /** Host 3 holds id 3, and has just sent its last report. */
    beforeEach(() => {
      becomeSpare();
      for (const host of [1, 2, 3]) hear(host);
    });

    const ring = (): void => [1, 2].forEach((host) => hear(host, { quorate: [1, 2] }));
    const noRing = (): void => [1, 2].forEach((host) => hear(host));
    const hasClaimed = (): boolean => own().includes(3);

    it('beside a ring with quorum after five seconds of silence, and not earlier', () => {
      run(PEER_TIMEOUT_MS, ring);
      assert.deepEqual([own(), roster.wait(now)], [[FIRST_SPARE], undefined]);
      run(1, ring);
      assert.deepEqual(known(3), claim(3, ME, { term: 2, since: WALL }));
    });

    it('never while any ring with quorum has it', () => {
      roster.quorate = [2, 3];
      run(2 * PEER_TIMEOUT_MS, ring);
      assert.equal(hasClaimed(), false);
    });

    it('never without quorum while DNS lists its holder', () => {
      list(ME, 1, 2, 3);
      run(2 * PEER_TIMEOUT_MS, noRing);
      assert.deepEqual([hasClaimed(), roster.wait(now)], [false, { cause: 'silent', addresses: [at(3)] }]);
    });

    it('without quorum once DNS lacks its holder, and the last report of that has expired', () => {
      list(ME, 1, 2);
      run(REPORT_TTL_MS, noRing);
      assert.equal(hasClaimed(), false);
      run(1, noRing);
      assert.equal(hasClaimed(), true);
    });

    for (const [pauseMs, isAwake] of [
      [REPORT_TTL_MS, true],
      [REPORT_TTL_MS + 1, false],
    ] as const)
      it(`and counts its own pause of ${pauseMs} ms ${isAwake ? '' : 'not '}as silence`, () => {
        now += pauseMs;
        ring();
        step();
        run(PEER_TIMEOUT_MS, ring);
        assert.equal(hasClaimed(), isAwake);
      });

    it('and listens anew when it learns of quorum after more than five seconds without', () => {
      run(PEER_TIMEOUT_MS, noRing);
      run(1, ring);
      run(PEER_TIMEOUT_MS, ring);
      assert.equal(hasClaimed(), false);
      run(1, ring);
      assert.equal(hasClaimed(), true);
    });

    it('at once if its holder has released it', () => {
      hear(3, { claims: [claim(3, 3, { released: true })] });
      run(1, ring);
      assert.equal(hasClaimed(), true);
    });

    for (const [ageMs, isEnded] of [
      [REPORT_TTL_MS, true],
      [REPORT_TTL_MS + 1, false],
    ] as const)
      it(`${isEnded ? '' : 'not '}if another process has reported from its address ${ageMs} ms ago`, () => {
        hear(3, { replica: 'restarted' });
        now += ageMs;
        ring();
        step();
        assert.equal(hasClaimed(), isEnded);
      });

    it('and keeps its id as a spare until its node has stopped', () => {
      hear(3, { claims: [claim(3, 3, { released: true })], phase: 'gone' });
      run(1000, ring);
      roster.quorate = [1, 2, FIRST_SPARE];
      assert.deepEqual([roster.id, own(), listing().at(-1)], [3, [3, FIRST_SPARE], `3 ${at(ME)}`]);
      roster.vacate();
      assert.deepEqual([own(), roster.quorate], [[3], []]);
    });

    it('and does not release an id as a spare that it has lost meanwhile', () => {
      hear(3, { claims: [claim(3, 3, { released: true })], phase: 'gone' });
      run(1000, ring);
      hear(4, { claims: [claim(FIRST_SPARE, 4, { term: 2 })] });
      roster.vacate();
      assert.deepEqual(known(FIRST_SPARE), claim(FIRST_SPARE, 4, { term: 2 }));
    });
  });

  for (const [evidence, waitMs, quorate] of [
    ['a ring with quorum lacks', PEER_TIMEOUT_MS, [2, 3]],
    ['DNS lacks', REPORT_TTL_MS, []],
  ] as const)
    it(`takes the id of a holder that ${evidence} and that it has never heard, after listening for ${waitMs} ms`, () => {
      if (quorate.length === 0) list(ME, 2, 3);
      const report = (): void => [2, 3].forEach((host) => hear(host, { quorate }));
      hear(2, { claims: [claim(1), claim(2), claim(3)], quorate });
      step();
      run(waitMs, report);
      assert.equal(own().includes(1), false);
      run(1, report);
      assert.equal(own().includes(1), true);
    });

  it('takes the id of an earlier process at its own address at once', () => {
    hear(2, { quorate: [2, 3], claims: [claim(1, ME, { replica: 'earlier' })] });
    step();
    assert.deepEqual(own(), [1]);
  });

  it('keeps the best claim in any order: by term, then time, then name, then release', () => {
    const ascending = [
      claim(1, 1, { since: 1, released: true }),
      claim(1, 1, { term: 2, released: true }),
      claim(1, 3, { term: 2, since: 50, released: true }),
      claim(1, 2, { term: 2, since: 50 }),
      claim(1, 2, { term: 2, since: 50, released: true }),
    ];
    for (const [i, first] of ascending.entries())
      for (const [j, second] of ascending.entries()) {
        roster = new Roster(`r${ME}`, at(ME), SIZE, now);
        for (const each of [first, second]) hear(1, { claims: [each] });
        assert.deepEqual(known(1), ascending[Math.max(i, j)]);
      }
  });

  it('loses its id to a better claim, but not to a copy of its own, or by a report from its own address', () => {
    becomeVoter();
    hear(1, { claims: [{ ...known(1)! }] });
    hear(ME, { claims: [claim(1, 1, { term: 2 })] });
    assert.equal(roster.id, 1);
    hear(1, { claims: [claim(1, 1, { term: 2 })] });
    assert.equal(roster.id, undefined);
  });

  describe('lists', () => {
    it('its own address only when its claim is confirmed', () => {
      hear(1, { quorate: [1, 2] });
      step();
      assert.deepEqual(listing(), []);
      hear(1, { quorate: [1, 2] });
      step();
      assert.deepEqual(listing(), [`3 ${at(ME)}`]);
    });

    it('a silent voter, but neither a silent spare nor a released id', () => {
      const ring = (): void => hear(1, { quorate: [1, 3] });
      ring();
      hear(4, { claims: [claim(FIRST_SPARE, 4), claim(3), claim(1), claim(2, 2, { released: true })] });
      roster.phase = 'waits';
      step();
      run(PEER_TIMEOUT_MS, ring);
      assert.deepEqual(listing(), [`1 ${at(1)}`, `3 ${at(3)}`, `${FIRST_SPARE} ${at(4)}`]);
      run(1, ring);
      assert.deepEqual(listing(), [`1 ${at(1)}`, `3 ${at(3)}`]);
    });

    describe('a silent spare', () => {
      const OTHER = FIRST_SPARE + 1;
      const isListed = (): boolean => roster.addresses(now).has(OTHER);
      const runHearing = (ms: number, ...hosts: number[]): void =>
        run(ms, () => hosts.forEach((host) => hear(host)));

      it('for as long as it hears only a minority of the voters, and for five seconds after that', () => {
        becomeSpare();
        hear(4, { claims: [claim(OTHER, 4)] });
        runHearing(3 * PEER_TIMEOUT_MS, 1);
        assert.equal(isListed(), true);
        runHearing(PEER_TIMEOUT_MS, 1, 2);
        assert.equal(isListed(), true);
        runHearing(1, 1, 2);
        assert.equal(isListed(), false);
      });

      it('for only five seconds if it is a voter itself and hears a second one, even if no ring is ready', () => {
        becomeVoter(2);
        hear(4, { claims: [claim(OTHER, 4)] });
        runHearing(PEER_TIMEOUT_MS + 1, 1);
        assert.equal(isListed(), false);
      });
    });

    it('an address once: for the process that has reported from it, and a spare that moves up as a spare', () => {
      hear(4, { claims: [claim(1, 4), claim(2, 4, { replica: 'earlier' })] });
      now += REPORT_TTL_MS + 1;
      assert.deepEqual(listing(), [`1 ${at(4)}`]);
      hear(4, { claims: [claim(FIRST_SPARE, 4)] });
      assert.deepEqual(listing(), [`${FIRST_SPARE} ${at(4)}`]);
    });
  });

  it('reports to the addresses of DNS, the holders and whoever answers, but not to itself', () => {
    assert.deepEqual(roster.audience(now), []);
    roster.outdated = [at(7)];
    hear(4, { claims: [claim(1), claim(2, 2, { released: true })] });
    assert.deepEqual(roster.audience(now), [7, 1, 4].map(at));
    list(ME, 5);
    assert.deepEqual(roster.audience(now + REPORT_TTL_MS + 1), [5, 1].map(at));
  });

  it('keeps the reports of the 256 replicas that it has heard last', () => {
    for (let host = 1000; host < 1256; host++) hear(host);
    assert.equal(roster.audience(now).length, 256);
    for (const host of [1000, 1256]) hear(host);
    assert.deepEqual(
      [1000, 1001, 1002].map((host) => roster.audience(now).includes(at(host))),
      [true, false, true],
    );
  });

  it('is settled with all voters on its ring, and exactly the listed replicas answering', () => {
    const isSettled = (quorate: number[], ...hosts: number[]): boolean => {
      roster.quorate = quorate;
      if (hosts.length > 0) list(...hosts);
      return roster.isSettled(now);
    };
    for (const host of [1, 2]) hear(host);
    assert.equal(isSettled([1, 2, 3]), false);
    assert.equal(isSettled([1, 2, 3, FIRST_SPARE], ME, 1, 2), true);
    assert.equal(isSettled([1, 2, FIRST_SPARE], ME, 1, 2), false);
    assert.equal(isSettled([1, 2, 3], ME, 1), false);
    assert.equal(isSettled([1, 2, 3], ME, 1, 4), false);
  });

  describe('that leaves', () => {
    const spare = (): void => hear(4, { claims: [claim(FIRST_SPARE + 1, 4)] });

    for (const [sinceMs, hadQuorum] of [
      [PEER_TIMEOUT_MS, true],
      [PEER_TIMEOUT_MS + 1, false],
    ] as const)
      it(`${hadQuorum ? 'waits its turn and transfers' : 'only releases'} its vote ${sinceMs} ms after quorum`, () => {
        becomeVoter(SIZE);
        roster.quorate = [1, 2, 3];
        step();
        roster.quorate = [];
        roster.phase = 'waits';
        run(sinceMs, () => (hear(1), spare()));
        assert.equal(roster.report.turn, SIZE);
        assert.equal(roster.turnObstacle(now), hadQuorum ? 'node 1 is not ready' : undefined);
        roster.release(now, WALL + 1);
        const transferred = claim(SIZE, 4, { term: 2, since: WALL + 1 });
        const released = claim(SIZE, ME, { since: WALL, released: true });
        assert.deepEqual(known(SIZE), hadQuorum ? transferred : released);
        assert.deepEqual([roster.id, roster.phase], [undefined, 'gone']);
      });

    it('only releases its vote if it has never known of quorum', () => {
      becomeVoter();
      spare();
      roster.release(now, WALL);
      assert.equal(known(1)?.released, true);
    });

    it('releases its vote if there is no spare', () => {
      becomeVoter();
      roster.quorate = [1, 2];
      step();
      roster.release(now, WALL);
      assert.equal(known(1)?.released, true);
    });

    it('transfers neither an id as a spare nor a vote that is not confirmed', () => {
      becomeSpare();
      hear(3, { claims: [claim(3, 3, { released: true })] });
      for (const host of [1, 2]) hear(host, { quorate: [1, 2] });
      step();
      spare();
      roster.release(now, WALL);
      assert.deepEqual([known(3)?.released, known(FIRST_SPARE)?.released], [true, true]);
    });

    it('transfers nothing without an id', () => {
      hear(1, { quorate: [1, 2] });
      step();
      spare();
      roster.release(now, WALL);
      assert.equal(known(3)?.released, true);
    });
  });

  describe('that is offered an id', () => {
    const offer = (id: number, parts: Partial<Claim> = {}): void =>
      hear(3, { claims: [claim(id, ME, { term: 2, ...parts })], phase: 'gone' });

    it('takes it as a spare, even without quorum and DNS', () => {
      becomeSpare();
      offer(SIZE);
      for (const host of [1, 2]) hear(host);
      step();
      assert.equal(roster.id, SIZE);
    });

    it('takes the first if it has no id, and gives back the second', () => {
      offer(2);
      offer(1);
      step();
      assert.deepEqual([roster.id, own()], [2, [2]]);
    });

    it('gives it back as a voter', () => {
      becomeVoter(SIZE);
      offer(1);
      assert.deepEqual(own(), [SIZE]);
    });

    it('takes none that is beyond its size or released', () => {
      offer(SIZE + 1);
      offer(1, { released: true });
      step();
      assert.deepEqual([roster.id, own()], [undefined, []]);
    });
  });
});
