import assert from 'node:assert/strict';
import { processOwnJoin } from '../dist/ring/gather.js';
import type { Choice } from '../dist/ring/token-route.js';
import { LoneLease } from './lone-lease.js';

/** Lets node 1 reach consensus on the eviction of node 4 while its own join is delayed. Returns what it does then. */
function agree(choice: Choice): { steps: string[]; ownJoinIsDue: boolean } {
  const { r } = new LoneLease([1, 2, 3, 4]).gather().fail(4);
  const steps: string[] = [];
  r.routes.choose = () => choice;
  r.broadcast = () => void steps.push('join');
  r.transitions.commit = () => void steps.push('commit');
  for (const id of [2, 3]) r.membership.consensus.set(id, r.ring.sequence);
  Object.assign(r.timers, { joinDelay: { running: true } });
  processOwnJoin(r);
  return { steps, ownJoinIsDue: r.joins.ownDue };
}

describe('A representative whose join is delayed by send_join', () => {
  it('sends that join before it commits to a ring', () =>
    assert.deepEqual(agree({ route: [1, 2, 3] }).steps, ['join', 'commit']));

  it('does not answer its own join with another one if the token has no route', () =>
    assert.deepEqual(agree({}), { steps: [], ownJoinIsDue: false }));
});
