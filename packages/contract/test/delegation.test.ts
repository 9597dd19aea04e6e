import assert from 'node:assert/strict';
import { delegated, renewed, represented } from '../dist/replication/delegation.js';
import type { Delegation } from '../dist/replication/epoch.js';
import { Flag, type Report, type Reports } from '../dist/replication/report.js';
import { configOf } from './epoch-config.js';

const vote = (voter: number, delegate: number, incarnation = 0): Delegation => ({
  voter,
  delegate,
  incarnation,
});
const AWAY: Reports = new Map();

/** The reports of a ring on which node 1 is back. */
function back(incarnation: number, flags = 0): Reports {
  const ring = { representative: 1, sequence: 4 };
  const report: Report = { ring, incarnation, flags, saved: 0, wall: 0, listed: [], version: [], config: [] };
  return new Map([[1, report]]);
}

describe('a delegated vote', () => {
  const untied = configOf({ delegations: [vote(1, 2)] });
  const tied = configOf({ delegations: [vote(1, 2, 7)] });

  it('counts only beside its delegate', () => {
    assert.deepEqual(represented(untied, new Set([2]), AWAY), [1]);
    assert.deepEqual(represented(untied, new Set([3]), AWAY), []);
    assert.deepEqual(represented(tied, new Set([1, 3]), back(7)), []);
  });

  it('counts only beside the incarnation of its voter to which it is tied', () => {
    assert.deepEqual(represented(tied, new Set([2]), back(7)), [1]);
    assert.deepEqual(represented(tied, new Set([2]), back(8)), []);
    assert.deepEqual(represented(tied, new Set([2]), AWAY), []);
  });

  it('does not count once that incarnation has given up its vote again', () =>
    assert.deepEqual(represented(tied, new Set([2]), back(7, Flag.delegates)), []));

  it('enters the next epoch unchanged while its voter is away or leaving', () => {
    assert.deepEqual(renewed(untied, new Set([2]), AWAY), [vote(1, 2)]);
    assert.deepEqual(renewed(untied, new Set([1, 2]), back(7, Flag.delegates)), [vote(1, 2)]);
  });

  it('is tied to a voter that has returned, and ends when that votes itself', () => {
    assert.deepEqual(renewed(untied, new Set([2]), back(7)), [vote(1, 2, 7)]);
    assert.deepEqual(renewed(untied, new Set([1, 2]), back(7)), []);
  });

  it('comes from a voter or a next voter that leaves, and from no other node', () => {
    const config = configOf({ voters: [1, 2], next: [2, 3] });
    assert.deepEqual(
      [1, 3, 4].map((leaver) => delegated(config, leaver, 2)),
      [[vote(1, 2)], [vote(3, 2)], []],
    );
  });

  it('moves on when its delegate leaves, and not when another node does', () => {
    const config = configOf({ delegations: [vote(1, 4, 7), vote(2, 5)] });
    assert.deepEqual(delegated(config, 4, 3), [vote(1, 3, 7), vote(2, 5)]);
  });

  it('has one delegate after its voter has left twice', () =>
    assert.deepEqual(delegated({ ...tied, voters: [1, 2, 3] }, 1, 3), [vote(1, 3)]));
});
