import assert from 'node:assert/strict';
import { Participation } from '../../dist/engines/participation.js';
import { readinessOf } from '../../dist/engines/readiness.js';
import { FIRST_FREE_SERVICE } from '../../dist/engines/service-numbers.js';

describe('An engine that waits', () => {
  function waiting(service: number, lacksProvider: boolean): string | undefined {
    const verdict = { kind: 'waiting', reason: 'waits', voters: [] };
    const participation = Object.assign(new Participation(), { lacksProvider, verdict });
    return readinessOf({ identity: { name: 'shop', service }, engine: {}, participation } as never).waiting;
  }

  it('keeps the node from being ready, unless it is built in and only lacks a quorum provider', () => {
    assert.equal(waiting(FIRST_FREE_SERVICE - 1, true), undefined);
    assert.equal(waiting(FIRST_FREE_SERVICE - 1, false), 'shop waits');
    assert.equal(waiting(FIRST_FREE_SERVICE, true), 'shop waits');
  });
});
