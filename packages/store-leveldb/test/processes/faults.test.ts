import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { describeWith, root, until } from '@coterie/test-support';
import { ClassicLevel } from 'classic-level';
import { asNobody, commit, life, onSmallDisk, storeIn, temporaryFolders, NOBODY } from '../folder.js';

const WRITE_ERROR = { code: 'COTERIE_E_STATE_WRITE' };
const ioError = (message: RegExp) => ({ code: 'COTERIE_E_STATE_IO', message });
const intact = (records: Record<string, string>) => ({ records: Object.entries(records), damage: undefined });
const remove = (path: string) => fs.rmSync(path, { recursive: true });
const filesOf = (folder: string) =>
  fs.readdirSync(join(folder, 'rows.store')).map((name) => join(folder, 'rows.store', name));
const fileOf = (folder: string, pattern: RegExp) => filesOf(folder).find((path) => pattern.test(path))!;
const contentsOf = (folder: string) => filesOf(folder).map((path) => [path, fs.readFileSync(path)]);
const fill = (folder: string) =>
  assert.throws(() => fs.writeFileSync(join(folder, 'ballast'), Buffer.alloc(2 ** 20)), /ENOSPC/);

function replaceByCopy(path: string): void {
  fs.cpSync(path, `${path}.copy`, { recursive: true });
  remove(path);
  fs.renameSync(`${path}.copy`, path);
}

