import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { restore } from '@coterie/store-leveldb';
import { backupOf, life, storeIn, temporaryFolders } from './folder.js';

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

  it('takes several files, unless they have the same engine', async () => {
    writeFileSync(file, whole);
    writeFileSync(`${file}2`, backupOf('other', { c: '3' }));
    await assert.rejects(restore([file, file], folder), /has the state of rows, too/);
    assert.deepEqual(await restore([file, `${file}2`], folder), { rows: 2, other: 1 });
    assert.deepEqual(readdirSync(folder), ['other.store', 'rows.store']);
  });

  it('takes what a store has set aside, a little in each turn of the event loop', async () => {
    const source = newFolder();
    const store = storeIn(source);
    const setAside = promisify(store.setAside.bind(store));
    let inThisTurn = 0;
    function* records(count: number, failure?: Error) {
      for (let n = 0; n < count; n++) {
        assert.ok(++inThisTurn < 10);
        setImmediate(() => (inThisTurn = 0));
        yield [`k${n}`, Buffer.alloc(100_000, n)] as const;
      }
      if (failure) throw failure;
    }
    await Promise.all([setAside('aside', records(1)), setAside('aside', records(30))]);
    await assert.rejects(setAside('aside', records(5, new Error('no codec'))), /no codec/);
    assert.deepEqual(readdirSync(source), ['aside']);
    assert.deepEqual(await restore(join(source, 'aside'), folder), { rows: 30 });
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
