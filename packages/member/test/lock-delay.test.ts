import assert from 'node:assert/strict';
import { LOCK_DELAY_MS as ENGINE_DELAY_MS } from '../../engine-locks/dist/timing.js';
import { LOCK_DELAY_MS } from '../dist/relay.js';

describe('A program that uses the node of another process', () => {
  it('gets as much time to notice the loss of its locks as the lock engine gives any holder', () =>
    assert.equal(LOCK_DELAY_MS, ENGINE_DELAY_MS));
});
