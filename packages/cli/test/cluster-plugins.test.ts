import assert from 'node:assert/strict';
import { missingPlugins } from '../dist/doctor/cluster-plugins.js';

describe("The doctor's comparison of plugins", () => {
  const missing = (...nodes: Record<string, string>[]): string[] =>
    missingPlugins(new Map(nodes.map((each, at) => [at + 1, new Map(Object.entries(each))]))).map(
      ({ what }) => what,
    );

  it('expects of a member the plugins of third parties, but not those that only daemons have', () => {
    assert.deepEqual(
      missing({ sam: '@coterie/engine-sam', audit: 'audit' }, {}, { member: '@coterie/member' }),
      [
        'The plugin sam (@coterie/engine-sam) is missing on node 2, but runs on node 1.',
        'The plugin audit (audit) is missing on nodes 2, 3, but runs on node 1.',
      ],
    );
  });
});
