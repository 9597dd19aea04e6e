import assert from 'node:assert/strict';
import { plugin } from '@coterie/engine-admin';

describe('the plugin admin', () => {
  it('has one engine', () => {
    assert.equal(plugin.engines?.length, 1);
  });
});
