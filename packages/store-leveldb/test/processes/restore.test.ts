import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chownSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { restore } from '@coterie/store-leveldb';
import { describeWith, root } from '@coterie/test-support';
import { NOBODY, backupOf, life, onSmallDisk, temporaryFolders } from '../folder.js';

const CLI = fileURLToPath(new URL('../../../cli/bin/coterie.js', import.meta.url));

/** Restores, and kills itself before a step. */
const KILLED = `
  import fs from 'node:fs/promises';
  import { syncBuiltinESMExports } from 'node:module';
  import { restore } from '${import.meta.resolve('@coterie/store-leveldb')}';
  let [, steps, folder, ...files] = process.argv;
  for (const name of ['mkdir', 'rename', 'rmdir']) {
    const real = fs[name];
    fs[name] = (...args) => (steps-- > 0 ? real(...args) : process.kill(process.pid, 'SIGKILL'));
  }
  syncBuiltinESMExports();
  await restore(files, folder);`;

describe('a restore', function () {
  this.timeout(60_000);
  const newFolder = temporaryFolders();
  const fileOf = (name: string, value = '1'): string => {
    const file = join(newFolder(), 'backup');
    writeFileSync(file, backupOf(name, { a: value }));
    return file;
  };

  it('leaves nothing that a node loads if it is killed, and can be repeated', async () => {
    const files = [fileOf('rows'), fileOf('other')];
    let halfway = false;
    for (let steps = 0; ; steps++) {
      const folder = newFolder();
      const args = ['--input-type=module', '--eval', KILLED, `${steps}`, folder, ...files];
      const { status, signal } = spawnSync(process.execPath, args);
      if (status === 0) break;
      assert.equal(signal, 'SIGKILL');
      const names = readdirSync(folder);
      halfway ||= names.includes('rows.store') && !names.includes('other.store');
      if (names.length > 0) await assert.rejects(life(folder), /a restore has not finished/);
      await restore(files, folder);
      assert.deepEqual(readdirSync(folder), ['other.store', 'rows.store']);
    }
    assert.ok(halfway);
  });

  it('reads a FIFO and the standard input', async () => {
    const a = 'x'.repeat(300_000);
    const [fifo, first, second] = [join(newFolder(), 'fifo'), newFolder(), newFolder()];
    const input = backupOf('rows', { a });
    execFileSync('mkfifo', [fifo]);
    await Promise.all([writeFile(fifo, input), restore(fifo, first)]);
    execFileSync(process.execPath, [CLI, 'restore', fileOf('other'), '-', second], { input });
    for (const folder of [first, second]) assert.deepEqual((await life(folder)).records, [['a', a]]);
    await assert.rejects(restore('/dev/zero', newFolder()), /does not begin as a backup/);
  });

  describeWith([root], 'by root', () => {
    it('leaves a mount point empty if it is too small, and fills it otherwise', () =>
      onSmallDisk(newFolder(), async (folder) => {
        await assert.rejects(restore(fileOf('rows', 'x'.repeat(2 ** 21)), folder), /No space left/);
        assert.deepEqual(readdirSync(folder), []);
        await assert.rejects(restore([fileOf('rows'), fileOf('big', 'x'.repeat(2 ** 21))], folder));
        assert.deepEqual(readdirSync(folder), []);
        await restore(fileOf('rows'), folder);
        assert.deepEqual((await life(folder)).records, [['a', '1']]);
      }));

    it('gives all files to the owner of the folder, of its parent, or to --owner', async () => {
      const [existing, parent, named] = [newFolder(), newFolder(), newFolder()];
      for (const folder of [existing, parent]) chownSync(folder, NOBODY, NOBODY);
      await restore(fileOf('rows'), existing);
      await restore(fileOf('rows'), join(parent, 'new/state'));
      execFileSync(process.execPath, [CLI, 'restore', fileOf('rows'), named, '--owner', 'nobody']);
      for (const folder of [existing, parent, named])
        for (const name of ['', ...readdirSync(folder, { recursive: true, encoding: 'utf8' })])
          assert.equal(statSync(join(folder, name)).uid, NOBODY, name);
    });
  });
});
