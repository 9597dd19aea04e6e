import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { promisify } from 'node:util';
import type { Worker } from 'node:worker_threads';
import { describeWith, root } from '@coterie/test-support';
import { ClassicLevel } from 'classic-level';
import { SEAL_KEY } from '../../dist/format.js';
import { commit, life, onSmallDisk, storeIn, temporaryFolders } from '../folder.js';

const WRITE_ERROR = { code: 'COTERIE_E_STATE_WRITE' };
const intact = (records: Record<string, string>) => ({ records: Object.entries(records), damage: undefined });

describe('a commit of 20 MB', function () {
  this.timeout(90_000);
  const newFolder = temporaryFolders();
  const large = Object.fromEntries(
    Array.from({ length: 200 }, (_, n) => [`k${1000 + n}`, `${1000 + n}`.repeat(25_000)]),
  );
  afterEach(() => mock.restoreAll());

  async function withOneRecord(folder: string) {
    const store = storeIn(folder);
    await store.load();
    await commit(store, { a: '1' });
    return store;
  }

  it('builds no batch on the thread of the ring', async () => {
    const batch = mock.method(ClassicLevel.prototype, 'batch');
    const folder = newFolder();
    await life(folder, { a: '1', b: '2' }, { ...large, a: undefined }, { z: '3' });
    assert.equal(batch.mock.callCount(), 2);
    assert.deepEqual(await life(folder), intact({ b: '2', ...large, z: '3' }));
  });

  it('creates a store in slices, which appears whole or not at all', async () => {
    const folder = newFolder();
    const store = storeIn(folder);
    await store.load();
    const storesWhileWriting = new Set<string>();
    const commitFailingAt = (failing: string): Promise<void> => {
      const batch = store.batch();
      for (const [key, value] of Object.entries(large))
        batch.defer!(key, value.length, () => {
          for (const name of readdirSync(folder)) if (name.includes('.store')) storesWhileWriting.add(name);
          if (key === failing) throw new Error('the encoding has failed');
          return Buffer.from(value);
        });
      return promisify(batch.commit)();
    };
    await assert.rejects(commitFailingAt('k1150'), WRITE_ERROR);
    assert.deepEqual(readdirSync(folder), []);
    // As a crash would leave it.
    mkdirSync(join(folder, 'rows.store.new'));
    await commitFailingAt('');
    await commit(store, { z: '3' });
    await store.close();
    assert.deepEqual([...storesWhileWriting], ['rows.store.new']);
    assert.deepEqual(await life(folder), intact({ ...large, z: '3' }));
  });

  it('seals a new store only after its last slice, so that its tables do not overlap', async () => {
    const batch = mock.method(ClassicLevel.prototype, 'batch');
    await life(newFolder(), large);
    const sealed = batch.mock.calls.map((call) =>
      (call.arguments as unknown as [{ key: Buffer }[]])[0].some(({ key }) => SEAL_KEY.equals(key)),
    );
    assert.ok(sealed.length > 10);
    assert.equal(sealed.indexOf(true), sealed.length - 1);
  });

  it('replaces all records if it is whole', async () => {
    const folder = newFolder();
    const store = await withOneRecord(folder);
    await commit(store, large, true);
    await store.close();
    assert.deepEqual(await life(folder), intact(large));
  });

  it('is written all the same if its thread cannot start', async () => {
    const folder = newFolder();
    const store = await withOneRecord(folder);
    process.once('worker', (worker: Worker) => void worker.terminate());
    await commit(store, large);
    await commit(store, { z: '3' });
    await store.close();
    assert.deepEqual(await life(folder), intact({ a: '1', ...large, z: '3' }));
  });

  it('fails without a trace if its thread ends halfway', async () => {
    const folder = newFolder();
    const store = await withOneRecord(folder);
    let slices = 0;
    process.once('worker', (worker: Worker) =>
      worker.on('message', () => ++slices === 5 && void worker.terminate()),
    );
    await assert.rejects(commit(store, large), WRITE_ERROR);
    await store.close();
    assert.deepEqual(await life(folder), intact({ a: '1' }));
  });

  it('fails if the log was truncated before', async () => {
    const folder = newFolder();
    const store = await withOneRecord(folder);
    const path = join(folder, 'rows.store');
    const log = join(
      path,
      readdirSync(path).find((name) => name.endsWith('.log'))!,
    );
    truncateSync(log, statSync(log).size - 1);
    await assert.rejects(commit(store, large), WRITE_ERROR);
    assert.equal(store.lost(), true);
    await store.close();
  });

  it('fails if older files take the place of those that it has written', async () => {
    const folder = newFolder();
    const store = await withOneRecord(folder);
    const [path, copy] = [join(folder, 'rows.store'), newFolder()];
    cpSync(path, copy, { recursive: true });
    process.once('worker', (worker: Worker) =>
      worker.once('exit', () => {
        rmSync(path, { recursive: true });
        cpSync(copy, path, { recursive: true });
      }),
    );
    await assert.rejects(commit(store, large), WRITE_ERROR);
    assert.equal(store.lost(), true);
    await store.close();
  });

  describeWith([root], 'on a disk that is too small', () => {
    it('names the cause, and keeps the earlier records', () =>
      onSmallDisk(newFolder(), async (folder) => {
        const store = await withOneRecord(folder);
        await assert.rejects(commit(store, large), { ...WRITE_ERROR, message: /No space left/ });
        assert.equal(store.lost(), false);
        await store.close();
        const larger = newFolder();
        cpSync(folder, larger, { recursive: true });
        assert.deepEqual(await life(larger), intact({ a: '1' }));
      }));
  });
});

