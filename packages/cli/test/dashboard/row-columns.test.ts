import assert from 'node:assert/strict';
import { withFieldColumns } from '../../dist/dashboard/row-columns.js';
import type { Listing } from '../../dist/engines/listings.js';

function listingOf(...rows: readonly unknown[]): Listing {
  return { items: rows.map((row, key) => ({ key, row })), columns: ['Key', 'Row'], cells: [] };
}

describe('The rows that the dashboard shows', () => {
  it('have a column for each field, and an empty cell where a row lacks one', () => {
    const { columns, cells } = withFieldColumns(
      listingOf({ item: 'tea', count: 2 }, { item: 'jam', tags: ['new'], 'toString\u001b': 1n }),
    );
    assert.deepEqual(columns, ['Key', 'item', 'count', 'tags', 'toString\\x1b']);
    assert.deepEqual(cells, [
      ['0', "'tea'", '2', '', ''],
      ['1', "'jam'", '', "[ 'new' ]", '1n'],
    ]);
  });

  it('stay whole unless all are plain objects with a moderate number of fields', () => {
    const wide = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`field${at}`, at]));
    for (const rows of [[], [7], [{ a: 1 }, null], [new Map([['a', 1]])], [[1, 2]], [{}], [wide]]) {
      const listing = listingOf(...rows);
      assert.equal(withFieldColumns(listing), listing);
    }
  });
});
