import assert from 'node:assert/strict';
import { value, type Cluster, type Database, type NodeId, type Nodelist, type Timers } from '@coterie/sdk';
import { ExpectedVotes } from '../dist/expected-votes.js';

interface Situation {
  readonly expected: number;
  readonly needed: number;
  readonly present?: readonly NodeId[];
  /** The present members without a vote. */
  readonly nonVoters?: readonly NodeId[];
  readonly voters?: string;
  readonly listed?: readonly NodeId[];
}

/** The expected votes that a member sets. Its list also has a spare. Undefined: none. */
function setIn(situation: Situation): unknown {
  const {
    expected,
    needed,
    present = [1, 2, 3],
    nonVoters = [],
    voters = '1 2 3',
    listed = [3, 1, 2],
  } = situation;
  let set: unknown;
  const database: Partial<Database> = {
    get: (key) => (key.endsWith('.voters') ? value.string(voters) : undefined),
    set: (_, votes) => void (set = votes.value),
    delete: () => true,
    onChange: () => () => undefined,
  };
  const members = new Map([...present, ...nonVoters].map((node) => [node, Number(present.includes(node))]));
  const count = { expected, highestExpected: expected, needed, members, total: present.length };
  const timers = { timer: (expire: () => void) => ({ start: expire }) };
  const nodes = [1001, ...listed].map((nodeId) => ({ nodeId, votes: nodeId < 1001 ? 1 : 0 }));
  new ExpectedVotes(
    { synchronising: false } as Cluster,
    { nodes } as unknown as Nodelist,
    database as Database,
    { count: () => ({ ...count, device: undefined, byMajority: true }) },
    timers as unknown as Timers,
  ).check();
  return set;
}

describe('the expected votes of a member', () => {
  it('fall to the shorter list', () => {
    assert.equal(setIn({ expected: 5, needed: 3 }), 3);
  });

  it('are set again if they have fallen and the quorum has not', () => {
    assert.equal(setIn({ expected: 3, needed: 3 }), 3);
  });

  it('fall before the voters change, if those that leave the list are here without a vote', () => {
    const shrinking = { expected: 5, needed: 3, voters: '1 2 3 4 5', nonVoters: [4, 5] };
    assert.equal(setIn(shrinking), 3);
    assert.equal(setIn({ ...shrinking, nonVoters: [4] }), undefined);
  });

  it('are not raised again by a member that still has the longer list', () => {
    const listed = [1, 2, 3, 4, 5];
    assert.equal(
      setIn({ expected: 4, needed: 3, voters: '1 2 3 4 5', nonVoters: [4, 5], listed }),
      undefined,
    );
  });

  it('stay if they are right, while a voter is absent, and until the voters have changed', () => {
    assert.equal(setIn({ expected: 3, needed: 2 }), undefined);
    assert.equal(setIn({ expected: 5, needed: 3, present: [1, 2] }), undefined);
    assert.equal(setIn({ expected: 5, needed: 3, voters: '1 2 3 4 5' }), undefined);
  });
});
