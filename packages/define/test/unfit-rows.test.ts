import assert from 'node:assert/strict';
import { table, type EngineTable, type TableType } from '@coterie/sdk/define';
import { z } from 'zod';
import type { CatalogTable } from '../dist/definition/catalog.js';
import { NO_SCHEMA, SCAN_SIGNATURE, type Scan } from '../dist/definition/scans.js';
import { schemasOf, type TableSchema } from '../dist/definition/table-schema.js';
import { storedRow } from '../dist/handlers/rows.js';
import { TableView } from '../dist/handlers/table-view.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { hasEntries, hasNewFaults, listUnfit, unfitRows } from '../dist/handlers/unfit-rows.js';
import { encodeKey } from '../dist/storage/keys.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { database } from './one-table.js';

type Row = Record<string, unknown>;
type Entry = Partial<CatalogTable>;

const Device = z.object({ host: z.string() });
const LAST = 'the last digest.';
const UNFIT = /does not fit this node's new schema/;
const schemaOf = (rows: TableType<unknown, unknown>): TableSchema => schemasOf({ rows }, assert.ok)[0]!;

function scanFor(derivation: string, id: number, state: Partial<Scan> = {}): Scan {
  const index = { fields: [], unique: false, signature: SCAN_SIGNATURE, since: 0 };
  return { ...index, derivation, id, auxiliaryId: id + 1, ...state };
}

/** Begins a transaction on rows that were stored without a schema. The catalog has `entry` for the table. */
function begin(schema: TableSchema, stored: Record<string, Row>, entry: Entry, isQuery = false) {
  const store = new PagedStore();
  database<Row>(store, table())((rows) => Object.entries(stored).forEach(([key, row]) => rows.set(key, row)));
  const tables = [{ name: 'rows', shape: 0, oldestShape: 0, indexes: [], ...entry }];
  const transaction = new Transaction(
    store,
    { tables, nextIndexId: 9, dropped: [] },
    0,
    isQuery ? undefined : '',
  );
  return { transaction, rows: new TableView(schema, () => transaction) as unknown as EngineTable<Row> };
}

describe('A stored row that does not fit the schema', () => {
  let schema: TableSchema;
  let digest: string;
  beforeEach(() => (digest = (schema = schemaOf(table(Device))).fit!.digest));

  const STORED = { bad: { host: 1 }, other: { host: 2 }, good: { host: 'h' } };
  const baseline = (state: Partial<Scan> = { isChecked: true }): Entry => ({
    history: ['first', 'second', LAST],
    derived: [scanFor('first', 4), scanFor(LAST, 0, state)],
  });
  function assertRead(entry: Entry, isRefused: boolean): void {
    const { rows } = begin(schema, STORED, entry);
    assert.deepEqual(rows.get('good'), STORED.good);
    if (isRefused) assert.throws(() => rows.get('bad'), UNFIT);
    else assert.deepEqual(rows.get('bad'), STORED.bad);
  }

  it('cannot be read if the table last had no schema', () => {
    assertRead({ history: ['first', 'second', NO_SCHEMA] }, true);
    assertRead({ history: ['first', NO_SCHEMA, LAST] }, false);
  });

  it('cannot be read after a known schema, but can after one of 0.1.11, which may be the same', () => {
    assertRead(baseline(), true);
    assertRead({ history: [LAST.slice(0, 12)], derived: [scanFor(LAST.slice(0, 12), 0)] }, false);
    assertRead({ history: [LAST] }, false);
    assertRead({}, false);
  });

  it('can be read if the last schema may have found it at fault in the same field, and not in another', () => {
    for (const state of [{}, { isChecked: true, unlisted: 1 }, { isChecked: true, unlistedOlder: 1 }]) {
      assertRead(baseline({ ...state, faultyFields: ['/host'] }), false);
      assertRead(baseline({ ...state, faultyFields: ['/env'] }), true);
    }
    assertRead(baseline({ isChecked: true, faultyFields: ['/host'] }), true);
  });

  it('can be read after a rollback to a schema that all members have had', () =>
    assertRead({ ...baseline(), history: [digest, LAST] }, false));

  it('can be read if the faults of this schema are retired or accepted, and not those of another', () => {
    for (const list of ['retired', 'acceptedByOperator']) {
      assertRead({ ...baseline(), [list]: ['another', digest] }, false);
      assertRead({ ...baseline(), [list]: ['another'] }, true);
    }
  });

  it('cannot be read exactly while the scan of this schema is unproven', () => {
    assertRead({ derived: [scanFor(digest, 2, { isUnproven: true })] }, true);
    assertRead({ history: [NO_SCHEMA], derived: [scanFor(digest, 2)] }, false);
  });

  it('can be read under an unproven schema if the last schema did not accept that very row either', () => {
    const entry = baseline({ isChecked: true, faultyFields: ['/host'] });
    const { rows, transaction } = begin(schema, STORED, entry);
    listUnfit(transaction.writes, entry.derived![1]!, encodeKey('bad'), 'no host', false);
    listUnfit(transaction.writes, entry.derived![0]!, encodeKey('other'), 'no host', false);
    assert.deepEqual(rows.get('bad'), STORED.bad);
    assert.throws(() => rows.get('other'), UNFIT);
  });

  it("can be read under an unproven schema if this schema's scan lists it as an older fault, and not as a new one", () => {
    const scan = scanFor(digest, 2, { isUnproven: true });
    for (const history of [[NO_SCHEMA], [digest]]) {
      const { rows, transaction } = begin(schema, STORED, { history, derived: [scan] });
      listUnfit(transaction.writes, scan, encodeKey('bad'), 'no host', true);
      listUnfit(transaction.writes, scan, encodeKey('other'), 'no host', false);
      assert.deepEqual(rows.get('bad'), STORED.bad);
      assert.throws(() => rows.get('other'), UNFIT);
    }
  });

  it('counts as a new fault until it is repaired, while an older fault is only listed', () => {
    const scan = scanFor(digest, 2, { isUnproven: true, hasUnfit: true });
    const { rows, transaction } = begin(schema, STORED, { derived: [scan] });
    const { writes } = transaction;
    const state = (): boolean[] => [hasEntries(writes, scan), hasNewFaults(writes, scan)];
    listUnfit(writes, scan, encodeKey('bad'), 'x'.repeat(201), true);
    assert.deepEqual(state(), [true, false]);
    listUnfit(writes, scan, encodeKey('other'), 'no host', false);
    assert.deepEqual(state(), [true, true]);
    assert.deepEqual(unfitRows(writes, scan), [
      { key: 'other', reason: 'no host', isOlder: false },
      { key: 'bad', reason: 'x'.repeat(200), isOlder: true },
    ]);
    rows.set('other', STORED.good);
    assert.deepEqual(state(), [true, false]);
    rows.delete('bad');
    assert.deepEqual(state(), [false, false]);
  });
});

