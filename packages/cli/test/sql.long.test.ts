import assert from 'node:assert/strict';
import type { TableSnapshot } from '@coterie/sdk/define';
import fc from 'fast-check';
import { answerJson, answerText } from '../dist/sql/answer-text.js';
import { copyTables, type EngineCopy } from '../dist/sql/engine-copy.js';
import { answerOf, type Answer } from '../dist/sql/question.js';
import { Sqlite } from '../dist/sql/sqlite.js';

type Rows = readonly (readonly [key: unknown, row: unknown])[];

interface Copy extends EngineCopy {
  ask(sql: string): Answer;
}

function snapshotOf(name: string, rows: Rows, declared?: TableSnapshot['declared']): TableSnapshot {
  async function* batches(): TableSnapshot['batches'] {
    yield rows.map(([key, row]) => ({ key, row, shape: 0 }));
  }
  return { name, size: rows.length, isCurrent: true, batches: batches(), ...(declared && { declared }) };
}

async function copyOf(snapshots: readonly TableSnapshot[], statement?: string): Promise<Copy> {
  const sqlite = await Sqlite.open();
  const copy = await copyTables(sqlite, snapshots, statement);
  return { ...copy, ask: (sql) => answerOf(sqlite, copy, sql, () => undefined) };
}

const tableOf = (...rows: unknown[]): Promise<Copy> => copyOf([snapshotOf('t', [...rows.entries()])]);
const columnsOf = ({ tables }: Copy): string[] =>
  tables[0]!.columns.map(({ name, type }) => `${name} ${type}`.trim());

/** Random values of each type, and how a reader gets them back from a column. */
const TYPES: Record<string, readonly [fc.Arbitrary<unknown>, (stored: unknown) => unknown]> = {
  text: [fc.string({ unit: 'binary' }), (stored) => stored],
  digits: [fc.constantFrom('007', '1.10', '12E3', '', 'a\0b'), (stored) => stored],
  integer: [fc.maxSafeInteger(), (stored) => stored],
  number: [fc.double(), (stored) => (stored === 'NaN' ? NaN : stored)],
  finite: [fc.oneof(fc.double({ noNaN: true }), fc.maxSafeInteger()), (stored) => stored],
  flag: [fc.boolean(), (stored) => [false, true][stored as number]],
  long: [fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), (stored) => BigInt(stored as bigint)],
  huge: [fc.bigInt(-(2n ** 66n), 2n ** 66n), (stored) => BigInt(stored as string)],
  date: [fc.date({ noInvalidDate: true }), (stored) => new Date(stored as string)],
  bytes: [fc.uint8Array(), (stored) => Uint8Array.from(stored as Buffer)],
  nothing: [fc.constant(null), (stored) => stored],
  json: [
    fc.array(fc.jsonValue({ maxDepth: 2 }), { maxLength: 3 }).map((value) => structuredClone(value)),
    (stored) => JSON.parse(stored as string),
  ],
  set: [
    fc.uniqueArray(fc.string()).map((items) => new Set(items)),
    (stored) => new Set(JSON.parse(stored as string) as []),
  ],
  map: [
    fc.array(fc.tuple(fc.integer(), fc.string())).map((pairs) => new Map(pairs)),
    (stored) => new Map(JSON.parse(stored as string) as []),
  ],
};

