import assert from 'node:assert/strict';
import type { SamSection } from '../dist/daemon/configured.js';
import { splitBrainWarnings } from '../dist/singleton/split-brain.js';

function cause(nodes: number, quorum: object, singleton = true): string | undefined {
  const keys = new Map<string, unknown>([['quorum.provider', 'corosync_votequorum']]);
  for (const [name, value] of Object.entries(quorum)) keys.set(`quorum.${name}`, value);
  for (let i = 0; i < nodes; i++) keys.set(`nodelist.node.${i}.nodeid`, i + 1);
  const section = { process: [{ name: 'web', singleton }] } as unknown as SamSection;
  return splitBrainWarnings(section, (key) => keys.get(key))[0]?.message.split(',')[0];
}

describe('the warning that a singleton needs fencing', () => {
  const lms = { 'device.net.algorithm': 'lms' };

  it('names the setting that allows two quorate sides', () => {
    assert.equal(cause(2, { two_node: 1 }), 'with quorum.two_node');
    assert.equal(cause(4, { expected_votes: 3 }), 'with quorum.expected_votes 3');
    assert.equal(cause(2, { ...lms, wait_for_all: 1 }), 'with the algorithm lms and quorum.wait_for_all');
  });

  it('is absent where one side wins, for a single node, and without a singleton', () => {
    for (const quorum of [{}, lms, { expected_votes: 2 }, { two_node: 1, auto_tie_breaker: 1 }])
      assert.equal(cause(2, quorum), undefined);
    assert.equal(cause(1, { provider: undefined }), undefined);
    assert.equal(cause(2, { two_node: 1 }, false), undefined);
  });
});
