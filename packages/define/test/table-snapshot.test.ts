import assert from 'node:assert/strict';
import { StoreSnapshot } from '../dist/storage/store-snapshot.js';
import { rowsOf } from '../dist/client/admin/table-snapshot.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { database, type Row } from './one-table.js';

describe('a snapshot of a table', () => {
  it('has the rows of its moment, from pages and the log, whatever is written while it is read', async () => {
    const store = new PagedStore();
    const run = database(store);
    let seed = 1;
    const below = (bound: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % bound;
    const write = (): void =>
      run((rows) => {
        for (let n = 0; n < 20; n++) {
          const note = 'é😀'.repeat(below(400) === 0 ? 30_000 : below(40));
          if (below(4) === 0) rows.delete(below(3000));
          else rows.set(below(3000), { owner: 'a', at: below(9), note } as Row);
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
