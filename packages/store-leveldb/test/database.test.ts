import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import { u32 } from '@coterie/sdk';
import { until } from '@coterie/test-support/until';
import { ClassicLevel } from 'classic-level';
import { Database, LOST, RECORD_BYTES, SLICE_BYTES, type Change } from '../dist/database.js';
import { FORMAT, SEAL_KEY, Seal, encode, keyBytes } from '../dist/format.js';
import { Corruption } from '../dist/level-errors.js';
import { DATA, LOG, bytesOf } from '../dist/level-files.js';
import { Tally } from '../dist/tally.js';
import { commit, life, storeIn, temporaryFolders } from './folder.js';

type Method = (this: unknown, ...args: unknown[]) => unknown;
type Options = { readonly sync?: boolean } | undefined;

const MIB = 1024 * 1024;
const sealOf = (number: number): Seal => ({ format: FORMAT, sum: 9, commit: number });
const put = (key: string, value: string): Change => [keyBytes(key), Buffer.from(value)];
const del = (key: string): Change => [keyBytes(key), undefined];

/** Calls `listener` with the options of each write that LevelDB gets, before the write. */
function onWrite(listener: (options: Options) => void): void {
  const level = ClassicLevel.prototype as unknown as { batch: Method };
  const { batch } = level;
  mock.method(level, 'batch', function (this: unknown, ...args: unknown[]) {
    if (args.length > 0) {
      listener(args[1] as Options);
      return batch.apply(this, args);
    }
    const chained = batch.call(this) as { write: Method };
    const { write } = chained;
    chained.write = (options) => {
      listener(options as Options);
      return write.call(chained, options);
    };
    return chained;
  });
}

describe('a commit of a store', () => {
  const newFolder = temporaryFolders();
  afterEach(() => mock.restoreAll());

  // The kernel keeps the unsynced data of a killed process, so no test that kills one notices a missing fsync.
  it('is one write that waits for the disk, with up to 16 changes and with more', async () => {
    const store = storeIn(newFolder());
    await store.load();
    await commit(store, { first: '' });
    const syncs: unknown[] = [];
    onWrite((options) => syncs.push(options?.sync));
    for (const length of [1, 16, 17, 3000])
      await commit(store, Object.fromEntries(Array.from({ length }, (_, i) => [`${i}`, 'x'])));
    await store.close();
    assert.deepEqual(syncs, [true, true, true, true]);
  });

  for (const isLost of [false, true])
    it(`${isLost ? 'fails if a table is lost' : 'succeeds'} while compactions delete tables that were just listed`, async () => {
      const folder = newFolder();
      await life(folder, { first: '' });
      const store = storeIn(folder);
      await store.load();
      const level = ClassicLevel.prototype as unknown as { getProperty: Method };
      const { getProperty } = level;
      let deleted = 900;
      // Each listing has a further table, whose file is gone when the check looks for it.
      mock.method(level, 'getProperty', function (this: unknown, name: string) {
        return `${String(getProperty.call(this, name))} ${deleted++}:100\n`;
      });
      const path = join(folder, 'rows.store');
      const table = readdirSync(path).find((name) => name.endsWith('.ldb'))!;
      // A change of the folder makes the store look at all its files again.
      writeFileSync(join(path, 'other'), '');
      if (isLost) rmSync(join(path, table));
      const result = await commit(store, { second: '' }).catch(String);
      await store.close();
      assert.ok(deleted > 900);
      assert.match(result ?? 'stored', isLost ? new RegExp(LOST) : /^stored$/);
    });
});

