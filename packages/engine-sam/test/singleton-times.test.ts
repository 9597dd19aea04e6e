import assert from 'node:assert/strict';
import { GRACE_MS, leaseDuration, TAKEOVER_DELAY_MS } from '../dist/singleton/timing.js';

describe('The lease of a singleton', () => {
  const after = (silence: number): number => leaseDuration({ token: 3000, consensus: 3600 }, silence);

  it('lasts for `consensus`, and shrinks once the token is overdue, but not below 500 ms', () => {
    assert.deepEqual([0, 3000, 3001, 6099, 6101].map(after), [3600, 3600, 3599, 501, 500]);
  });

  it("has ended, with the grace of its program, 100 ms before a successor's start", () => {
    assert.equal(TAKEOVER_DELAY_MS - after(Infinity) - GRACE_MS, 100);
  });
});
