import assert from 'node:assert/strict';
import { Prng } from '@coterie/testkit/simulation';
import { StoreSnapshot } from '../dist/storage/store-snapshot.js';
import { rowsOf } from '../dist/client/admin/table-snapshot.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { StoredText } from '../dist/storage/memory/stored-text.js';
import { database, type Row } from './one-table.js';

describe('a snapshot of a table', () => {
  it('has the rows of its moment, from pages and the log, whatever is written while it is read', async () => {
    const store = new PagedStore();
    const run = database(store);
    const random = new Prng(1);
    const write = (): void =>
      run((rows) => {
        for (let n = 0; n < 20; n++) {
          const note = 'é😀'.repeat(random.below(400) === 0 ? 30_000 : random.below(40));
          if (random.below(4) === 0) rows.delete(random.below(3000));
          else rows.set(random.below(3000), { owner: 'a', at: random.below(9), note } as Row);
        }
      });
    for (let n = 0; n < 300; n++) write();
    const expected = run((rows) => [...rows]);
    const snapshot = new StoreSnapshot(store, 'rrows/');
    function* read(part: 'log' | 'pages'): Generator<string, void> {
      for (let lines; (lines = snapshot.read(part)) !== ''; write()) yield lines;
    }
    const found: unknown[] = [];
    for await (const batch of rowsOf(read('log'), read('pages'), 'rrows/'))
      found.push(...batch.map(({ key, row }) => [key, row]));
    assert.deepEqual(found, expected);
    assert.notDeepEqual(
      run((rows) => [...rows]),
      expected,
    );
  });
});

describe('the copy of a store for a backup', () => {
  it('has the pairs of its moment and no trace of others, and leaves the store as it is', () => {
    const store = new PagedStore();
    const run = database(store);
    const random = new Prng(2);
    const write = (owner: string): void =>
      run((rows) => {
        for (let n = 0; n < 20; n++) {
          const note = 'é😀'.repeat(random.below(400) === 0 ? 5000 : random.below(40));
          rows.set(`${random.below(9)}-${owner}-${random.below(200)}`, { owner, at: n, note } as Row);
        }
      });
    const textsOf = (entries: ReturnType<PagedStore['compacted']>): string[] =>
      Array.from(entries, ([key, entry]) => `${key} ${entry.toString()}`);
    for (let n = 0; n < 200; n++) write(n % 2 === 0 ? 'erased' : 'kept');
    run((rows) =>
      [...rows.by('owner', 'at').range({ prefix: ['erased'] })].forEach(([key]) => rows.delete(key)),
    );
    write('kept');
    const [pairs, own] = [[...store.scan('')], textsOf(store.keyed())];
    assert.match(own.join(), /erased/);
    assert.doesNotMatch(textsOf(store.compacted()).join(), /erased/);
    assert.deepEqual(textsOf(store.keyed()), own);

    const unread = store.compacted();
    for (let n = 0; n < 300; n++) write('later');
    const copy = new PagedStore();
    for (const [, entry] of unread) copy.load(new StoredText(entry.toString()));
    assert.deepEqual([...copy.scan('')], pairs);
    for (const [key, value] of pairs) assert.equal(copy.get(key), value);
    database(copy)((rows) => rows.set('', { owner: 'first', at: 0 }));
    assert.equal(
      database(copy)((rows) => rows.count({ lt: '0' })),
      1,
    );
  });
});