describe('a store under faults', function () {
  this.timeout(60_000);
  const newFolder = temporaryFolders();

  describeWith([root], 'of its disk', () => {
    it('names a full or read-only disk, changes nothing, and loads afterwards', () =>
      onSmallDisk(newFolder(), async (folder) => {
        await life(folder, { a: '1' });
        const before = contentsOf(folder);
        fill(folder);
        await assert.rejects(life(folder), ioError(/ENOSPC/));
        remove(join(folder, 'ballast'));
        execFileSync('mount', ['-o', 'remount,ro', folder]);
        await assert.rejects(life(folder), ioError(/EROFS/));
        execFileSync('mount', ['-o', 'remount,rw', folder]);
        assert.deepEqual(contentsOf(folder), before);
        assert.deepEqual(await life(folder), intact({ a: '1' }));
      }));

    it('keeps each file that it may not read', async () => {
      const folder = newFolder();
      await life(folder, { a: '1' });
      await life(folder, { b: '2' });
      execFileSync('chown', ['-R', `${NOBODY}`, folder]);
      const files = [/\.log$/, /\.ldb$/, /MANIFEST/, /CURRENT/].map((name) => fileOf(folder, name));
      for (const path of [...files, join(folder, 'rows.commit'), join(folder, 'rows.store'), folder]) {
        fs.chmodSync(path, 0);
        await asNobody(() => assert.rejects(life(folder), ioError(/EACCES/), path));
        fs.chmodSync(path, 0o700);
      }
      assert.deepEqual(await life(folder), intact({ a: '1', b: '2' }));
    });

    for (const what of ['folder', 'log'])
      it(`does not continue without its ${what} after a failed write`, () =>
        onSmallDisk(newFolder(), async (folder) => {
          const store = storeIn(folder);
          await store.load();
          await commit(store, { a: '1' });
          fill(folder);
          await assert.rejects(commit(store, { b: 'x'.repeat(50_000) }), WRITE_ERROR);
          remove(join(folder, 'ballast'));
          remove(what === 'log' ? fileOf(folder, /\.log$/) : join(folder, 'rows.store'));
          await assert.rejects(commit(store, { b: '2' }), WRITE_ERROR);
          assert.equal(store.lost(), true);
          await commit(store, { a: '1', b: '2' }, true);
          await store.close();
          assert.deepEqual(await life(folder), intact({ a: '1', b: '2' }));
        }));

    it('keeps the earlier records when a whole batch fails', () =>
      onSmallDisk(newFolder(), async (folder) => {
        const store = storeIn(folder);
        await store.load();
        await commit(store, { a: '1' });
        fs.writeFileSync(join(folder, 'ballast'), Buffer.alloc(900_000));
        await assert.rejects(commit(store, { b: 'x'.repeat(500_000) }, true), WRITE_ERROR);
        remove(join(folder, 'ballast'));
        assert.equal(store.lost(), false);
        await assert.rejects(commit(store, { b: '2' }), WRITE_ERROR);
        await store.close();
        assert.deepEqual(await life(folder), intact({ a: '1' }));
      }));
  });

  it('neither takes a later format for damage nor overwrites it', async () => {
    const folder = newFolder();
    const level = new ClassicLevel(join(folder, 'rows.store'));
    await level.open();
    await level.batch().put('\0', '\x02\0\0\0').put('odd', 'key').write();
    await level.close();
    const store = storeIn(folder);
    await assert.rejects(store.load(), ioError(/format 2/));
    await assert.rejects(commit(store, {}, true), WRITE_ERROR);
    await store.close();
    assert.deepEqual(fs.readdirSync(folder), ['rows.store']);
  });

  it('does not begin empty over tables that have lost CURRENT and the commit mark', async () => {
    const folder = newFolder();
    await life(folder, { a: '1' });
    await life(folder);
    [fileOf(folder, /CURRENT/), join(folder, 'rows.commit')].forEach(remove);
    assert.match(String((await life(folder)).damage), /CURRENT/);
    assert.ok(fileOf(folder, /\.ldb$/));
  });

  it('keeps every damaged copy', async () => {
    const folder = newFolder();
    await life(folder, { a: '1' });
    for (const text of ['first', 'second']) {
      fs.writeFileSync(fileOf(folder, /CURRENT/), text);
      await life(folder, { a: '1' });
    }
    const kept = (name: string) => fs.readFileSync(join(folder, `rows.store.${name}/CURRENT`), 'utf8');
    assert.deepEqual([kept('damaged'), kept('damaged-2')], ['first', 'second']);
  });

  const losses: Record<string, (folder: string) => void> = {
    'the state folder is deleted': remove,
    'the state folder is replaced': replaceByCopy,
    'its folder is deleted': (folder) => remove(join(folder, 'rows.store')),
    'its log is deleted': (folder) => remove(fileOf(folder, /\.log$/)),
    'its log is replaced': (folder) => replaceByCopy(fileOf(folder, /\.log$/)),
    'its log is truncated': (folder) => fs.truncateSync(fileOf(folder, /\.log$/)),
    'a table is deleted': (folder) => remove(fileOf(folder, /\.ldb$/)),
    'its manifest is replaced': (folder) => replaceByCopy(fileOf(folder, /MANIFEST/)),
    'CURRENT is deleted': (folder) => remove(fileOf(folder, /CURRENT/)),
  };
  for (const [what, lose] of Object.entries(losses))
    it(`commits only a whole batch after ${what}`, async () => {
      const folder = join(newFolder(), 'state');
      await life(folder, { a: '1' });
      const store = storeIn(folder);
      await store.load();
      await commit(store, { b: '2' });
      lose(folder);
      for (let n = 0; n < 2; n++) await assert.rejects(commit(store, { c: '3' }), WRITE_ERROR);
      assert.equal(store.lost(), true);
      await commit(store, { b: '2', c: '3' }, true);
      assert.equal(store.lost(), false);
      await commit(store, { d: '4' });
      await store.close();
      assert.deepEqual(await life(folder), intact({ b: '2', c: '3', d: '4' }));
    });

  it('notices a loss without a commit, but not of files without data', async () => {
    const folder = newFolder();
    await life(folder, { a: '1' });
    const store = storeIn(folder);
    await store.load();
    remove(fileOf(folder, /LOG$/));
    assert.equal(store.lost(), false);
    fs.truncateSync(fileOf(folder, /\.ldb$/), 1);
    assert.equal(store.lost(), true);
    await store.close();
  });

  it('does not replace the files of another user of its folder', async () => {
    const folder = newFolder();
    const [first, second] = [storeIn(folder), storeIn(folder)];
    await Promise.all([first.load(), second.load()]);
    await commit(first, { a: '1' });
    for (const whole of [false, true]) await assert.rejects(commit(second, { b: '2' }, whole), WRITE_ERROR);
    await Promise.all([first.close(), second.close()]);
    assert.deepEqual(await life(folder), intact({ a: '1' }));
  });

  it('replaces all records by a whole batch, also by an empty one', async () => {
    const folder = newFolder();
    await life(folder, { a: '1', b: '2' });
    for (const records of [{ b: '3', c: '4' }, {}] as Record<string, string>[]) {
      const store = storeIn(folder);
      await store.load();
      await commit(store, records, true);
      await store.close();
      assert.deepEqual(await life(folder), intact(records));
    }
  });

  it('frees the space of deleted records, and takes no compaction for a loss', async () => {
    const folder = newFolder();
    const store = storeIn(folder);
    await store.load();
    const keys = Array.from({ length: 120 }, (_, n) => `k${n}`);
    for (const key of keys) await commit(store, { [key]: 'x'.repeat(500_000) });
    await commit(store, { ...Object.fromEntries(keys.map((key) => [key, undefined])), a: '1' });
    const sizes = () =>
      filesOf(folder).map((path) => fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0);
    await until(() => sizes().reduce((a, b) => a + b) < 100_000);
    await commit(store, { b: '2' });
    await store.close();
    assert.deepEqual(await life(folder), intact({ a: '1', b: '2' }));
  });
});
