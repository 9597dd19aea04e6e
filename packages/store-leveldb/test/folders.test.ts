import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import fs, { type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolders, namesIn, syncFolder } from '../dist/folders.js';
import { mockFs, restoreMocks } from './disk-steps.js';
import { temporaryFolders } from './folder.js';

describe('The folders of stores and backups', () => {
  const newFolder = temporaryFolders();
  afterEach(restoreMocks);

  it('count as empty if they are missing, but not if they cannot be read', async () => {
    const folder = newFolder();
    writeFileSync(join(folder, 'file'), '');
    assert.deepEqual(await namesIn(folder), ['file']);
    assert.deepEqual(await namesIn(join(folder, 'missing')), []);
    await assert.rejects(namesIn(join(folder, 'file')), { code: 'ENOTDIR' });
  });

  it('may exist already, but any other failure to create them is reported', async () => {
    const folder = newFolder();
    mkdirSync(join(folder, 'old'));
    writeFileSync(join(folder, 'file'), '');
    assert.deepEqual(await makeFolders(join(folder, 'old')), []);
    await assert.rejects(makeFolders(join(folder, 'file', 'new')), { code: 'ENOTDIR' });
  });

  it('are closed after a flush, and a failure of the flush is reported', async () => {
    const { open } = fs;
    const failure = new Error('the disk has failed');
    let handle: FileHandle | undefined;
    mockFs('open', async (path) => {
      handle = await open(path);
      return Object.assign(handle, { sync: () => Promise.reject(failure) });
    });
    await assert.rejects(syncFolder(newFolder()), failure);
    assert.equal(handle?.fd, -1);
  });
});
