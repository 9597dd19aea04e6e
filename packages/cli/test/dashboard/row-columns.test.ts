import assert from 'node:assert/strict';
import { rowColumns } from '../../dist/dashboard/row-columns.js';

const columnsOf = (...rows: readonly unknown[]) => rowColumns(rows.map((row, key) => ({ key, row })));

describe('The rows that the dashboard shows', () => {
  it('have a column for each field, and an empty cell where a row lacks one', () => {
    const { columns, cells } = columnsOf(
      { item: 'tea', count: 2 },
      { item: 'jam', tags: ['new'], 'toString\u001b': 1n },
    );
    assert.deepEqual(columns, ['Key', 'item', 'count', 'tags', 'toString\\x1b']);
    assert.deepEqual(cells, [
      ['0', "'tea'", '2', '', ''],
      ['1', "'jam'", '', "[ 'new' ]", '1n'],
    ]);
  });

  it('stay whole unless all are plain objects with a moderate number of fields', () => {
    const wide = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`field${at}`, at]));
    for (const rows of [[], [7], [{ a: 1 }, null], [new Map([['a', 1]])], [[1, 2]], [{}], [wide]])
      assert.deepEqual(columnsOf(...rows).columns, ['Key', 'Row']);
    assert.deepEqual(columnsOf({ a: 1 }, null).cells, [
      ['0', '{ a: 1 }'],
      ['1', 'null'],
    ]);
  });

  it('have every byte, character and item of a value', () => {
    const row = { bytes: Buffer.alloc(1024, 0xab), text: 'x'.repeat(20_000), list: Array(500).fill(7) };
    assert.deepEqual(columnsOf(row).cells[0]!.slice(1), [
      `<Buffer${' ab'.repeat(1024)}>`,
      `'${row.text}'`,
      `[ ${row.list.join(', ')} ]`,
    ]);
  });
});
