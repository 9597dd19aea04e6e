import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import type { Join } from '../dist/wire/join.js';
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

describe('A member that repeats a join without a report', () => {
  /** Returns the unreliable members of the next round, in which node 3 does not hear node 1. */
  function unreliableAfterRepeat(lateMs: number, fields: Partial<Join> = {}): readonly NodeId[] {
    const node = new LoneLease([1, 2, 3]);
    const { missedJoins, membership, lease, settings } = node.r;
    const join: Join = { nodeId: 2, systemFrom: 2, proc: [2], failed: [], ringSequence: 8, ...fields };
    missedJoins.ringEnded();
    missedJoins.joined(join);
    node.at(lease.silence.gap + settings.join + lateMs);
    missedJoins.joined(join);
    missedJoins.ringEnded();
    missedJoins.joined({ ...join, nodeId: 3, systemFrom: 3, proc: membership.proc, unheard: [1] });
    return missedJoins.unreliable;
  }

  it('counts as corosync once its report is overdue, so that missed joins decide nothing', () =>
    assert.deepEqual([unreliableAfterRepeat(0), unreliableAfterRepeat(1)], [[3], []]));

  it('does not count as corosync if it grants leases, because it may have begun another round', () =>
    assert.deepEqual(unreliableAfterRepeat(3000, { grantsLeases: true }), [3]));
});
