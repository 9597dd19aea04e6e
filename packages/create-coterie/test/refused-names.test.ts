import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { temporaryFolder } from '@coterie/test-support';
import { generate } from '../dist/generate.js';
import { decide } from '../dist/project.js';

describe('The generator', () => {
  let folder: string;
  beforeEach(() => void (folder = temporaryFolder('coterie-names-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  for (const [refused, accepted] of [
    [{ kind: 'engine', packageName: 'events' }, { packageName: '@acme/events' }],
    [{ kind: 'daemon', packageName: 'corosync' }, { packageName: 'events' }],
    [{ kind: 'engine', packageName: 'backup', lowLevel: true }, { lowLevel: false }],
  ] as const)
    it(`refuses ${JSON.stringify(refused)} before it writes, and accepts it with ${JSON.stringify(accepted)}`, () => {
      assert.throws(() => generate(refused, folder), { code: 'COTERIE_E_GENERATE_NAME' });
      assert.deepEqual(readdirSync(folder), []);
      assert.ok(decide({ ...refused, ...accepted }, folder).directory.startsWith(folder));
    });
});
