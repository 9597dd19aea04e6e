import assert from 'node:assert/strict';
import { describeChange } from '../dist/cli/changes.js';

const nodes = (...votes: number[]) => votes.map((each, i) => ({ nodeId: i + 2, votes: each }));

describe('The description of what would change quorum', () => {
  const loss = (...gone: number[]) => ({ what: 'loss', nodes: gone }) as const;

  it('names a single node, or all nodes', () => {
    assert.equal(describeChange(loss(3), [], true), 'node 3 leaves');
    assert.equal(describeChange(loss(2, 3), nodes(1, 1), true), 'nodes 2 and 3 leave');
    assert.equal(
      describeChange({ what: 'join', nodes: [2, 3, 4] }, nodes(1, 1, 1), false),
      'nodes 2, 3 and 4 join',
    );
  });

  it('says if any nodes would do', () => {
    assert.equal(
      describeChange(loss(2, 3), nodes(1, 1, 1, 1), true),
      'any 2 of the nodes 2, 3, 4 and 5 leave',
    );
  });

  it('gives an example if some nodes count more than others', () => {
    assert.equal(describeChange(loss(3, 2), nodes(1, 2, 1), true), '2 nodes leave, for example 3 and 2');
    assert.equal(describeChange(loss(2, 3), nodes(1, 1, 1), false), '2 nodes leave, for example 2 and 3');
  });
});
