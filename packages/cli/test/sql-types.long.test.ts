import assert from 'node:assert/strict';
import type { TableSnapshot, ValueType } from '@coterie/sdk/define';
import fc from 'fast-check';
import { copyTables } from '../dist/sql/engine-copy.js';
import { instantOf } from '../dist/sql/instants.js';
import { answerOf } from '../dist/sql/question.js';
import { Sqlite } from '../dist/sql/sqlite.js';

interface Table {
  /** Returns the first column of the result, and the warnings. */
  ask(sql: string): { values: unknown[]; warnings: string };
  /** Returns the keys of the rows that match, and fails if there is a warning. */
  find(condition: string): unknown[];
}

async function tableOf(rows: readonly object[], rowType?: ValueType): Promise<Table> {
  async function* batches(): TableSnapshot['batches'] {
    yield rows.map((row, key) => ({ key, row, shape: 0 }));
  }
  const sqlite = await Sqlite.open();
  const declared = { shape: 0, fields: ['indexed'] };
  const copy = await copyTables(sqlite, [
    { name: 't', size: rows.length, isCurrent: true, declared, rowType, batches: batches() },
  ]);
  const ask: Table['ask'] = (sql) => {
    const warnings: string[] = [];
    const answer = answerOf(sqlite, copy, sql, (warning) => warnings.push(warning));
    return { values: answer.rows.map(([value]) => value), warnings: warnings.join('\n') };
  };
  const find = (condition: string): unknown[] => {
    const { values, warnings } = ask(`SELECT _key FROM t WHERE ${condition} ORDER BY _key`);
    assert.equal(warnings, '', condition);
    return values;
  };
  return { ask, find };
}

const DUE = new Date('2030-01-31T12:00:00Z');
const ORDER = {
  due: DUE,
  created: DUE.getTime(),
  total: 7,
  items: 2,
  price: 1.5,
  paid: true,
  name: 'Ada',
  code: '17',
  zip: '01234',
  sent: DUE.toISOString(),
  noted: '2030-01-31 13:00+01:00',
  hash: Buffer.of(1),
  meta: { count: 3, at: DUE },
};

/** Statements that bring a column to a comparison in different ways. */
const routesOf = (column: string, test: string): string[] => [
  `SELECT 1 FROM t WHERE ${column} ${test}`,
  `SELECT 1 FROM t WHERE items = 0 OR NOT NOT ${column} ${test}`,
  `SELECT sum(CASE WHEN ${column} ${test} THEN 1 END) FROM t`,
  `SELECT count(*) FILTER (WHERE ${column} ${test}) FROM t GROUP BY name`,
  `SELECT 1 FROM t GROUP BY ${column} HAVING ${column} ${test}`,
  `SELECT 1 FROM (SELECT ${column} AS v FROM t ORDER BY name LIMIT 5) WHERE v ${test}`,
  `SELECT 1 FROM (SELECT DISTINCT ${column} AS v FROM t) WHERE v ${test}`,
  `WITH s AS MATERIALIZED (SELECT ${column} AS v FROM t) SELECT 1 FROM s WHERE v ${test}`,
  `SELECT 1 FROM t a JOIN t b USING (name) WHERE b.${column} ${test}`,
  `SELECT 1 FROM t a WHERE EXISTS (SELECT 1 FROM t WHERE name = a.name AND ${column} ${test})`,
  `SELECT 1 FROM (SELECT ${column} AS v, row_number() OVER (ORDER BY name) AS n FROM t) WHERE n = 1 AND v ${test}`,
];

