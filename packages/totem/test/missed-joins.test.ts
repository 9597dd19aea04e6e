import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import { LoneLease } from './lone-lease.js';

/**
 * Returns the members that node 1 considers unreliable after node 2 has reported that it does not hear `unheard`.
 * @param reports the nodes that each of the other members has reported as unheard
 */
function unreliableAfter(unheard: readonly NodeId[], reports: Record<NodeId, NodeId[]>): readonly NodeId[] {
  const { r } = new LoneLease([1, 2, 3, 4, 5]);
  r.missedJoins.ringEnded();
  for (const [id, nodes] of Object.entries(reports)) r.peers.unheard.record(Number(id), new Set(nodes));
  const { proc } = r.membership;
  r.missedJoins.joined({ nodeId: 2, systemFrom: 2, proc, failed: [], ringSequence: 8, unheard });
  return r.missedJoins.unreliable;
}

describe('A member that reports unheard nodes', () => {
  it('is unreliable if it does not hear this node', () => assert.deepEqual(unreliableAfter([1], {}), [2]));

  it('is unreliable if it does not hear two nodes that hear it', () =>
    assert.deepEqual(unreliableAfter([3, 4], { 3: [], 4: [] }), [2]));

  it('is not blamed for a single link, whose other end may be at fault', () =>
    assert.deepEqual(unreliableAfter([3], { 3: [], 4: [] }), []));

  it('is not blamed for links that are broken in both directions', () =>
    assert.deepEqual(unreliableAfter([3, 4], { 3: [2], 4: [2] }), []));

  it('is not blamed for nodes that have not reported, such as dead ones', () =>
    assert.deepEqual(unreliableAfter([3, 4, 5], { 5: [] }), []));
});
