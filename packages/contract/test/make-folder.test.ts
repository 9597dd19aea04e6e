import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeFolder, makeFolderSync } from '../dist/internal.js';

for (const [name, make] of [
  ['makeFolder', makeFolder],
  ['makeFolderSync', async (path: string, mode?: number) => makeFolderSync(path, mode)],
] as const) {
  describe(name, () => {
    let folder: string;
    beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-folders-'))));
    afterEach(() => rmSync(folder, { recursive: true }));

    it('makes the missing parents with the same mode, and accepts what exists', async () => {
      await Promise.all([make(join(folder, 'a/b/c'), 0o700), make(join(folder, 'a/b/c'), 0o700)]);
      for (const path of ['a', 'a/b', 'a/b/c'])
        assert.equal(statSync(join(folder, path)).mode & 0o777, 0o700);
      symlinkSync('a', join(folder, 'link'));
      await make(join(folder, 'link'));
    });

    it('fails at a file, at a dangling link and in /proc', async () => {
      writeFileSync(join(folder, 'file'), '');
      symlinkSync('nowhere', join(folder, 'link'));
      await assert.rejects(make(join(folder, 'file')), { code: 'EEXIST' });
      await assert.rejects(make(join(folder, 'file/a/b')), { code: 'ENOTDIR' });
      await assert.rejects(make(join(folder, 'link/a')), { code: 'EEXIST' });
      await assert.rejects(make('/proc/nosuch/a/b'));
    });
  });
}