describe('Times in SQL', () => {
  let t: Table;
  before(async () => (t = await tableOf([ORDER])));

  it('compare with a column of dates as instants, in each spelling', () => {
    for (const condition of [
      "due < datetime('2030-01-31T12:00Z', '+1 hour')",
      "due = '2030-01-31T12:00:00Z'",
      "'2030-01-31 12:00' = due",
      "due = '2030-01-31T14:30+02:30'",
      "due = '2030-01-31 07:00:00-05'",
      "due < '2030-01-31 12:00:00.000001'",
      "due BETWEEN '2030-01-31 11:59' AND '2030-01-31 12:00'",
      "due IN ('2029-01-01', '2030-01-31 12:00', '2031-01-01')",
      "due >= '2030' AND due > '2030-01' AND due < '2030-02-01' AND due < '10000-01-01'",
      "due = sent AND due = noted AND due = meta ->> 'at' AND due = datetime(due)",
      "due LIKE '2030-01-31T%' AND date(due) = '2030-01-31' AND due != 'Invalid Date'",
    ])
      assert.deepEqual(t.find(condition), [0], condition);
    for (const condition of ["due > '2030-01-31 18:00'", "due > '2030-01-31 12:00'", "due = '2030-01-31'"])
      assert.deepEqual(t.find(condition), [], condition);
    assert.deepEqual(t.ask('SELECT count(*) FROM t a JOIN t b ON b.due = a.noted').values, [1]);
  });

  it('compare as instants wherever the statement has taken the column', () => {
    for (const sql of routesOf('due', "= '2030-01-31 12:00'"))
      assert.deepEqual(t.ask(sql), { values: [1], warnings: '' }, sql);
  });

  it("have JavaScript's order in all years", async () => {
    const [min, max] = [new Date('1999-12-30'), new Date('2000-01-02')];
    const random = fc.oneof(fc.date({ noInvalidDate: true }), fc.date({ min, max, noInvalidDate: true }));
    const dates = fc.sample(random, { seed: 1, numRuns: 200 });
    const { ask, find } = await tableOf(dates.map((at) => ({ at })));
    const sorted = dates.toSorted((a, b) => +a - +b).map((at) => at.toISOString());
    assert.deepEqual(ask('SELECT at FROM t ORDER BY at').values, sorted);
    assert.deepEqual(ask('SELECT max(at) FROM t').values, sorted.slice(-1));
    for (const bound of dates.slice(0, 20))
      assert.deepEqual(
        find(`at > '${bound.toISOString().replace('T', ' ').replace('Z', '+00:00')}'`),
        dates.flatMap((at, key) => (at > bound ? key : [])),
      );
  });

  it('beyond the year 9999 are not silently lost in an expression', async () => {
    const { ask } = await tableOf([{ at: new Date(8.64e15) }]);
    assert.throws(() => ask("SELECT max(at) >= '2030-01-31' FROM t"), /after 9999.*the column itself/);
    for (const value of ['datetime(at)', "strftime('%Y', at)"])
      assert.match(ask(`SELECT ${value} FROM t`).warnings, /after 9999, for which \w+\(\) returns NULL/);
  });

  it('are only those texts that name a moment which exists', () => {
    assert.equal(instantOf('0001-02-28 24:00'), Date.parse('0001-03-01'));
    for (const text of [
      '2030-02-30',
      '2030-13',
      '2030-01-00',
      '2030-01-01 24:01',
      '2030-01-01 12:60',
      '2030-01-01 12:00+24',
      '20300',
      '31.01.2030',
      '',
    ])
      assert.equal(instantOf(text), undefined, text);
  });

  it('are not compared with what is no time, even if that is computed', () => {
    for (const other of [
      "'now'",
      "'31/01/2030'",
      "'2030-31-01T00:00:00.000Z'",
      'unixepoch()',
      'created',
      '1896091200000',
      'name',
    ])
      assert.throws(() => t.find(`due > ${other}`), /cannot compare t.due, which holds dates, with/, other);
    for (const other of ["strftime('%s')", "'20' || name", "meta ->> lower('COUNT')"])
      assert.throws(() => t.find(`due > ${other}`), /cannot compare a column of dates with the text/, other);
    assert.deepEqual(t.ask("SELECT due FROM t UNION SELECT 'total' ORDER BY 1").values, [
      DUE.toISOString(),
      'total',
    ]);
  });

  it('are refused where SQLite would compare texts of different forms', () => {
    for (const sql of [
      "SELECT 1 FROM t GROUP BY name HAVING max(due) > datetime('now')",
      'SELECT (SELECT min(due) FROM t) < current_timestamp',
      "SELECT coalesce(due, '2000-01-01') > '2030-01-31 18:00' FROM t",
      "SELECT max(due) = '2030-01-31T12:00:00Z' FROM t",
      "SELECT max(due) <= '2030-01-31' FROM t",
      "SELECT sent > datetime('now') FROM t",
      "SELECT datetime(due) < '2030-01-31T11:00' FROM t",
      'SELECT noted = due FROM t',
      "SELECT meta ->> 'at' > datetime('now') FROM t",
    ])
      assert.throws(() => t.ask(sql), /different forms\. Put each side in datetime\(\)/, sql);
    for (const condition of [
      "(SELECT datetime(max(due)) FROM t) > datetime('2030-01-31T11:00Z')",
      "(SELECT max(due) FROM t) >= '2030-01-31' AND '2030-02' > (SELECT max(due) FROM t)",
      "sent = due AND sent > '2030-01-31' AND sent < '2030-01-31T13:00' AND datetime(noted) = datetime(due)",
      "datetime(due, 'subsec') = '2030-01-31 12:00:00.000'",
    ])
      assert.deepEqual(t.find(condition), [0], condition);
  });

  it('are not added or subtracted as texts', () => {
    for (const value of ['due - sent', 'due + 1', 'avg(due)'])
      assert.throws(() => t.ask(`SELECT ${value} FROM t`), /cannot calculate with t.due.*unixepoch/, value);
    assert.deepEqual(t.find('unixepoch(due) - unixepoch(sent) = 0'), [0]);
  });

  it('are not made from milliseconds or turned into years without a word', async () => {
    const { ask, find } = await tableOf([{ ms: 1_896_091_200_000, due: new Date('2030-01-31T12:00Z') }]);
    assert.throws(
      () => find("date(ms) = '2030-01-31'"),
      /days since antiquity.*date\(x \/ 1000, 'unixepoch'\)/,
    );
    assert.throws(() => ask('SELECT CAST(due AS timestamp) FROM t'), /into the number of the year/);
    assert.deepEqual(ask("SELECT date(ms / 1000, 'unixepoch') FROM t").values, ['2030-01-31']);
    assert.deepEqual(find("CAST(due AS TEXT) LIKE '2030%'"), [0]);
  });

  it('are treated with the same care if a function has cut them to a day or a month', async () => {
    const { find } = await tableOf([{ due: new Date('2030-01-31T12:00Z') }]);
    for (const condition of [
      "date(due) >= datetime('2030-01-31')",
      "strftime('%Y-%m', due) >= '2030-01-01'",
      "date(due) >= '2030-1-5'",
      'date(due) + 30 > 0',
    ])
      assert.throws(() => find(condition), /cannot (compare|calculate)/, condition);
    assert.deepEqual(find("date(due) >= '2030-01-31' AND strftime('%Y-%m', due) = '2030-01'"), [0]);
  });

  it('come before invalid dates, about which the command warns', async () => {
    const { ask, find } = await tableOf([
      { at: new Date(NaN), n: NaN },
      { at: new Date(8.64e15), n: 1 },
    ]);
    assert.deepEqual(ask('SELECT _key FROM t ORDER BY at').values, [1, 0]);
    assert.deepEqual(find("at != 'Invalid Date' AND n = 1"), [1]);
    for (const value of ["at > '2030-01-01'", 'max(at)', 'n > 5', 'sum(n)'])
      assert.match(ask(`SELECT ${value} FROM t`).warnings, /which holds NaN or invalid dates/, value);
  });
});