describe('a commit that replaces most of a store', function () {
  this.timeout(90_000);
  const newFolder = temporaryFolders();
  const most = Object.fromEntries(
    Array.from({ length: 300 }, (_, n) => [`k${1000 + n}`, `${1000 + n}`.repeat(25_000)]),
  );
  const stores = (folder: string): string[] => readdirSync(folder).filter((name) => name.includes('.store'));

  it('keeps the other records, without a batch of its size', async () => {
    const folder = newFolder();
    const refuse = (): never => assert.fail('a thread for one large batch has started');
    process.on('worker', refuse);
    await life(folder, { a: '1', b: '2', k1000: 'old' }, { ...most, a: undefined }, { z: '3' }).finally(() =>
      process.off('worker', refuse),
    );
    assert.deepEqual(stores(folder), ['rows.store']);
    assert.deepEqual(await life(folder), intact({ b: '2', ...most, z: '3' }));
  });

  it('changes nothing if it fails halfway, and keeps nothing if it is whole', async () => {
    const folder = newFolder();
    await life(folder, { a: '1' });
    const store = storeIn(folder);
    await store.load();
    const batch = store.batch();
    for (const [key, value] of Object.entries(most))
      batch.defer!(key, value.length, () =>
        key === 'k1200' ? assert.fail('the encoding has failed') : Buffer.from(value),
      );
    await assert.rejects(promisify(batch.commit)(), WRITE_ERROR);
    const copy = newFolder();
    cpSync(folder, copy, { recursive: true });
    assert.deepEqual(await life(copy), intact({ a: '1' }));
    await commit(store, most, true);
    await store.close();
    assert.deepEqual(await life(folder), intact(most));
  });

  it('leaves a whole store after a crash before, between or after its renames', async () => {
    for (const [former, next, expected] of [
      ['rows.store', 'rows.store.new', '1'],
      ['rows.store.old', 'rows.store.new', '1'],
      ['rows.store.old', 'rows.store', '2'],
    ] as const) {
      const [folder, later] = [newFolder(), newFolder()];
      await life(folder, { a: '1' });
      await life(later, { a: '1' }, { a: '2' });
      renameSync(join(folder, 'rows.store'), join(folder, former));
      renameSync(join(later, 'rows.store'), join(folder, next));
      assert.deepEqual(await life(folder), intact({ a: expected }));
      assert.deepEqual(stores(folder), ['rows.store']);
    }
  });
});
