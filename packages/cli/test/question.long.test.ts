import assert from 'node:assert/strict';
import { copyTables } from '../dist/sql/engine-copy.js';
import { answerOf, type Answer } from '../dist/sql/question.js';
import { Sqlite } from '../dist/sql/sqlite.js';

describe('The answer to a statement', () => {
  let ask: (sql: string) => Answer;
  before(async () => {
    const sqlite = await Sqlite.open();
    const copy = await copyTables(sqlite, [], undefined);
    sqlite.exec('CREATE TABLE t (n)');
    ask = (sql) => answerOf(sqlite, copy, sql, assert.fail);
  });

  it('needs a statement that both only reads and has a result', () => {
    for (const sql of ['INSERT INTO t VALUES (1) RETURNING n', 'BEGIN'])
      assert.throws(() => ask(sql), /only a statement that reads/);
    assert.deepEqual(ask('SELECT count(*) FROM t').rows, [[0]]);
  });

  it('needs exactly one statement without parameters, which only comments may follow', () => {
    assert.throws(() => ask(' -- nothing'), /is empty/);
    assert.throws(() => ask('SELECT ?'), /has a parameter/);
    for (const rest of ['', ' ;\n', '-- SELECT 2', '/* SELECT\n2 */', '/* SELECT 2'])
      assert.deepEqual(ask(`SELECT 1;${rest}`).rows, [[1]]);
    for (const rest of ['SELECT 2', '-- a\nSELECT 2', '/* a */ SELECT 2 /* b */'])
      assert.throws(() => ask(`SELECT 1;${rest}`), /only one statement/);
  });

  it('keeps two columns of one name apart, and renames no others', () => {
    assert.equal(new Set(ask('SELECT 1 a, 2 a').columns).size, 2);
    assert.deepEqual(ask('SELECT 1 a, 2 A').columns, ['a', 'A']);
  });

  it('has at most 256 MiB of text and bytes, with 24 bytes for each value', () => {
    const sixteen = (value: string): string =>
      `WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 16) SELECT ${value} FROM r`;
    const fitting = 16 * 2 ** 20 - 3 * 24 - 2;
    assert.equal(ask(sixteen(`zeroblob(${fitting}), 'ab', NULL`)).rows.length, 16);
    assert.throws(() => ask(sixteen(`zeroblob(${fitting}), 'abc', NULL`)), /larger than 256 MiB/);
  });
});
