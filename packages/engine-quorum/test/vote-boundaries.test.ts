import assert from 'node:assert/strict';
import { MAX_NODES } from '@coterie/sdk';
import { NodeFlag } from '../dist/nodes.js';
import type { TieBreaker } from '../dist/rules.js';
import type { NodeReport, Votes } from '../dist/votes.js';
import { meet, nextRing, votesOf } from './voting-node.js';

const report = (parts: Partial<NodeReport> = {}): NodeReport => ({
  votes: 1,
  expectedVotes: 0,
  flags: 0,
  ...parts,
});

/** Returns `votes` after node 1 has been on these rings with others. */
function after(votes: Votes, ...rings: readonly number[][]): Votes {
  for (const others of rings) meet(votes, others);
  return votes;
}

describe('the flags of a node', () => {
  it('say whether it is quorate, and that it has met no other node yet', () => {
    assert.equal(votesOf(1).self.flags, NodeFlag.first | NodeFlag.quorate);
    const votes = after(votesOf(3), []);
    assert.deepEqual([votes.self.flags, votes.waitingForAll], [NodeFlag.first, false]);
    assert.equal(after(votes, [2]).self.flags, NodeFlag.quorate);
    assert.equal(after(votes, []).self.flags, 0);
  });

  it('say that it waits for all, until they are present', () => {
    const votes = after(votesOf(3, { waitForAll: true }), [2]);
    assert.equal(votes.self.flags, NodeFlag.waitingForAll);
    assert.equal(after(votes, [2, 3]).self.flags, NodeFlag.quorate);
  });

  it('are not replaced by its own report, which is older', () => {
    const votes = votesOf(3);
    votes.takeReport(1, report({ flags: NodeFlag.deviceAlive }));
    assert.equal(votes.self.flags, NodeFlag.first);
  });

  it('say nothing about its quorum on a new ring until it reports there', () => {
    const votes = votesOf(3);
    meet(votes, [2], report({ expectedVotes: 3, flags: NodeFlag.quorate | NodeFlag.deviceAlive }));
    votes.install({ ring: nextRing(), members: [1, 2, 3] });
    assert.deepEqual([votes.self.flags, votes.nodes.get(2)!.flags], [NodeFlag.quorate, NodeFlag.deviceAlive]);
  });
});

describe('wait_for_all', () => {
  const switched = (votes: Votes, waitForAll: boolean): boolean => {
    votes.configure({ ...votes.rules, waitForAll });
    return votes.waitingForAll;
  };

  it('makes a node wait when it is switched on, unless that is quorate', () => {
    assert.equal(switched(votesOf(3), true), true);
    assert.equal(switched(after(votesOf(3), [2]), true), false);
  });

  it('ends when it is switched off', () =>
    assert.equal(switched(votesOf(3, { waitForAll: true }), false), false));

  it('ends with the report of a quorate member, but not with its own, or that of one that waits', () => {
    const waits = (from: number, flags: number): boolean => {
      const votes = after(votesOf(3, { waitForAll: true }), [2]);
      votes.takeReport(from, report({ expectedVotes: 3, flags: NodeFlag.quorate | flags }));
      return votes.waitingForAll;
    };
    assert.deepEqual([waits(2, 0), waits(1, 0), waits(2, NodeFlag.waitingForAll)], [false, true, true]);
  });
});

describe('the window of last_man_standing', () => {
  /** Whether it begins when a ring of all five nodes is followed by this one. */
  function begins(members: number[], tieBreaker: TieBreaker = 'none', lastManStanding = true): boolean {
    const votes = after(votesOf(5, { tieBreaker }, { lastManStanding }), [2, 3, 4, 5]);
    return votes.install({ ring: nextRing(), members });
  }

  it('begins when a node has left and a quorum remains', () => {
    assert.deepEqual([begins([1, 2, 3]), begins([1, 2]), begins([1, 2, 3, 4, 5])], [true, false, false]);
    assert.equal(begins([1, 2, 3], 'none', false), false);
  });

  it('begins with a tie-breaker on a ring with the lowest node that is no larger than the quorum', () => {
    assert.deepEqual([begins([1, 2], 'lowest'), begins([1, 2, 3, 4, 5], 'lowest')], [true, false]);
    const votes = after(votesOf(5, { tieBreaker: 'lowest' }, { lastManStanding: true }), [2, 3]);
    assert.equal(votes.install({ ring: nextRing(), members: [1, 2, 3] }), true);
    votes.lowest = 3;
    assert.equal(votes.install({ ring: nextRing(), members: [1, 2] }), false);
  });

  it('changes nothing before it has ended', () =>
    assert.equal(after(votesOf(5, {}, { lastManStanding: true }), [2, 3]).quorum, 3));
});

describe('the expected votes of a node', () => {
  const LEADER = report({ expectedVotes: 3, flags: NodeFlag.quorate });

  it('follow a quorate member if it has no quorum itself, and quorum falls with them', () => {
    const votes = votesOf(7);
    meet(votes, [2], LEADER);
    assert.deepEqual([votes.self.expectedVotes, votes.quorum, votes.quorate], [3, 2, true]);
  });

  it('follow neither a member without quorum nor an earlier report of its own', () => {
    const votes = votesOf(7);
    meet(votes, [2], report({ expectedVotes: 9 }));
    assert.deepEqual([votes.self.expectedVotes, votes.quorum], [7, 4]);
    const alone = votesOf(7);
    alone.takeReport(1, LEADER);
    assert.equal(alone.quorum, 4);
  });

  it('are not set below the highest ones so far with expected_votes_tracking, and otherwise are', () => {
    const lowered = (trackExpectedVotes: boolean): number[] => {
      const votes = votesOf(5, {}, { trackExpectedVotes });
      const tracked = votes.trackedBarrier;
      votes.trackedBarrier = 5;
      votes.setExpected(3);
      return [tracked, votes.self.expectedVotes];
    };
    assert.deepEqual([...lowered(true), ...lowered(false)], [5, 5, 0, 3]);
  });

  it('do not fall below the configured ones when a node leaves with allow_downscale', () => {
    const quorumAfterLeave = (allowDownscale: boolean): number => {
      const votes = after(votesOf(4, {}, { allowDownscale }), [2, 3, 4]);
      votes.takeReport(4, report({ flags: NodeFlag.leaving }));
      return votes.quorum;
    };
    assert.deepEqual([quorumAfterLeave(true), quorumAfterLeave(false)], [3, 2]);
  });
});

