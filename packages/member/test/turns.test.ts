import assert from 'node:assert/strict';
import { FIRST_SPARE, type Claim, type Report } from '../dist/discovery/report.js';
import { awaitedBy, nextToLeave, successorAmong } from '../dist/discovery/turns.js';

const SIZE = 3;

function claimOf(id: number, replica: string, released = false): Claim {
  return { id, term: 1, since: 0, replica, address: '10.0.0.1', released };
}

/** A report without a phase, a turn or a size. */
function bare(id: number, parts: Partial<Report> = {}): Report {
  const replica = `r${id}`;
  return { replica, address: '10.0.0.1', claims: [claimOf(id, replica)], quorate: [1, 2, 3], ...parts };
}

/** A ready replica that stays, and agrees that node 1 leaves next. */
function replica(id: number, parts: Partial<Report> = {}): Report {
  return bare(id, { phase: 'stays', turn: 1, size: SIZE, ...parts });
}

const waiting = (id: number, parts: Partial<Report> = {}) => replica(id, { phase: 'waits', ...parts });
const spare = replica(FIRST_SPARE);
const UNREADY = { quorate: [] };

describe('the voter that leaves next', () => {
  it('is the lowest one that wants to', () => {
    assert.equal(nextToLeave(waiting(3), [replica(1), waiting(2)]), 2);
    assert.equal(nextToLeave(waiting(2), [bare(1), waiting(3)]), 2);
  });

  it('is none if only spares want to', () => {
    assert.equal(nextToLeave(replica(1), [replica(2)]), 0);
    assert.equal(nextToLeave(replica(1), [waiting(FIRST_SPARE)]), 0);
  });

  it('is the replica itself once it leaves, even if a lower one wants to', () =>
    assert.equal(nextToLeave(replica(3, { phase: 'leaves' }), [waiting(1)]), 3));

  it('is none that has released its id, only knows of a claim, or still runs as a spare', () => {
    const next = (...claims: Claim[]): number => nextToLeave(waiting(3), [waiting(1, { claims })]);
    assert.equal(next(claimOf(1, 'r1')), 1);
    assert.equal(next(claimOf(1, 'r1', true)), 3);
    assert.equal(next(claimOf(1, 'another')), 3);
    assert.equal(next(claimOf(1, 'r1'), claimOf(FIRST_SPARE, 'r1')), 3);
  });
});

describe('a voter that wants to leave', () => {
  const awaited = (...peers: Report[]): string | undefined => awaitedBy(waiting(1), peers, SIZE);

  it('may when all other voters are ready and name it, whatever the spares name', () =>
    assert.equal(awaited(replica(2), waiting(3), replica(FIRST_SPARE, { turn: 2 })), undefined));

  it('waits while it or any other voter names another or none', () => {
    assert.equal(awaited(replica(2), replica(3, { turn: 3 }), spare), 'node 3 leaves first');
    assert.equal(awaited(replica(2, { turn: 0 }), replica(3), spare), 'node 2 has not agreed');
    assert.equal(
      awaitedBy(waiting(2), [waiting(1, { turn: 2 }), replica(3, { turn: 2 }), spare], SIZE),
      'node 1 leaves first',
    );
  });

  it('needs no consent of a voter that names no turn', () =>
    assert.equal(awaited(bare(2), bare(3), bare(FIRST_SPARE)), undefined));

  it('waits for a voter that is not ready or missing', () => {
    assert.equal(awaited(replica(2), replica(3, UNREADY)), 'node 3 is not ready');
    assert.equal(awaited(replica(3), spare), 'node 2 is not ready');
    assert.equal(awaited(replica(2), bare(FIRST_SPARE)), 'node 3 is not ready');
  });

  it('does not wait if no replica that stays is about to vote', () => {
    assert.equal(awaited(replica(2, { turn: 2 }), replica(3)), undefined);
    assert.equal(awaited(replica(2, { turn: 2 }), waiting(FIRST_SPARE)), undefined);
  });

  it('waits only if the others could be a majority', () => {
    const peers = [replica(2), spare];
    assert.equal(awaitedBy(waiting(1), peers, 3), 'node 3 is not ready');
    assert.equal(awaitedBy(waiting(1), peers, 4), undefined);
  });

  it('waits only for the ids below its own size and the largest of its successors', () => {
    const sized = (size: number): Report => replica(FIRST_SPARE + size, { size });
    assert.equal(awaited(replica(2), sized(2)), undefined);
    assert.equal(awaited(replica(2), sized(2), sized(3)), 'node 3 is not ready');
    assert.equal(awaited(replica(2), replica(3), sized(5)), undefined);
  });

  it('is no spare, which never waits', () =>
    assert.equal(awaitedBy(waiting(FIRST_SPARE + 1), [replica(2), spare], SIZE), undefined));
});

describe('the successor of a voter', () => {
  const unready = replica(FIRST_SPARE + 1, UNREADY);

  it('is a ready spare, or else any spare', () => {
    assert.equal(successorAmong([replica(2), unready, spare]), spare);
    assert.equal(successorAmong([replica(2), unready]), unready);
  });

  it('is no spare that leaves, moves up already, or names no phase', () => {
    const movingUp = { ...spare, claims: [...spare.claims, claimOf(2, spare.replica)] };
    assert.equal(successorAmong([waiting(FIRST_SPARE), movingUp, bare(FIRST_SPARE)]), undefined);
  });
});