describe('A stored row under a schema that is unproven', () => {
  const read = (rows: TableType<unknown, unknown>, row: Row): unknown =>
    begin(schemaOf(rows), { a: row }, { history: [NO_SCHEMA] }).rows.get('a');

  it('may have an unknown field, unless a migration has added it', () => {
    const adding = (fields: Row) =>
      table(Device, { migrations: [{ up: (row: Row) => ({ ...row, ...fields }), down: (row: Row) => row }] });
    assert.deepEqual(read(table(Device), { host: 'h', fax: 1 }), { host: 'h', fax: 1 });
    assert.deepEqual(read(adding({ host: 'h' }), { fax: 1 }), { host: 'h', fax: 1 });
    assert.throws(() => read(adding({ hots: 'h' }), { host: 'h' }), /\/hots is unknown to the schema/);
  });

  it('must be under its declared key, also in a table without a schema', () => {
    for (const rows of [table(Device).key('host'), table<Row>().key('host' as never)]) {
      assert.deepEqual(read(rows, { host: 'a' }), { host: 'a' });
      assert.throws(() => read(rows, { host: 'b' }), /its key must be its host, which is "b"/);
    }
  });

  it('is checked with its defaults, in a query as in a command', () => {
    const schema = schemaOf(table(Device.extend({ env: z.string().default('prod') })));
    for (const isQuery of [true, false]) {
      const { rows } = begin(schema, { a: { host: 'h' }, b: {} }, { history: [NO_SCHEMA] }, isQuery);
      assert.deepEqual(rows.get('a'), { host: 'h', env: 'prod' });
      assert.throws(() => rows.get('b'), UNFIT);
    }
    assert.deepEqual(begin(schemaOf(table()), { a: {} }, {}, true).rows.get('a'), {});
  });

  it('is never refused by a table that accepts any row', () =>
    assert.deepEqual(read(table(), { host: 1 }), { host: 1 }));
});

describe('Storing the defaults of a row', () => {
  const renamed = {
    up: ({ name, ...row }: Row) => ({ ...row, host: name }),
    down: ({ host, ...row }: Row) => ({ ...row, name: host }),
  };
  const WithEnv = Device.extend({ env: z.string().default('prod') });

  function completed(rows: TableType<unknown, unknown>, row: Row, shape = 0) {
    const schema = schemaOf(rows);
    const { transaction } = begin(schema, { a: row }, { shape });
    const [open, key] = [transaction.open(schema), encodeKey('a')];
    const fault = open.storeDefaults(key, open.stored(key)!);
    return { fault, row: storedRow(open.stored(key)!), isWritten: transaction.writes.bytes > 0 };
  }

  it('keeps the shape that all members can read', () => {
    const rows = table(WithEnv, { migrations: [renamed] });
    assert.deepEqual(completed(rows, { name: 'h' }).row, { name: 'h', env: 'prod' });
    assert.deepEqual(completed(rows, { name: 'h' }, 1).row, { host: 'h', env: 'prod' });
  });

  it('leaves a row as it is if it lacks none', () => {
    const row = { name: 'h', env: 'test', ports: [] };
    const Nested = WithEnv.extend({ ports: z.array(WithEnv).optional(), spare: WithEnv.optional() });
    for (const schema of [Nested, true as never])
      assert.deepEqual(completed(table(schema, { migrations: [renamed] }), row, 1), {
        fault: undefined,
        row,
        isWritten: false,
      });
    assert.equal(completed(table(), row).fault, undefined);
  });
});