describe('the copy of a table in SQLite', () => {
  it('has random rows of every type without a loss', async () => {
    const fields = Object.fromEntries(Object.entries(TYPES).map(([name, [values]]) => [name, values]));
    const rows = fc.sample(fc.record(fields, { requiredKeys: [] }), { seed: 1, numRuns: 300 });
    const { ask } = await tableOf(...rows);
    for (const [name, [, restore]] of Object.entries(TYPES)) {
      const found = ask(`SELECT "${name}" FROM t ORDER BY _key`).rows;
      assert.equal(found.length, rows.length);
      for (const [at, [stored]] of found.entries())
        if (name in rows[at]!) assert.deepEqual(restore(stored), rows[at]![name], name);
        else assert.equal(stored, null);
    }
    assert.deepEqual(ask('PRAGMA integrity_check').rows, [['ok']]);
  });

  it('gives a nested value the same form as a field', async () => {
    const leaves = ['text', 'integer', 'flag', 'long', 'huge', 'date'].map((name) => TYPES[name]![0]);
    const special = [NaN, Infinity, -Infinity, 0.1, 2 ** 60, new Date(NaN), undefined];
    const values = [...fc.sample(fc.oneof(...leaves), { seed: 2, numRuns: 200 }), ...special];
    const { ask } = await tableOf(...values.map((v) => ({ v, nested: { v, bytes: Buffer.of(0, 255) } })));
    const same = "nested ->> 'v' IS v AND unhex(nested ->> 'bytes') = x'00ff'";
    assert.deepEqual(ask(`SELECT count(*) FROM t WHERE ${same}`).rows, [[values.length]]);
  });

  it("has dates that SQLite's functions understand", async () => {
    const { ask } = await tableOf({ at: new Date('2030-01-31T23:59:59.123Z') });
    assert.deepEqual(ask("SELECT date(at, '+1 second'), unixepoch(at, 'subsec') FROM t").rows, [
      ['2030-02-01', 1896134399.123],
    ]);
  });

  it('keeps halves of surrogate pairs apart', async () => {
    const { ask } = await tableOf('a\ud800😀', 'a\udc00😀');
    assert.deepEqual(ask('SELECT hex(_value) FROM t').rows, [['61EDA080F09F9880'], ['61EDB080F09F9880']]);
  });

  it('has a column for each part of a key, and one for a row without fields', async () => {
    const rows: Rows = [
      [['a', new Date(0)], [1]],
      [true, { n: 1 }],
    ];
    const { ask } = await copyOf([snapshotOf('t', rows)]);
    assert.deepEqual(answerJson(ask('SELECT * FROM t')), [
      { _key1: 'a', _key2: '1970-01-01T00:00:00.000Z', _value: '[1]', _key: null, n: null },
      { _key1: null, _key2: null, _value: null, _key: 1, n: 1 },
    ]);
  });

  it('declares only the types that change no value', async () => {
    const copy = await tableOf({ a: 1, b: 1, c: '1', d: 2n ** 60n + 1n }, { a: 2n, b: 0.5, c: 1, d: 0.5 });
    assert.deepEqual(columnsOf(copy), ['_key INTEGER', 'a INTEGER', 'b REAL', 'c', 'd']);
    assert.deepEqual(copy.ask('SELECT b / 2, c, d FROM t').rows, [
      [0.5, '1', 2n ** 60n + 1n],
      [0.25, 1, 0.5],
    ]);
  });

  it('has the declared columns also without rows', async () => {
    const copy = await copyOf([snapshotOf('t', [], { shape: 0, fields: ['a', 'b', 'c'], key: ['a', 'b'] })]);
    assert.deepEqual(columnsOf(copy), ['_key1', '_key2', 'a', 'b', 'c']);
    assert.deepEqual(columnsOf(await tableOf()), ['_key']);
  });

  it('keeps names apart that SQLite would confuse, and refuses the ambiguous one', async () => {
    const row = { id: 1, ID: 2, id_1: 3, _KEY: 4, 'a"); --': 5, 'b\0': 6, é: 7, É: 8, '': 9 };
    const copy = await tableOf(row);
    assert.deepEqual(answerJson(copy.ask('SELECT * FROM t')), [
      { _key: 0, id_3: 1, ID_2: 2, id_1: 3, _KEY_1: 4, 'a"); --': 5, b_: 6, é: 7, É: 8, '': 9 },
    ]);
    assert.equal(copy.warnings[0], 'The field "id" of t is the column id_3.');
    assert.throws(() => copy.ask('SELECT id FROM t'), /no such column: id\. t has the columns _key, id_3,/);
    assert.throws(() => copy.ask('SELECT "x" FROM t'), /single-quotes\? t has the columns/);
    const { ask } = await copyOf(['users', 'Users', 'sqlite_x'].map((name) => snapshotOf(name, [[1, name]])));
    assert.deepEqual(ask('SELECT a._value, b._value, c._value FROM Users_1 a, users_2 b, _sqlite_x c'), {
      columns: ['_value_1', '_value_2', '_value_3'],
      rows: [['Users', 'users', 'sqlite_x']],
    });
  });

  it('keeps the fields beyond the limit as JSON', async () => {
    const copy = await tableOf(Object.fromEntries(Array.from({ length: 2100 }, (_, at) => [`f${at}`, at])));
    assert.deepEqual(copy.ask("SELECT f999, _value ->> 'f1000', _value ->> 'f2099' FROM t").rows, [
      [999, 1000, 2099],
    ]);
    assert.match(copy.warnings.join(), /more than 1000 fields/);
  });

  it('is made only if the statement can see the table', async () => {
    const copied = async (statement: string): Promise<string[]> =>
      (await copyOf([snapshotOf('devices', []), snapshotOf('leases', [])], statement)).tables.map(
        ({ name }) => name,
      );
    assert.deepEqual(await copied('SELECT * FROM LEASES'), ['leases']);
    assert.deepEqual(await copied('SELECT name FROM sqlite_schema'), ['devices', 'leases']);
  });
});

describe('a statement', () => {
  let copy: Copy;
  before(async () => (copy = await tableOf({ n: 1 })));

  it('is refused if it writes, or has no result', () => {
    for (const sql of [
      'DELETE FROM t',
      'UPDATE t SET n = 2 RETURNING n',
      'WITH a AS (SELECT 1) INSERT INTO t SELECT 1, 1 FROM a',
      'CREATE TEMP TABLE u AS SELECT 1',
      'DROP TABLE IF EXISTS u',
      "ATTACH 'file' AS other",
      "VACUUM INTO 'file'",
      'BEGIN',
    ])
      assert.throws(() => copy.ask(sql), /only a statement that reads/, sql);
    assert.throws(() => copy.ask('SELECT 1; /* */ DELETE FROM t'), /only one statement/);
    assert.deepEqual(copy.ask("/* é */ SELECT n, 'DELETE;' FROM t; -- done\n;").rows, [[1, 'DELETE;']]);
  });

  it('gets an error that names its mistake', () => {
    assert.throws(() => copy.ask('SELECT * FROM u'), /no such table: u\. The tables are t$/);
    assert.throws(() => copy.ask('SELECT * FROM t WHERE n = "lab"'), /string literal in single-quotes/);
    assert.throws(() => copy.ask('SELECT * FROM t WHERE n = $n'), /has a parameter/);
    assert.throws(() => copy.ask(' -- nothing'), /is empty/);
    assert.throws(() => copy.ask("SELECT json('{')"), /malformed JSON/);
  });

  it('is ended if its result has no end', () => {
    const endless = 'WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n FROM r) SELECT zeroblob(1e7) FROM r';
    assert.throws(() => copy.ask(endless), /larger than 256 MiB/);
  });

  it('has its result printed without a loss, and without control characters', () => {
    const answer = copy.ask("SELECT char(27) a, NULL b, x'01' c, 9007199254740993 d, 9e999 e");
    assert.match(answerText(answer), /\n\\x1b {2}NULL {2}x'01' {2}9007199254740993 {2}Infinity$/);
    assert.deepEqual(answerJson(answer), [
      { a: '\x1b', b: null, c: 'AQ==', d: '9007199254740993', e: 'Infinity' },
    ]);
  });
});