describe('the database of a store', () => {
  let path: string;
  let database: Database;

  afterEach(() => {
    mock.restoreAll();
    syncBuiltinESMExports();
    return database.close();
  });
  const newFolder = temporaryFolders();

  beforeEach(async () => {
    path = join(newFolder(), 'rows.store');
    database = await Database.open(path, true);
  });

  async function contents(maxBytes = Infinity): Promise<Record<string, string>> {
    const records = await database.records(new Tally(), maxBytes);
    return Object.fromEntries(records.map(([key, value]) => [key, Buffer.from(value).toString()]));
  }

  /** Writes a record as another program would. */
  async function plant(key: Uint8Array, value: Uint8Array): Promise<void> {
    await database.close();
    const level = new ClassicLevel<Uint8Array, Uint8Array>(path, {
      keyEncoding: 'view',
      valueEncoding: 'view',
    });
    await level.put(key, value);
    await level.close();
    database = await Database.open(path, false);
  }

  function remove(files: RegExp): void {
    for (const name of readdirSync(path)) if (files.test(name)) rmSync(join(path, name));
  }

  const writers = {
    chained: (changes: Change[], seal: Seal) => database.write([changes], () => seal, false),
    small: (changes: Change[], seal: Seal) => database.writeSlice(changes, seal),
  };

  for (const [kind, write] of Object.entries(writers)) {
    it(`applies the puts and deletions of a ${kind} batch with its seal, and keeps other records`, async () => {
      await write([put('a', '1'), put('b', '2')], sealOf(1));
      await write([del('a'), put('c', '')], sealOf(2));
      assert.deepEqual([await contents(), await database.seal()], [{ b: '2', c: '' }, sealOf(2)]);
    });

    it(`does not begin a ${kind} batch after its log was deleted`, async () => {
      assert.equal(database.intact(), true);
      remove(LOG);
      await assert.rejects(write([put('a', '1')], sealOf(1)), new Corruption(LOST));
      assert.deepEqual([await contents(), database.intact()], [{}, false]);
    });

    it(`fails a ${kind} batch during which its log is deleted`, async () => {
      onWrite(() => remove(LOG));
      await assert.rejects(write([put('a', '1')], sealOf(1)), new Corruption(LOST));
    });
  }

  it('deletes all other records in a whole batch', async () => {
    await writers.small([put('a', '1'), put('b', '2')], sealOf(1));
    await database.write([[put('b', '3')], [put('c', '4')]], () => sealOf(2), true);
    assert.deepEqual([await contents(), await database.seal()], [{ b: '3', c: '4' }, sealOf(2)]);
  });

  it('writes nothing if a slice fails', async () => {
    function* slices(): Generator<Change[]> {
      yield [put('a', '1')];
      throw new Error('no second slice');
    }
    await assert.rejects(
      database.write(slices(), () => sealOf(1), false),
      /no second slice/,
    );
    assert.deepEqual([await contents(), (await database.seal()).commit], [{}, 0]);
  });

  it('yields to the event loop between two slices, and not before the first', async () => {
    const turns: number[] = [];
    let turn = 0;
    function* slices(): Generator<Change[]> {
      for (const key of ['a', 'b']) {
        setImmediate(() => turn++);
        yield [put(key, '1')];
        turns.push(Math.min(turn, 1));
      }
    }
    await database.write(slices(), () => sealOf(1), false);
    assert.deepEqual(turns, [0, 1]);
  });

  it('reads its records in slices of a limited number, and of a limited size', async () => {
    const lengths = async (): Promise<number[]> => {
      const all: number[] = [];
      for await (const slice of database.slices()) all.push(slice.length);
      return all;
    };
    const limit = SLICE_BYTES / RECORD_BYTES;
    const fill = (length: number, value: string) =>
      database.write([Array.from({ length }, (_, i) => put(`${i}`, value))], () => sealOf(1), true);
    await fill(limit, '');
    // The seal is the first record.
    assert.deepEqual(await lengths(), [limit - 1, 1]);
    await fill(3, 'x'.repeat(SLICE_BYTES / 2));
    assert.deepEqual(await lengths(), [2, 1]);
  });

  it('loads records up to its limit of memory, and not a byte more', async () => {
    await writers.small([put('a', '1'), put('b', '2')], sealOf(1));
    const tally = new Tally();
    await database.records(tally, Infinity);
    assert.deepEqual(await contents(tally.bytes), { a: '1', b: '2' });
    await assert.rejects(contents(tally.bytes - 1), { code: 'COTERIE_E_STATE_TOO_LARGE' });
  });

  it('calls a key of an odd length corrupt', async () => {
    await plant(Buffer.from('odd'), Buffer.from('1'));
    await assert.rejects(contents(), Corruption);
  });

  it('takes no other record for a missing seal', async () => {
    await plant(keyBytes('a'), encode(Seal, sealOf(5)));
    assert.deepEqual(await database.seal(), { format: FORMAT, sum: 0, commit: 0 });
  });

  it('calls a seal corrupt that is cut off or has an earlier format', async () => {
    for (const seal of [Buffer.of(1), encode(u32, FORMAT), encode(Seal, { ...sealOf(1), format: 0 })]) {
      await plant(SEAL_KEY, seal);
      await assert.rejects(database.seal(), Corruption);
    }
  });

  it('refuses a later format without calling it corrupt, which would replace the files', async () => {
    await plant(SEAL_KEY, encode(u32, FORMAT + 1));
    await assert.rejects(
      database.seal(),
      (error: Error) => !(error instanceof Corruption) && /needs a later release/.test(error.message),
    );
  });

  it('is not created unless that is asked for, and is not opened twice', async () => {
    await assert.rejects(Database.open(`${path}.missing`, false), { code: 'LEVEL_DATABASE_NOT_OPEN' });
    await assert.rejects(Database.open(path, false), { code: 'LEVEL_DATABASE_NOT_OPEN' });
  });

  it('moves its log into an uncompressed table, and notices when that is deleted', async () => {
    // Each flush uses up file numbers, so that the table's has two digits.
    for (let i = 0; i < 4; i++) await database.flushMemtable();
    await writers.small([put('a', 'x'.repeat(10_000))], sealOf(1));
    await database.flushMemtable();
    assert.deepEqual([await bytesOf(path, LOG), database.intact()], [0, true]);
    assert.ok((await bytesOf(path, DATA)) > 10_000);
    remove(/\.ldb$/);
    assert.equal(database.intact(), false);
  });

  describe('compacts its files', () => {
    let timers: (() => void)[];
    let compactions: () => number;
    /** The size of the files. */
    let bytes: number;

    /** Runs `act`, and keeps the callbacks of the timers that it starts. */
    function withTimers(act: () => void): void {
      const start = (expire: () => void) => (timers.push(expire), { unref: () => ({}) });
      const mocked = mock.method(globalThis, 'setTimeout', start);
      act();
      mocked.mock.restore();
    }

    const schedule = (liveBytes: number): void => withTimers(() => database.scheduleCompaction(liveBytes));
    const expire = (): void => withTimers(timers.shift()!);
    const idle = () => until(() => !database['compacting'], 'the end of the compaction');

    async function check(liveBytes: number): Promise<void> {
      schedule(liveBytes);
      expire();
      await idle();
    }

    beforeEach(async () => {
      timers = [];
      await writers.small([put('a', 'x'.repeat(MIB + 1000))], sealOf(1));
      await database.flushMemtable();
      await writers.small([del('a')], sealOf(2));
      bytes = await bytesOf(path, DATA);
      const spy = mock.method(ClassicLevel.prototype, 'compactRange');
      compactions = () => spy.mock.callCount();
    });

    it('when they exceed twice the live records by over 1 MiB', async () => {
      await check((bytes - MIB) / 2);
      assert.equal(compactions(), 0);
      await check((bytes - MIB) / 2 - 1);
      assert.ok((await bytesOf(path, DATA)) < 1000);
    });

    it('only if the disk has room for a copy of the live records', async () => {
      mock.method(fs, 'statfs', () => Promise.resolve({ blocks: 1000, bsize: 1, bfree: 100, bavail: 100 }));
      syncBuiltinESMExports();
      await check(101);
      assert.equal(compactions(), 0);
      await check(100);
      assert.equal(compactions(), 1);
    });

    it('once for many commits, by the size of the last', async () => {
      schedule(bytes);
      await check(0);
      assert.deepEqual([compactions(), timers], [1, []]);
    });

    it('not while a compaction runs, but later', async () => {
      schedule(0);
      expire();
      await check(0);
      assert.deepEqual([compactions(), timers.length], [1, 1]);
    });

    it('not after a file was deleted, because another database may be at its path', async () => {
      remove(/^CURRENT$/);
      await check(0);
      assert.equal(compactions(), 0);
    });
  });
});
