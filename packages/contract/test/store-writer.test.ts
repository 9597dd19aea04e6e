import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support/manual-time';
import { RecordedLog } from '@coterie/test-support/recorded-log';
import { u32 } from '../dist/codec/scalars.js';
import type { Durability } from '../dist/ports/durability.js';
import type { DurableStore, StoreBatch } from '../dist/ports/durable-stores.js';
import type { Keyed } from '../dist/replication/durable-diff.js';
import { FORMAT, type Head } from '../dist/replication/durable-format.js';
import { BEFORE_EPOCHS } from '../dist/replication/epoch.js';
import { StoreWriter, WRITE_RETRY_MS } from '../dist/replication/store-writer.js';

const HEAD: Head = { format: FORMAT, wire: 1, id: BEFORE_EPOCHS, position: 1, time: 0, partial: 0 };
const FULL = new Error('the disk is full');

/** A store whose writes end when the test says so. */
class SlowStore implements DurableStore {
  /** The writes that have begun, each as its operations. */
  readonly writes: string[] = [];
  private readonly pending: ((error?: Error) => void)[] = [];
  lost?: () => boolean;
  setAside?: NonNullable<DurableStore['setAside']>;

  load = () => Promise.resolve({ records: [] });
  close = () => Promise.resolve();

  batch(whole?: boolean): StoreBatch {
    const operations = whole ? ['whole'] : [];
    return {
      put: (key) => void operations.push(`+${key}`),
      delete: (key) => void operations.push(`-${key}`),
      commit: (done) => this.begin(operations.join(' '), done),
    };
  }

  begin(write: string, done: (error?: Error) => void): void {
    this.writes.push(write);
    this.pending.push(done);
  }

  finish(error?: Error): void {
    assert.equal(this.pending.length, 1);
    this.pending.pop()!(error);
  }
}

describe('the writer of a store', () => {
  let store: SlowStore;
  let time: ManualTime;
  let log: RecordedLog;
  let port: Durability;
  let writer: StoreWriter<number>;
  /** The steps that the writer has left for later turns of the event loop. */
  let deferred: (() => boolean)[];
  let outcomes: (Error | undefined)[];
  let retries: (Error | undefined)[];
  let released: number[];

  const state = (entries: Record<string, number>): Keyed<number>[] => Object.entries(entries);
  const changes = (entries: Record<string, number | undefined>) => new Map(Object.entries(entries));
  const many = (count: number): Keyed<number>[] => Array.from({ length: count }, (_, i) => [`${i}`, i]);

  function begin(entries: Keyed<number>[] | Map<string, number | undefined>): void {
    writer.commit(HEAD, entries, u32, (error) => outcomes.push(error));
  }

  /** Returns the operations of the commit. */
  function commit(entries: Parameters<typeof begin>[0], error?: Error): string {
    begin(entries);
    for (const step of deferred.splice(0)) while (step());
    store.finish(error);
    return store.writes.at(-1)!;
  }

  function loseFiles(): void {
    store.lost = () => true;
    assert.equal(writer.checkLost(), true);
    store.lost = () => false;
  }

  beforeEach(() => {
    [store, time, log] = [new SlowStore(), new ManualTime(), new RecordedLog()];
    [deferred, outcomes, retries, released] = [[], [], [], []];
    store.setAside = (file, records, done) => store.begin(`${file} of ${[...records].length}`, done);
    port = {
      log,
      time: 0,
      keep: () => store,
      run: (step) => step(),
      timer: (expire) => time.timer(expire),
      reached: () => undefined,
      report: () => false,
      unwritable: () => undefined,
      file: (suffix) => `rows.${suffix}`,
    };
    writer = new StoreWriter<number>(
      store,
      port,
      { work: (step) => deferred.push(step) },
      (error) => retries.push(error),
      (entry) => released.push(entry),
    );
  });

  it('reports a commit and releases its entries when the store has it, and not before', () => {
    begin(state({ a: 1 }));
    assert.deepEqual([store.writes, deferred, outcomes, released], [['+/a +head'], [], [], []]);
    store.finish();
    assert.deepEqual([outcomes, released], [[undefined], [1]]);
  });

  it('writes only what has changed, with the head in the same batch', () => {
    commit(state({ a: 1, b: 2, c: 3 }));
    assert.equal(commit(state({ a: 1, b: 4 })), '+/b -/c +head');
    assert.equal(commit(changes({ a: undefined, d: 5 })), '-/a +/d +head');
  });

  it('reports a failed commit, and repeats its changes in the next', () => {
    commit(state({ a: 1 }), FULL);
    assert.deepEqual([outcomes, released, writer.checkLost()], [[FULL], [], false]);
    assert.equal(commit(changes({ b: 2 })), '+/a +/b +head');
  });

  it('fills a large batch over several turns, and commits it once', () => {
    begin(many(12_000));
    let turns = 1;
    for (; deferred[0]!(); turns++) assert.deepEqual(store.writes, []);
    assert.ok(turns > 1);
    assert.deepEqual(
      store.writes.map((write) => write.split(' ').length),
      [12_001],
    );
  });

  it('replaces lost files with the whole state, until such a commit has succeeded', () => {
    commit(state({ a: 1, b: 2 }));
    loseFiles();
    assert.equal(commit(state({ a: 1 }), FULL), 'whole +/a +head');
    assert.equal(writer.checkLost(), true);
    assert.equal(commit(state({ a: 1 })), 'whole +/a +head');
    assert.equal(writer.checkLost(), false);
    assert.equal(commit(state({ a: 1 })), '+head');
  });

  it('never takes a list of changes for the whole state', () => {
    loseFiles();
    assert.equal(commit(changes({ b: 2 })), '+/b +head');
    assert.equal(writer.checkLost(), true);
  });

  it('asks for the whole state once failed commits have left over 100,000 excess keys', () => {
    writer.diff.take(new Map(many(100_000).map(([key]) => [key, undefined])));
    commit(changes({}), FULL);
    assert.equal(writer.checkLost(), false);
    commit(changes({ a: undefined }), FULL);
    assert.equal(writer.checkLost(), true);
  });

  it('begins no commit before the backup is on the disk, however often that fails', () => {
    assert.equal(
      writer.setAside('old', () => [['a', Buffer.of(1)]]),
      'rows.old.backup',
    );
    begin(state({ a: 2 }));
    store.finish(FULL);
    time.advance(WRITE_RETRY_MS - 1);
    assert.deepEqual([store.writes, log.lines], [['rows.old.backup of 1'], []]);
    time.advance(1);
    store.finish();
    assert.deepEqual(store.writes.slice(1), ['rows.old.backup of 1', '+/a +head']);
    assert.deepEqual(retries, [FULL, undefined]);
    assert.match(log.lines[0]!.message, /aside, in rows\.old\.backup$/);
  });

  it('promises no backup if the store cannot write one', () => {
    delete store.setAside;
    assert.deepEqual([writer.setAside('old', () => []), store.writes], [undefined, []]);
  });

  it('erases the store after the commit in flight, and says so when that is on the disk', () => {
    let isErased = false;
    begin(state({ a: 1 }));
    writer.erase(() => (isErased = true));
    store.finish(FULL);
    assert.deepEqual([store.writes, isErased], [['+/a +head', 'whole'], false]);
    store.finish();
    assert.equal(isErased, true);
  });
});
