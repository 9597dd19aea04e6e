import assert from 'node:assert/strict';
import { CoterieError, CsError } from '@coterie/contract';
import { ServiceError } from '@coterie/contract/client';
import { ReconnectPolicy } from '../dist/client/reconnect-policy.js';

const errors = Object.entries({
  busy: new ServiceError('COTERIE_E_CLIENT_REFUSED', CsError.TRY_AGAIN, ''),
  lost: new CoterieError('COTERIE_E_CLIENT_LOST', ''),
  absent: new CoterieError('COTERIE_E_CLIENT_ABSENT', ''),
  forbidden: new ServiceError('COTERIE_E_CLIENT_REFUSED', CsError.ACCESS, ''),
});

function retried(policy: ReconnectPolicy, now = 0): string[] {
  return errors.filter(([, error]) => policy.retries(error, now)).map(([name]) => name);
}

describe('the reconnect policy', () => {
  it('waits for a node that it has never seen only if that is a member', () => {
    assert.deepEqual(retried(ReconnectPolicy.bounded(5000, false)), []);
    assert.deepEqual(retried(ReconnectPolicy.unbounded()), ['busy', 'lost']);
    assert.deepEqual(retried(ReconnectPolicy.bounded(0, true)), ['busy', 'lost', 'absent']);
  });

  it('counts the grace period from the latest loss, and repeats a broken handshake for a second', () => {
    const policy = ReconnectPolicy.bounded(300, true);
    for (const at of [0, 5000]) {
      policy.lost(at);
      assert.deepEqual(
        [299, 300, 999, 1000].map((ms) => retried(policy, at + ms)),
        [['lost', 'absent'], ['lost'], ['lost'], []],
      );
    }
  });

  it('leaves it to calls with deadlines to give up', () => {
    const policy = ReconnectPolicy.unbounded();
    policy.lost(0);
    assert.deepEqual(retried(policy, 1e12), ['busy', 'lost', 'absent']);
  });
});
