import assert from 'node:assert/strict';
import { EpochDecision } from '../dist/replication/epoch-decision.js';
import { Flag, type Report } from '../dist/replication/report.js';

const CURRENT = Flag.quorate | Flag.countsMessages;

/** Members with these flags found a state, and deliver five messages. */
function positionWith(...flagsOfMembers: readonly number[]): number | undefined {
  const ring = { representative: 1, sequence: 9 };
  const members = flagsOfMembers.map((_, index) => index + 1);
  const empty = { ring, incarnation: 1, saved: 0, wall: 0, listed: members, version: [], config: [] };
  const decision = new EpochDecision({
    view: { ring, members },
    speakers: members,
    reports: new Map<number, Report>(flagsOfMembers.map((flags, index) => [index + 1, { ...empty, flags }])),
    winner: undefined,
    corosync: [],
    suspended: [],
    retired: [],
  });
  return decision.versionAfter(5)?.position;
}

describe('the position of a state in memory', () => {
  it('counts the messages of the epoch', () => assert.equal(positionWith(CURRENT, CURRENT, CURRENT), 5));

  it('stays 0 beside a member of release 0.1.2', () =>
    assert.equal(positionWith(CURRENT, CURRENT, Flag.quorate), 0));

  it('stays 0 with two members', () => assert.equal(positionWith(CURRENT, CURRENT), 0));
});
