import assert from 'node:assert/strict';
import { value, type Cluster, type Database, type NodeId, type Nodelist, type Timers } from '@coterie/sdk';
import { ExpectedVotes } from '../dist/expected-votes.js';

interface Situation {
  readonly expected: number;
  readonly needed: number;
  readonly present?: readonly NodeId[];
  readonly voters?: string;
}

/** The expected votes that a member with the voters 1, 2, 3 and a spare sets. Undefined: none. */
function setIn({ expected, needed, present = [1, 2, 3], voters = '1 2 3' }: Situation): unknown {
  let set: unknown;
  const database: Partial<Database> = {
    get: (key) => (key.endsWith('.voters') ? value.string(voters) : undefined),
    set: (_, votes) => void (set = votes.value),
    delete: () => true,
    onChange: () => () => undefined,
  };
  const members = new Map(present.map((node) => [node, 1]));
  const count = { expected, highestExpected: expected, needed, members, total: members.size };
  const timers = { timer: (expire: () => void) => ({ start: expire }) };
  const nodes = [3, 1001, 1, 2].map((nodeId) => ({ nodeId, votes: nodeId <= 3 ? 1 : 0 }));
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

  it('stay if they are right, while a voter is absent, and until the voters have changed', () => {
    assert.equal(setIn({ expected: 3, needed: 2 }), undefined);
    assert.equal(setIn({ expected: 5, needed: 3, present: [1, 2] }), undefined);
    assert.equal(setIn({ expected: 5, needed: 3, voters: '1 2 3 4 5' }), undefined);
  });
});
