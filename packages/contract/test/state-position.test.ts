import assert from 'node:assert/strict';
import { EpochDecision } from '../dist/replication/epoch-decision.js';
import { Flag, type Report } from '../dist/replication/report.js';

/** This many members found a state, and deliver five messages. */
function positionWith(count: number): number | undefined {
  const ring = { representative: 1, sequence: 9 };
  const members = Array.from({ length: count }, (_, index) => index + 1);
  const empty = { ring, incarnation: 1, saved: 0, wall: 0, listed: members, version: [], config: [] };
  const decision = new EpochDecision({
    view: { ring, members },
    speakers: members,
    reports: new Map<number, Report>(members.map((node) => [node, { ...empty, flags: Flag.quorate }])),
    winner: undefined,
    corosync: [],
    suspended: [],
    retired: [],
  });
  return decision.versionAfter(5)?.position;
}

describe('the position of a state in memory', () => {
  it('counts the messages of the epoch', () => assert.equal(positionWith(3), 5));

  it('stays 0 with two members', () => assert.equal(positionWith(2), 0));
});