describe('A comparison of unlike types in SQL', () => {
  let t: Table;
  before(async () => (t = await tableOf([ORDER])));

  it("is refused with the column's type", () => {
    for (const [condition, message] of [
      ["created < '2020-01-01'", /t.created, which holds numbers, with the text '2020-01-01'.*milliseconds/],
      ["datetime('now') > created", /t.created, which holds numbers, with the result of datetime/],
      ["created > strftime('%Y-%m-%d')", /t.created, which holds numbers/],
      ["paid = 'true'", /t.paid, which holds booleans.*true or false without quotes/],
      ["paid IN ('true', 'yes', 'y')", /holds booleans/],
      ["paid IS NOT 'true'", /holds booleans/],
      ["price > '1,5'", /t.price, which holds numbers/],
      ["meta ->> 'count' = '3'", /t.meta ->> 'count', which holds numbers/],
      ["json_extract(meta, '$.at') > 5", /t.meta ->> '\$.at', which holds strings/],
      ['name = true', /t.name, which holds strings/],
      ['code > 9', /t.code, which holds strings/],
      ['zip = 01234', /t.zip, which holds strings/],
      ["hash = '01'", /t.hash, which holds bytes/],
      ['name IN (SELECT items FROM t)', /t.name, which holds strings, with t.items, which holds numbers/],
      ["strftime('%Y', due) = 2030", /strftime\(\), a text, with the number 2030/],
      ["strftime('%Y', due) IN (2030, 2031)", /strftime/],
      ["(SELECT sum(total) FROM t) > '5'", /sum\(\), a number, with the text '5'/],
      ["coalesce(created, 0) < '2020-01-01'", /t.created, which holds numbers/],
    ] as const)
      assert.throws(() => t.find(condition), message, condition);
    assert.throws(() => t.ask('SELECT 1 FROM t a JOIN t b ON a.name = b.items'), /cannot compare/);
  });

  it('is found wherever the statement has taken the column', () => {
    for (const sql of routesOf('created', "< '2020-01-01'"))
      assert.throws(() => t.ask(sql), /t.created, which holds numbers/, sql);
    for (const sql of routesOf('created', '> 0'))
      assert.deepEqual(t.ask(sql), { values: [1], warnings: '' }, sql);
  });

  it('is allowed if SQLite converts one side correctly', () => {
    for (const condition of [
      "total = '7' AND price < '10.0' AND items NOT IN ('1', '3', '4', NULL) IS NULL",
      "code = 17 AND code IN (16, 17, 18) AND code > items AND zip = '01234' AND CAST(zip AS INTEGER) > 9",
      "paid AND paid = true AND paid = 1 AND hash = x'01' AND substr(hash, 1) = x'01'",
      "created / 1e3 > 1 * strftime('%s', '2020-01-01') AND total < strftime('%s', '2020-01-01') AND created = unixepoch(due) * 1000",
      "meta -> 'count' ->> '$' = 3 AND meta ->> 0 IS NULL AND meta ->> 'it''s' IS NULL AND meta ->> 'at' > '2030-01-31'",
      "meta ->> 'count' = 3 AND indexed IS NULL AND coalesce(indexed, 'none') = 'none'",
    ])
      assert.deepEqual(t.find(condition), [0], condition);
  });

  it('is not seen in statements that have none', () => {
    for (const sql of [
      "SELECT name, 'order-' || items, CASE WHEN paid THEN 'yes' ELSE 0 END = 'yes', nullif(name, '') FROM t",
      "SELECT CASE name WHEN 'Ada' THEN items WHEN 'Bo' THEN 2 END > 1, iif(paid, name, 'x') < 'B' FROM t",
      "SELECT strftime('%Y-%m', due) AS month, count(*), max(due), min(name) FROM t GROUP BY 1 HAVING month >= '2030-01' AND count(*) > 0 ORDER BY 2",
      "SELECT name, total FROM t UNION SELECT 1, 'sum' EXCEPT SELECT due, paid FROM t ORDER BY 1",
      'SELECT * FROM (SELECT total AS v FROM t UNION ALL SELECT name FROM t LIMIT 9) WHERE v = 7',
      'SELECT DISTINCT name, due, total, count(DISTINCT code) FROM t',
      'SELECT sum(total) OVER (PARTITION BY name ORDER BY due ROWS 2 PRECEDING), lag(due, 1) OVER w, rank() OVER w, ntile(2) OVER w FROM t WINDOW w AS (ORDER BY name)',
      'SELECT avg(total) OVER (ORDER BY created RANGE BETWEEN 5 PRECEDING AND 5 FOLLOWING), first_value(name) OVER (ORDER BY due GROUPS 1 PRECEDING), max(name) OVER (ROWS 1 PRECEDING) FROM t',
      "SELECT * FROM (SELECT total, lag(total) OVER (ORDER BY due) AS before, lead(name) OVER (ORDER BY due) AS next FROM t) WHERE total > before OR next = 'Bo'",
      "WITH RECURSIVE d(day, n) AS (SELECT '2030-01-30', 1 UNION SELECT date(day, '+1 day'), n + 1 FROM d WHERE day < '2030-02-02') SELECT day, count(due) FROM d LEFT JOIN t ON date(due) = day GROUP BY day",
      "SELECT key FROM t, json_each(meta) WHERE value = 3 OR key = 'at'",
      "SELECT 1 FROM t a FULL JOIN t b ON (a.name, a.items) = (b.name, b.items) WHERE (a.name, a.due) IN (SELECT name, due FROM t) AND (a.items, a.name) > (1, 'A') LIMIT 1 OFFSET 1",
      "SELECT 1 FROM t WHERE name NOT IN (SELECT zip FROM t) AND length(name) > 2 AND upper(name) = 'ADA' COLLATE NOCASE AND max(items, 1) = 2 AND rowid = 1",
      "SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 1",
      'PRAGMA table_info(t)',
      "EXPLAIN SELECT 1 FROM t WHERE paid = 'true'",
    ])
      assert.equal(t.ask(sql).warnings, '', sql);
  });

  it('cannot order a column of several types, unless the statement selects one', async () => {
    const { find } = await tableOf([{ v: 1 }, { v: 9 }, { v: 'a' }]);
    assert.throws(() => find('v > 5'), /t.v, which holds strings, with the number 5.*typeof/);
    assert.deepEqual(
      [find("typeof(v) = 'integer' AND v > 5"), find('v = 9'), find("v = 'a'")],
      [[1], [1], [2]],
    );
  });

  it('seeks no value that a column of several types may hold in another spelling', async () => {
    const { find } = await tableOf([
      { zip: '17', at: DUE },
      { zip: '017', at: 'never' },
    ]);
    for (const condition of ['zip = 17', "at = '2030-01-31T12:00Z'"])
      assert.throws(() => find(condition), /cannot compare/);
    assert.deepEqual([find("zip = '17'"), find(`at = '${DUE.toISOString()}'`)], [[0], [0]]);
  });

  it('treats a nested value of several types in the same way', async () => {
    const { find } = await tableOf([{ m: { v: 9 } }, { m: { v: 'a' } }]);
    assert.throws(() => find("m ->> 'v' > 5"), /which holds strings/);
    assert.deepEqual(find("json_type(m, '$.v') = 'integer' AND m ->> 'v' > 5"), [0]);
  });

  it('is found after an empty statement', () => {
    assert.throws(() => t.ask("; SELECT 1 FROM t WHERE paid = 'true'"), /holds booleans/);
  });
});

