import assert from 'node:assert/strict';
import { value } from '@coterie/sdk';
import { formerTimeoutNotices, formerTimeouts } from '../dist/status/former-timeouts.js';

describe('The notice about former timeouts', () => {
  it('says when a failover becomes shorter', () => {
    const until = value.u64(BigInt(Date.UTC(2030, 0, 2, 3, 4, 5, 678)));
    const now = formerTimeouts(new Map([['runtime.ring.former_timeouts_until', until]]));
    assert.deepEqual(now, { formerTimeoutsUntil: '2030-01-02T03:04:05.678Z' });
    assert.match(formerTimeoutNotices(now)[0]!.what, /^Until 2030-01-02T03:04:05Z, a failover/);
  });

  it('is absent while the node announces no wait', () => {
    assert.deepEqual(formerTimeoutNotices(formerTimeouts(new Map())), []);
  });
});
