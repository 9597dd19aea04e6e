import assert from 'node:assert/strict';
import { MemoryDatabase } from '@coterie/observe';
import { value } from '@coterie/sdk';
import { HEALTH_URL, healthDetails, readinessOf } from '../dist/health.js';

describe('the health of a member', () => {
  it('names starved members, and stays ready', () => {
    const database = new MemoryDatabase((error) => assert.fail(String(error)));
    const health = () => readinessOf({ status: 200, body: `ready\n${healthDetails(HEALTH_URL, database)}` });
    assert.deepEqual(health(), { ready: true, reason: 'ready' });
    for (const node of [10, 2]) database.set(`runtime.ring.starved.${node}`, value.u32(60));
    assert.deepEqual(health(), { ready: true, reason: 'ready', starved: [2, 10] });
    assert.equal(healthDetails('/readyz?quorate', database), '', 'without the parameter "starved"');
  });
});
