import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { Saves } from '../dist/dev/saves.js';

describe('The saves in a project', () => {
  it('include its corosync.conf, but not a generated one in a subfolder', async () => {
    const folder = temporaryFolder('coterie-saves-');
    writeFileSync(join(folder, 'package.json'), '{}');
    mkdirSync(join(folder, 'cluster'));
    const saves = await Saves.in(folder, assert.ifError);
    try {
      for (const file of ['cluster/corosync.conf', 'corosync.conf']) writeFileSync(join(folder, file), '');
      assert.deepEqual(await saves.next(), ['corosync.conf']);
    } finally {
      await saves.close();
      rmSync(folder, { recursive: true });
    }
  });
});