describe('quorum', () => {
  it('is counted again when a member reports other votes, or as a quorate member other expected votes', () => {
    const votes = votesOf(3);
    meet(votes, [2], report({ expectedVotes: 3, flags: NodeFlag.quorate }));
    votes.takeReport(2, report({ expectedVotes: 3, flags: NodeFlag.quorate, votes: 3 }));
    assert.equal(votes.quorum, 3);
    const other = votesOf(3);
    meet(other, [2], report({ expectedVotes: 3, flags: NodeFlag.quorate }));
    other.takeReport(2, report({ expectedVotes: 5, flags: NodeFlag.quorate }));
    assert.deepEqual([other.quorum, other.quorate], [3, false]);
  });

  it('is counted again with its own report after a reload', () => {
    const votes = after(votesOf(3), [2]);
    votes.configure({ ...votes.rules, expectedVotes: 5 });
    votes.takeReport(1, { ...votes.self });
    assert.deepEqual([votes.quorum, votes.quorate], [3, false]);
  });

  it('is counted again when a member that had left reports', () => {
    const votes = after(votesOf(3), [2], []);
    votes.takeReport(2, report());
    assert.equal(votes.quorate, true);
  });

  it('is counted again when the votes of the device change', () => {
    const votes = after(votesOf(2), [2]);
    votes.takeDeviceVotes(2, 3);
    assert.deepEqual([votes.quorum, votes.quorate], [3, false]);
  });

  it('falls when an administrator takes votes away', () => {
    const votes = votesOf(1, { votes: 5 });
    votes.self.expectedVotes = 1;
    votes.setVotes(1, 1);
    assert.deepEqual([votes.quorum, votes.quorate], [1, true]);
  });

  it('does not fall by itself for two nodes, but does with two_node, and only for two', () => {
    const reloaded = votesOf(5);
    reloaded.configure({ ...reloaded.rules, expectedVotes: 2 });
    assert.equal(after(reloaded, [2]).quorum, 3);
    const votes = after(votesOf(2, { twoNode: true }), [2, 3, 4, 5]);
    assert.equal(votes.quorum, 3);
    votes.configure(votes.rules);
    assert.equal(after(votes, [2, 3]).quorum, 3);
    assert.equal(after(votes, [2]).quorum, 1);
  });

  it('of two_node permits no more than three votes', () => {
    const votes = after(votesOf(2, { twoNode: true }), [2]);
    assert.deepEqual([votes.maySetVotes(votes.self, 2), votes.maySetVotes(votes.self, 3)], [true, false]);
  });

  it('comes from a winning device only with master_wins, and only if that casts its vote', () => {
    const isQuorate = (masterWins: boolean, flags: number): boolean => {
      const votes = Object.assign(after(votesOf(5), [2]), { masterWins });
      votes.takeReport(2, report({ flags }));
      return votes.quorate;
    };
    const wins = NodeFlag.deviceMasterWins | NodeFlag.deviceCastsVote;
    assert.deepEqual(
      [isQuorate(true, wins), isQuorate(false, wins), isQuorate(true, NodeFlag.deviceMasterWins)],
      [true, false, false],
    );
  });

  it('gets no vote from a node that has left before its first report', () => {
    const votes = votesOf(3);
    votes.install({ ring: nextRing(), members: [1, 2] });
    assert.equal(after(votes, []).quorate, false);
  });

  it('gets no vote from a node for which the table has no room', () => {
    const votes = votesOf(3);
    votes.install({ ring: nextRing(), members: [1] });
    for (let id = 2; id <= MAX_NODES; id++) assert.equal(votes.takeReport(id, report()), true);
    assert.equal(votes.takeReport(MAX_NODES + 1, report()), false);
  });
});

describe('a tie-breaker', () => {
  const wins = (tieBreaker: TieBreaker, ...rings: number[][]): boolean =>
    after(votesOf(4, { tieBreaker }), ...rings).quorate;

  it('gives quorum to the half with the lowest, the highest, or a listed node', () => {
    const ALL = [2, 3, 4];
    assert.deepEqual([wins('lowest', ALL, [2]), wins('none', ALL, [2])], [true, false]);
    assert.deepEqual([wins('highest', ALL, [4]), wins('highest', ALL, [3])], [true, false]);
    assert.deepEqual([wins([3], ALL, [3]), wins([3], ALL, [2])], [true, false]);
  });

  it('gives no quorum to less than half', () => assert.equal(wins('lowest', [2, 3], []), false));

  it('gives no quorum if the nodes that have left are a quorum', () => {
    const survives = (others: number[]): boolean =>
      after(votesOf(5, { tieBreaker: 'lowest' }), others, [2]).quorate;
    assert.deepEqual([survives([2, 3, 4]), survives([2, 3, 4, 5])], [true, false]);
  });

  it('is named in the reason', () =>
    assert.match(after(votesOf(4, { tieBreaker: 'lowest' }), [2, 3, 4], [2]).reason, /\(lowest\)$/));
});
