import assert from 'node:assert/strict';
import { within } from '../dist/dev/deadline.js';

describe('A step of the demonstration', () => {
  it('passes on its result or its own error', async () => {
    assert.equal(await within(600_000, 'a ring', Promise.resolve(7)), 7);
    await assert.rejects(within(600_000, 'a ring', Promise.reject(new Error('own'))), { message: 'own' });
  });

  it('fails with its description if it takes too long', () =>
    assert.rejects(within(1, 'a ring', new Promise(() => undefined)), {
      code: 'COTERIE_E_DEV_TIMEOUT',
      message: /waiting for a ring/,
    }));
});
