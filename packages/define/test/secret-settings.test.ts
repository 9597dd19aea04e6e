import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';

describe("The schema of an engine's settings", () => {
  it('marks exactly those settings as secret that the definition names', () => {
    const { schema } = defineEngine({
      name: 'mail',
      tables: { rows: table<boolean>() },
      settings: { pass: 1, password: '', passwords: '', token: '' },
      secrets: ['password', 'token'],
      commands: {},
    });
    assert.deepEqual(schema?.properties, {
      pass: { type: 'number' },
      password: { type: 'string', 'x-secret': true },
      passwords: { type: 'string' },
      token: { type: 'string', 'x-secret': true },
    });
  });
});
