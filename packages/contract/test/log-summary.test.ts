import assert from 'node:assert/strict';
import { decoded } from '../dist/replication/decoding.js';
import { encoded } from '../dist/replication/entry-messages.js';
import {
  EMPTY_LOG,
  LogSummary,
  RingLog,
  compareLogs,
  contains,
  isAfter,
  unknownLog,
  type LogPoint,
} from '../dist/replication/log-summary.js';

const NONCE = 77;
const point = (ring: number, index: number, nonce = NONCE): LogPoint => ({ ring, index, nonce });
const logOf = (...rings: LogPoint[]): LogSummary => ({ ...EMPTY_LOG, rings });

/** Continues `base` on a ring with so many messages. */
function continued(base: LogSummary, ring: number, messages: number): RingLog {
  const log = new RingLog(base, ring, NONCE);
  for (let i = 0; i < messages; i++) log.delivered();
  return log;
}

describe('a log summary', () => {
  it('contains the messages of each of its rings up to the last one, and no later one', () => {
    const log = logOf(point(1, 3), point(8, 2));
    assert.deepEqual(
      [point(1, 3), point(1, 4), point(8, 1), point(8, 3), point(6, 1)].map((each) => contains(log, each)),
      [true, false, true, false, false],
    );
  });

  it('does not contain the messages of another ring with the same number', () =>
    assert.equal(contains(logOf(point(4, 3)), point(4, 1, NONCE + 1)), false));

  it('contains the start of the log, even if it is missing', () => {
    assert.deepEqual([contains(undefined), contains(EMPTY_LOG, EMPTY_LOG.lastWrite)], [true, true]);
    assert.equal(contains(undefined, point(4, 1)), undefined);
  });

  it('has no answer for the rings before its first one', () => {
    assert.equal(contains(unknownLog(8), point(7, 1)), undefined);
    assert.equal(contains(unknownLog(8), point(8, 1)), false);
  });

  it('never claims to have or to lack the last write of a state without a log', () =>
    assert.equal(contains(logOf(point(4, 3)), unknownLog(8).lastWrite), undefined));

  it('is more up to date with a later last ring, or with more messages of the same', () => {
    const ascending = [
      undefined,
      logOf(point(4, 1)),
      logOf(point(4, 9)),
      logOf(point(2, 1), point(3, 1), point(8, 1)),
    ];
    for (const [i, one] of ascending.entries())
      for (const [j, other] of ascending.entries())
        assert.equal(Math.sign(compareLogs(one, other)), Math.sign(i - j));
    assert.equal(compareLogs(EMPTY_LOG, undefined), 0);
  });

  it('orders messages by their ring, and then by their index', () => {
    assert.deepEqual(
      [point(3, 9), point(4, 1), point(4, 2), point(4, 3), point(5, 1)].map((a) => isAfter(a, point(4, 2))),
      [false, false, false, true, true],
    );
  });

  it('survives its encoding', () => {
    const log = { since: 2, lastWrite: point(4, 2), commit: point(4, 1), forces: 3, rings: [point(4, 3)] };
    assert.deepEqual(decoded(LogSummary, encoded(LogSummary, log)), log);
  });
});

describe('the log of a ring', () => {
  it('is its base until the first message, and then adds the ring', () => {
    const base = { since: 2, lastWrite: point(4, 2), commit: point(4, 1), forces: 3, rings: [point(4, 3)] };
    assert.deepEqual(continued(base, 8, 0).summary, base);
    assert.deepEqual(continued(base, 8, 2).summary, { ...base, rings: [point(4, 3), point(8, 2)] });
    assert.deepEqual(continued(EMPTY_LOG, 8, 1).summary.rings, [point(8, 1)]);
  });

  it('gets a number after all of its base, even if the ring has a lower one', () => {
    const base = logOf(point(2, 1), point(4, 1), point(8, 1));
    assert.deepEqual(continued(base, 3, 1).summary.rings.at(-1), point(9, 1));
    assert.deepEqual(continued(unknownLog(20), 3, 1).summary.rings, [point(20, 1)]);
  });

  it('covers 64 rings, and has no answer for an earlier one', () => {
    let log = EMPTY_LOG;
    for (let ring = 1; ring <= 64; ring++) log = continued(log, ring, 1).summary;
    assert.deepEqual([log.since, contains(log, point(1, 1))], [0, true]);
    log = continued(log, 65, 1).summary;
    assert.deepEqual(
      [log.rings.length, ...[1, 2, 65].map((ring) => contains(log, point(ring, 1)))],
      [64, undefined, true, true],
    );
  });

  it('has as its last write the last message that has changed the state', () => {
    const log = continued(EMPTY_LOG, 4, 2);
    log.wrote();
    log.delivered();
    assert.deepEqual(log.summary.lastWrite, point(4, 2));
    log.wrote();
    assert.deepEqual(log.summary.lastWrite, point(4, 3));
  });

  it('counts no change before the first message as a write', () => {
    const log = continued(EMPTY_LOG, 4, 0);
    log.wrote();
    assert.deepEqual(log.lastWrite, EMPTY_LOG.lastWrite);
  });

  it('counts no change of a housekeeping message as a write, whether before or after it is marked', () => {
    const log = continued(EMPTY_LOG, 4, 1);
    log.wrote();
    log.delivered();
    log.wrote();
    log.housekeeping();
    log.wrote();
    log.housekeeping();
    assert.deepEqual(log.lastWrite, point(4, 1));
  });

  it('advances its commit point to its own messages and those of its base, and never back', () => {
    const log = continued(logOf(point(4, 3)), 8, 2);
    const commits = [point(4, 3), point(8, 2), point(8, 1), point(4, 3)].map((each) => {
      log.acknowledged(each);
      return log.summary.commit;
    });
    assert.deepEqual(commits, [point(4, 3), point(8, 2), point(8, 2), point(8, 2)]);
  });

  it('takes no commit point that it may lack', () => {
    const log = continued({ ...logOf(point(4, 3)), since: 4 }, 8, 2);
    for (const foreign of [point(3, 1), point(4, 4), point(8, 1, NONCE + 1), point(9, 1)])
      log.acknowledged(foreign);
    assert.deepEqual(log.commit, EMPTY_LOG.commit);
  });
});
