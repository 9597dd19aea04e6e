import assert from 'node:assert/strict';
import type { TableRow } from '@coterie/sdk/define';
import { KindCheck } from '../dist/data/kind-check.js';

describe('The check of the kinds in imported rows', () => {
  const usual = { key: 1, row: { count: 1, at: new Date(0) } };
  /** Returns the parts of the last row that get a warning. */
  function warned(...rows: TableRow[]): string[] {
    const check = new KindCheck();
    const warnings = [usual, usual, ...rows].map((row) => check.warnings(row));
    return warnings.at(-1)!.map((warning) => warning.split(' is ')[0]!);
  }

  it('is silent about a row like the earlier ones', () => {
    assert.deepEqual(warned({ key: 2, row: { count: 2, at: new Date(1) } }), []);
  });

  it('finds each part that differs after equal rows', () => {
    assert.deepEqual(warned({ ...usual, key: '1' }), ['the key']);
    assert.deepEqual(warned({ key: 1, row: [] }), ['the row']);
    assert.deepEqual(warned({ key: 1, row: { count: '1', at: new Date(0) } }), ['the field "count"']);
    assert.deepEqual(warned({ key: 1, row: { count: 1, at: {} } }), ['the field "at"']);
  });

  it('finds a field that the previous row lacked, or that was not compared because of its shape', () => {
    const odd = { key: 1, row: { count: '1' } };
    assert.deepEqual(warned({ key: 1, row: { other: '1' } }, odd), ['the field "count"']);
    assert.deepEqual(warned({ ...odd, key: 'a', shape: 0 }, { ...odd, key: 'a' }), ['the field "count"']);
  });
});
