import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { schemasOf } from '../dist/definition/table-schema.js';
import { load } from '../dist/handlers/repaired-rows.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import type { Load, LoadedRow } from '../dist/wire/index.js';
import { database } from './one-table.js';

const NONE = { added: 0, replaced: 0, unchanged: 0, kept: 0 };
const COUNT = { type: 'object', properties: { n: { type: 'number' } } };

/** Loads rows into a table whose row "old" has a field that the schema does not know. */
function loaded(rows: LoadedRow[], options: Partial<Load> = {}, skipped?: (at: number) => void) {
  const store = new PagedStore();
  database<object>(store, table())((stored) => stored.set('old', { n: 1, fax: 1 }));
  const transaction = new Transaction(store, { tables: [], nextIndexId: 0, dropped: [] }, 0, '');
  const schemas = schemasOf({ rows: table(COUNT) }, assert.ok);
  return load(transaction, schemas, { table: 'rows', rows, replace: false, ...options }, undefined, skipped);
}

describe('A loaded row with a field that the schema does not know', () => {
  it('is refused, unless it comes from an export or the operator wants to keep the field', () => {
    assert.throws(() => loaded([['a', { pin: 1 }]]), /\/pin is unknown/);
    const kept = { ...NONE, added: 1, unknownFields: ['/pin'] };
    assert.deepEqual(loaded([['a', { pin: 1 }, 0]]), kept);
    assert.deepEqual(loaded([['a', { pin: 1 }]], { keepUnknown: true }), kept);
  });

  it('has at most 20 of these fields reported', () => {
    const row = Object.fromEntries(Array.from({ length: 21 }, (_, at) => [`f${at}`, at]));
    assert.equal(loaded([['a', row, 0]]).unknownFields!.length, 20);
  });
});

describe('A load that skips invalid rows', () => {
  function tried(rows: LoadedRow[], options?: Partial<Load>): readonly [counts: object, skipped: number[]] {
    const skipped: number[] = [];
    return [loaded(rows, options, (at) => skipped.push(at)), skipped];
  }

  it('reports them, and counts only the others', () => {
    const rows: LoadedRow[] = [
      ['a', { n: 'text' }],
      ['b', { n: 1 }],
      ['c', { pin: 1 }],
    ];
    assert.deepEqual(tried(rows), [{ ...NONE, added: 1 }, [0, 2]]);
    assert.throws(() => loaded(rows), /must be number/);
  });

  it('also checks a row whose key the table has, without reporting its unknown fields as kept', () => {
    assert.deepEqual(tried([['old', { n: 'text' }]]), [NONE, [0]]);
    assert.deepEqual(tried([['old', { pin: 1 }]]), [NONE, [0]]);
    assert.deepEqual(tried([['old', { pin: 1 }, 0]]), [{ ...NONE, kept: 1 }, []]);
  });

  it('accepts an unknown field that the stored row already has', () =>
    assert.deepEqual(tried([['old', { n: 2, fax: 1 }]], { replace: true }), [{ ...NONE, replaced: 1 }, []]));
});
