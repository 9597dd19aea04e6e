import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { restore } from '@coterie/store-leveldb';
import { backupParts } from '../dist/backup-format.js';
import { life, temporaryFolders } from './folder.js';

function backupOf(name: string, records: Record<string, string>): Buffer {
  const stored = Object.entries(records).map(([key, value]) => [key, Buffer.from(value)] as const);
  const body = Buffer.concat([...backupParts(new Map([[name, stored]]))]);
  return Buffer.concat([body, createHash('sha256').update(body).digest()]);
}

describe('restoring a backup', function () {
  this.timeout(30_000);
  const newFolder = temporaryFolders();
  const whole = backupOf('rows', { a: '1', b: '' });
  let file: string;
  let folder: string;

  beforeEach(() => {
    file = join(newFolder(), 'backup');
    folder = newFolder();
  });

  it('fills an empty folder, and no other', async () => {
    writeFileSync(file, whole);
    assert.deepEqual(await restore(file, folder), { rows: 2 });
    assert.deepEqual((await life(folder)).records, Object.entries({ a: '1', b: '' }));
    await assert.rejects(restore(file, folder), /is not empty/);
  });

  it('writes nothing if any byte is wrong, missing or too many, or a name leaves the folder', async () => {
    const wrong = [...whole.keys()].flatMap((at) => [
      whole.subarray(0, at),
      whole.map((byte, i) => (i === at ? byte ^ 0x80 : byte)),
    ]);
    for (const bytes of [...wrong, Buffer.concat([whole, whole]), backupOf('../rows', { a: '1' })]) {
      writeFileSync(file, bytes);
      await assert.rejects(restore(file, folder), { code: 'COTERIE_E_RESTORE' });
    }
    assert.deepEqual(readdirSync(folder), []);
  });
});
