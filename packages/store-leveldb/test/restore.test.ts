import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { join, relative } from 'node:path';
import { Readable } from 'node:stream';
import { mock } from 'node:test';
import { promisify } from 'node:util';
import { restore, type RestoreOptions } from '@coterie/store-leveldb';
import { diskStepsOf, mockFs, restoreMocks } from './disk-steps.js';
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
    writeFileSync(file, whole);
    writeFileSync(`${file}2`, backupOf('other', { c: '3' }));
  });
  afterEach(restoreMocks);

  it('fills an empty folder, and no other', async () => {
    assert.deepEqual(await restore(file, folder), { rows: 2 });
    assert.deepEqual((await life(folder)).records, Object.entries({ a: '1', b: '' }));
    await assert.rejects(restore(file, folder), /is not empty/);
  });

  it('takes several files, unless they have the same engine', async () => {
    await assert.rejects(restore([file, file], folder), /has the state of rows, too/);
    assert.deepEqual(await restore([file, `${file}2`], folder), { rows: 2, other: 1 });
    assert.deepEqual(readdirSync(folder), ['other.store', 'rows.store']);
  });

  it('reads the standard input for "-", and names the input that is wrong', async () => {
    const input = mock.getter(process, 'stdin', () => Readable.from([whole.subarray(1)]));
    await assert.rejects(restore([file, '-'], folder), { message: /^cannot restore the standard input: it/ });
    await assert.rejects(restore(`${file}3`, folder), { message: /^cannot restore \S+backup3: ENOENT/ });
    input.mock.mockImplementation(() => Readable.from([whole]));
    assert.deepEqual(await restore('-', folder), { rows: 2 });
  });

  it('replaces what an interrupted restore has left, and ignores lost+found', async () => {
    for (const name of ['lost+found', 'restore-1a.partial', 'rows.store', 'old-2.store'])
      mkdirSync(join(folder, name, 'content'), { recursive: true });
    await restore(file, folder);
    assert.deepEqual(readdirSync(folder), ['lost+found', 'rows.store']);
  });

  it('deletes nothing that only resembles the leftovers of an interrupted restore', async () => {
    const besideStaging = ['rows_1.store', 'rows.store.damaged', 'rows.commit'];
    for (const names of [
      ...besideStaging.map((name) => ['restore-1a.partial', name]),
      ...['my-restore-1a.partial', 'restore-1a.partial.old', 'lost+found2'].map((name) => [name]),
    ]) {
      const state = newFolder();
      for (const name of names) mkdirSync(join(state, name));
      await assert.rejects(restore(file, state), { message: `${state} is not empty` });
      assert.deepEqual(readdirSync(state), names);
    }
  });

  it('makes each step durable before the next, and removes the staging folder last', async () => {
    const steps = await diskStepsOf(folder, () => restore([file, `${file}2`], join(folder, 'new/state')));
    const state = 'new/state';
    assert.deepEqual(
      steps.map((step) => step.replaceAll(/new\/state\/restore-\w+\.partial/g, 'STAGING')),
      [
        ...['fsync .', 'fsync new', `fsync ${state}`],
        ...['fsync STAGING', 'fsync STAGING'],
        ...['fsync STAGING/rows.store', `rename STAGING/rows.store ${state}/rows.store`],
        ...['fsync STAGING/other.store', `rename STAGING/other.store ${state}/other.store`],
        ...[`fsync ${state}`, 'rmdir STAGING', `fsync ${state}`],
      ],
    );
  });

  it('removes the stores and folders that it has made if a later store fails', async () => {
    const { rename } = fs;
    const cause = new Error('EIO');
    mockFs('rename', (from, to) =>
      `${to}`.endsWith('other.store') ? Promise.reject(cause) : rename(from, to),
    );
    for (const state of [folder, join(folder, 'new/state')]) {
      const message = `cannot restore into ${state}: EIO`;
      await assert.rejects(restore([file, `${file}2`], state), { code: 'COTERIE_E_RESTORE', message, cause });
      assert.deepEqual(readdirSync(folder), []);
    }
  });

  describe('gives the files', () => {
    /** Returns the owners that the restore sets, by path. Only `folder` belongs to 7:8, and all else to root. */
    async function ownersSetBy(
      uid: number,
      state: string,
      options?: RestoreOptions,
    ): Promise<Map<string, string>> {
      const { stat } = fs;
      const owners = new Map<string, string>();
      mock.method(process as { geteuid(): number }, 'geteuid', () => uid);
      mockFs('stat', async (path) =>
        Object.assign(await stat(path), path === folder ? { uid: 7, gid: 8 } : { uid: 0, gid: 0 }),
      );
      for (const name of ['chown', 'lchown'] as const)
        mockFs(name, async (path, ...ids) =>
          owners.set(relative(folder, `${path}`).replace(/restore-\w+\.partial\//, ''), ids.join(':')),
        );
      await restore(file, join(folder, state), options);
      return owners;
    }

    const contentsOwnedBy = (owner: string, ...more: string[]): Map<string, string> =>
      new Map(
        [...more, ...readdirSync(folder, { recursive: true, encoding: 'utf8' })].map((path) => [path, owner]),
      );

    it('to the owner of the folder, if root runs it', async () =>
      assert.deepEqual(await ownersSetBy(0, ''), contentsOwnedBy('7:8', '')));

    it('to the owner of the nearest existing parent, if the folder is missing', async () =>
      assert.deepEqual(await ownersSetBy(0, 'new/state'), contentsOwnedBy('7:8')));

    it('to the owner that the caller names', async () =>
      assert.deepEqual(await ownersSetBy(0, '', { owner: { uid: 1, gid: 2 } }), contentsOwnedBy('1:2', '')));

    it('to nobody else, if another user runs it', async () =>
      assert.deepEqual(await ownersSetBy(1000, ''), new Map()));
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