describe('The items of json_each in SQL', () => {
  let t: Table;
  before(async () => {
    const lines = [{ price: 3, tags: ['a'] }, { price: 12 }];
    const row = { ids: [7, 8], codes: ['7'], days: [DUE], mixed: [9, 'a'], lines, byId: { 7: 1 } };
    t = await tableOf([{ ...row, code: '7', id: 7, meta: { ids: [7], name: 'x', count: 3 } }]);
  });
  const having = (json: string, test: string): unknown[] =>
    t.find(`EXISTS (SELECT 1 FROM json_each(${json}) WHERE ${test})`);

  it('are not compared with another type', () => {
    for (const [json, test] of [
      ['ids', "value = '7'"],
      ['ids', "atom IN ('7', '8', '9')"],
      ['ids', 'value = code'],
      ['codes', 'value > 5'],
      ['days', "value > '2030-01-31 18:00'"],
      ['mixed', 'value > 5'],
      ['byId', 'key = 7'],
      ['lines', "value ->> 'price' > '5'"],
      ["meta, '$.ids'", "value = '7'"],
      ["meta -> 'ids'", "value = '7'"],
      ["meta ->> 'ids'", "value = '7'"],
    ] as const)
      assert.throws(() => having(json, test), /cannot compare .*of json_each\(t\./, `${json} ${test}`);
    assert.throws(() => t.find("'7' IN (SELECT value FROM json_each(ids))"), /cannot compare/);
    assert.throws(
      () => t.ask("SELECT 1 FROM t, json_each(lines) a, json_each(a.value, '$.tags') b WHERE b.value = 1"),
      /cannot compare/,
    );
  });

  it('are compared if the types fit, or if the statement can select them', () => {
    for (const [json, test] of [
      ['ids', 'value = 7 AND value = t.id AND key = 0'],
      ['codes', "value = '7' AND value = t.id AND value = code"],
      ['days', "datetime(value) > '2030-01-31 11:00:00'"],
      ['mixed', 'value = 9'],
      ['mixed', "type = 'integer' AND value > 5"],
      ['mixed', "typeof(value) = 'integer' AND value > 5"],
      ['meta', "key = 'count' AND value > 2"],
      ['meta', "CASE WHEN type = 'array' THEN value ->> 0 END = 7"],
      ['byId', "key = '7' AND key = t.id"],
      ['lines', "value ->> 'price' > 5"],
      ["meta, '$.' || 'ids'", 'value = 7'],
      ["'[1]'", 'value = 1'],
    ] as const)
      assert.deepEqual(having(json, test), [0], `${json} ${test}`);
    assert.deepEqual(t.find('id IN (SELECT value FROM json_each(codes))'), [0]);
    assert.deepEqual(t.find("json_extract(meta, '$.count', '$.name') = '[3,\"x\"]'"), [0]);
  });
});

describe('The date functions of SQL', () => {
  let t: Table;
  before(async () => {
    const times = { seconds: DUE.getTime() / 1000, born: new Date('1980-01-01'), ttl: 30 * 86_400_000 };
    t = await tableOf([{ ...ORDER, ...times, log: { at: DUE.getTime() } }]);
  });

  it('do not mix seconds with milliseconds', () => {
    for (const condition of [
      "created > unixepoch('now', '-1 day')",
      "strftime('%s', 'now') < created",
      "coalesce(created, 0) > CAST(strftime('%s') AS INTEGER) - 7 * 86400",
      "log ->> 'at' BETWEEN unixepoch('2030-01-01') AND unixepoch('2031-01-01')",
      '(SELECT max(created) FROM t) > unixepoch()',
      'unixepoch() - created > 60',
      'seconds > 1000 * (unixepoch() - 60)',
      'unixepoch(due) * 1000 > unixepoch()',
    ])
      assert.throws(() => t.find(condition), /cannot mix .* since 1970/, condition);
    for (const value of ["date(created, 'unixepoch')", "date(seconds, 'unixepoch'), date(seconds)"])
      assert.throws(() => t.ask(`SELECT ${value} FROM t`), /returns NULL for .* since 1970/, value);
    for (const condition of [
      "created = unixepoch(due) * 1000 AND seconds = unixepoch(due) AND seconds = strftime('%s', due)",
      'created / 1000.0 = unixepoch(due) AND created > seconds AND total < unixepoch()',
      'unixepoch(due) * 1000 - ttl < created AND (unixepoch(due) - seconds) * 1000 < ttl',
      'iif(created > 1e11, created / 1e3, created) = unixepoch(due)',
      "date(seconds, 'unixepoch') = date(due) AND strftime('%Y', seconds, 'auto') = '2030'",
    ])
      assert.deepEqual(t.find(condition), [0], condition);
  });

  it('order the texts of seconds only if these have one length', () => {
    for (const sql of [
      "SELECT strftime('%s', born) < strftime('%s', due) FROM t",
      "SELECT strftime('%s', due) > strftime('%s', '1999-01-01') FROM t",
      "SELECT strftime('%s', due) > strftime('%s', due, '-40 years') FROM t",
      "SELECT max(strftime('%s', born)) FROM t",
      "SELECT 1 FROM t ORDER BY strftime('%s', born)",
    ])
      assert.throws(() => t.ask(sql), /wrong order.*unixepoch/, sql);
    for (const condition of [
      "strftime('%s', due) > strftime('%s', '2020-01-01', '-1 day')",
      "strftime('%s', born) = strftime('%s', '1980-01-01') AND strftime('%s', born) < seconds",
      "strftime('%s', due) - strftime('%s', born) > 0",
    ])
      assert.deepEqual(t.find(condition), [0], condition);
  });

  it('refuse a literal for which they return NULL', () => {
    for (const value of [
      "due > datetime('now', '-1 week')",
      "date(due, name, 'start of week')",
      "strftime('%Y', due, '1day')",
      "datetime(seconds, 'localtime', 'unixepoch')",
      'date(due, 7)',
      "strftime('%b', due)",
      "date('yesterday')",
      "unixepoch( '31/01/2030')",
      'date(1896091200)',
      "timediff(due, 'today')",
    ])
      assert.throws(() => t.ask(`SELECT ${value} FROM t`), /returns NULL because of/, value);
    for (const value of [
      "datetime(due, '-7 days', 'start of month', 'weekday 1', '+01:30', 'localtime', 'utc', 'subsec')",
      "date(due, '+1 month', 'floor', '+' || items || ' days', '+0001-02-03')",
      "date(1896091200, 'unixepoch', '+1 day')",
      'date(2462533.5)',
      "time('12:00')",
      "strftime('%G-%V %%', 'NOW')",
      "timediff(due, '2030-01-01')",
      "(SELECT count(date(d)) FROM (SELECT due AS d FROM t UNION ALL SELECT 'total' FROM t) WHERE date(d) NOTNULL)",
    ])
      assert.notEqual(t.ask(`SELECT ${value} FROM t`).values[0], null, value);
  });

  it('are needed to calculate with a nested date, or with the text of a time', () => {
    for (const value of ["(meta ->> 'at') - 1", 'sent - noted', "unixepoch() - '2030-01-01'"])
      assert.throws(() => t.ask(`SELECT ${value} FROM t`), /cannot calculate/, value);
  });
});

describe('Bigints beyond 64 bits in SQL', () => {
  let t: Table;
  before(
    async () =>
      (t = await tableOf([5n, 9n * 10n ** 19n, 10n ** 20n + 1n].map((n) => ({ n, small: 2n ** 62n })))),
  );

  it('are neither ordered as texts nor rounded without a word', () => {
    for (const sql of [
      ...[
        'max(n)',
        'min(n)',
        'max(1, n)',
        'sum(n)',
        'avg(n)',
        'total(n)',
        'n + 1',
        'n > 5',
        'n = 100000000000000000001',
        'sum(n) OVER ()',
      ].map((value) => `SELECT ${value} FROM t`),
      'SELECT max(n) FROM t GROUP BY small',
      'SELECT n FROM t ORDER BY n',
      'SELECT _key FROM t ORDER BY n DESC LIMIT 1',
    ])
      assert.throws(() => t.ask(sql), /t.n, which holds bigints beyond 64 bits.*CAST/, sql);
    assert.throws(() => t.ask('SELECT sum(small) FROM t'), /integer overflow/);
  });

  it('can be listed, found, grouped, and rounded on request', () => {
    assert.deepEqual([t.find("n = '100000000000000000001'"), t.find('n = 5')], [[2], [0]]);
    assert.deepEqual(t.ask('SELECT n FROM t ORDER BY _key DESC LIMIT 1').values, ['100000000000000000001']);
    assert.deepEqual(t.ask('SELECT count(*) FROM t a JOIN t b USING (n) GROUP BY n').values, [1, 1, 1]);
    assert.deepEqual(t.ask('SELECT max(CAST(n AS REAL)) FROM t').values, [1e20]);
    assert.deepEqual(t.ask('SELECT max(small) FROM t').values, [2n ** 62n]);
  });
});

describe('A division in SQL', () => {
  it('has a warning with the remedy if it drops the fraction', async () => {
    const { ask } = await tableOf([ORDER]);
    for (const value of [
      'total / items',
      'sum(total) / (1 + count(*))',
      '(total + 0) / 2 * 1.0',
      'sum(paid) * 7 / 2',
      "(meta ->> 'count') / 1",
    ]) {
      const { values, warnings } = ask(`SELECT ${value} FROM t`);
      assert.deepEqual(values, [3], value);
      assert.match(warnings, /^The statement divides whole numbers.*1\.0 \* a \/ b\.$/, value);
    }
    assert.match(ask("SELECT (meta ->> lower('COUNT')) / 2 FROM t").warnings, /may divide whole numbers/);
    for (const value of [
      '1.0 * total / items',
      'total / 2.0',
      'CAST(total AS REAL) / items',
      'avg(total) / 2',
      '(price + 5.5) / 2',
    ])
      assert.deepEqual(ask(`SELECT ${value} FROM t`), { values: [3.5], warnings: '' }, value);
  });

  it('has none if another row makes the column real', async () => {
    const { ask } = await tableOf([ORDER, { total: 0.5 }]);
    assert.deepEqual(ask('SELECT total / items FROM t'), { values: [3.5, null], warnings: '' });
  });
});

describe('A field that the schema does not have', () => {
  const rows = [{ now: 1, old: 1, indexed: 1 }];
  const fields = new Map([['now', {}]]);

  it('has a warning only if the statement uses it', async () => {
    const { ask } = await tableOf(rows, { fields });
    for (const sql of ['SELECT sum(old) FROM t', 'SELECT 1 FROM t WHERE OLD', 'SELECT * FROM t'])
      assert.match(ask(sql).warnings, /^The schema of t has no field "old"\.[^\n]*$/, sql);
    assert.equal(ask("SELECT _key, now AS old, indexed, 'old' FROM t").warnings, '');
  });

  it('has none if the table takes any field', async () => {
    for (const rowType of [undefined, {}, { fields: new Map() }, { fields, items: {} }])
      assert.equal((await tableOf(rows, rowType)).ask('SELECT old FROM t').warnings, '');
  });
});
