import assert from 'node:assert/strict';
import { requestHandlers } from '@coterie/sdk/host';
import { AdminEngine } from '../dist/engine.js';
import { AdminRequest } from '../dist/wire.js';

describe('The request that applies a configuration', () => {
  it('is withheld from call hooks, because it may contain keys and passwords', () => {
    assert.equal(
      requestHandlers(AdminEngine).find(({ id }) => id === AdminRequest.apply)?.confidential,
      true,
    );
  });
});
