import assert from 'node:assert/strict';
import { gzipSync } from 'node:zlib';
import { LineError } from '../dist/data/json-values.js';
import { rowBatches, type NumberedRow, type RowOptions } from '../dist/data/row-batches.js';
import { SeenValues } from '../dist/data/seen-values.js';
import { toRowJson } from '../dist/data/row-json.js';

async function read(
  file: string | Buffer,
  chunkBytes = 65_536,
  options: RowOptions = {},
): Promise<NumberedRow[]> {
  const bytes = Buffer.from(file);
  async function* chunks(): AsyncGenerator<Buffer, void> {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  const rows: NumberedRow[] = [];
  for await (const batch of rowBatches(chunks(), options)) rows.push(...batch);
  return rows;
}

const ROWS = [
  { key: 'é😀', row: { text: 'a "quote", a } and a \\', list: [{}, { a: [] }] } },
  { key: [2, true], row: null },
];
const [ONE, TWO] = ROWS.map((row) => JSON.stringify(row)) as [string, string];

describe('a file of rows', () => {
  it('keeps all types', async () => {
    const row = {
      numbers: [NaN, -Infinity, -0, 2 ** 53 + 2, 1e300, 0.1, -(2n ** 70n)],
      others: [
        undefined,
        new Date(5),
        new Date(8.64e15),
        Uint8Array.of(1),
        Buffer.from('b'),
        '\ud800\x9b\u202e',
      ],
      collections: [new Map([[new Date(1), new Set([{ $: 'Date', v: undefined }])]])],
    };
    const line = toRowJson({ key: [new Date(0), Infinity], row, shape: 2 });
    assert.match(line, /^[ -~]+$/);
    assert.deepEqual(await read(line), [{ line: 1, key: [new Date(0), Infinity], row, shape: 2 }]);
  });

  const utf16 = Buffer.from(`\ufeff${ONE}\r\n${TWO}\r\n`, 'utf16le');
  for (const [form, file] of Object.entries({
    'a byte order mark, CRLF and empty lines': `\ufeff\r\n${ONE}\r\n \t\r\n${TWO}`,
    'carriage returns': `${ONE}\r${TWO}\r`,
    'one array': JSON.stringify(ROWS),
    'an indented array': JSON.stringify(ROWS, undefined, 2),
    'indented objects': ROWS.map((row) => JSON.stringify(row, undefined, '\t')).join('\n'),
    'UTF-16': utf16,
    'big-endian UTF-16': Buffer.from(utf16).swap16(),
  }))
    it(`may have ${form}`, async () => {
      for (const chunkBytes of [1, 7, 65_536])
        assert.deepEqual(
          (await read(file, chunkBytes)).map(({ key, row }) => ({ key, row })),
          ROWS,
        );
    });

  it('may have times as other programs write them', async () => {
    for (const v of [
      '2030-01-31T12:00Z',
      '2030-01-31 13:00:00.000+0100',
      '2030-01-31T11:00-01:00',
      '1896091200000',
    ])
      assert.deepEqual(
        (await read(JSON.stringify({ key: 1, row: { $: 'Date', v } })))[0]!.row,
        new Date(Date.UTC(2030, 0, 31, 12)),
        v,
      );
  });

  it('may have any number that a double keeps', async () => {
    for (const number of [
      '0.10000000000000001',
      '19.990000000000000000',
      '1e300',
      '5e-324',
      '9007199254740991.00',
      '-0.0',
    ])
      assert.equal((await read(`{"key":1,"row":${number}}`))[0]!.row, Number(number));
  });

  it('may have flat documents, with their key in one field or in several', async () => {
    const flat = (keyFields: string[]) =>
      read('{"_id":"a1","n":1}\n{"_id":"b2","n":null}', 99, { keyFields });
    assert.deepEqual(
      (await flat(['_id'])).map(({ key, row }) => [key, row]),
      [
        ['a1', { _id: 'a1', n: 1 }],
        ['b2', { _id: 'b2', n: null }],
      ],
    );
    await assert.rejects(flat(['_id', 'n']), { line: 2, message: /no key in the field "n"/ });
    await assert.rejects(flat(['id']), { line: 1, message: /Its fields: _id, n/ });
    assert.deepEqual((await read('{"a":1,"b":"x"}', 99, { keyFields: ['b', 'a'] }))[0]!.key, ['x', 1]);
  });

  it('may have Extended JSON, unless a value would change', async () => {
    const valueOf = async (json: string): Promise<unknown> => {
      const [{ key, row }] = (await read(`{"_id":{"$oid":"64b7"},"v":[${json}]}`, 99, {
        keyFields: ['_id'],
      })) as [NumberedRow];
      assert.equal(key, '64b7');
      return (row as { v: unknown[] }).v[0];
    };
    for (const [json, value] of Object.entries({
      '{"$date":"2026-03-01T08:00:00Z"}': new Date('2026-03-01T08:00Z'),
      '{"$date":{"$numberLong":"-5"}}': new Date(-5),
      '{"$numberLong":"42"}': 42,
      '{"$numberDouble":"-Infinity"}': -Infinity,
      '{"$numberDecimal":"19.90"}': 19.9,
      '{"$binary":{"base64":"YQ==","subType":"00"}}': Buffer.from('a'),
      '{"$binary":{"base64":"PyuMHnpETQucVQ5vGis8TQ==","subType":"04"}}':
        '3f2b8c1e-7a44-4d0b-9c55-0e6f1a2b3c4d',
      '{"$binary":{"base64":"PyuMHnpETQucVQ5vGis8TQ==","subType":"03"}}': Buffer.from(
        '3f2b8c1e7a444d0b9c550e6f1a2b3c4d',
        'hex',
      ),
      '{"$ref":"users"}': { $ref: 'users' },
    }))
      assert.deepEqual(await valueOf(json), value);
    await assert.rejects(valueOf('{"$numberLong":"9007199254740993"}'), /would be rounded/);
    await assert.rejects(valueOf('{"$binary":{"base64":"YQ==","subType":"04"}}'), /UUID .* 16 bytes/);
    await assert.rejects(valueOf('{"$timestamp":{"t":1,"i":1}}'), /\$timestamp in Extended JSON/);
  });

  it('gets a warning if all its escapes are doubled', async () => {
    const warned = async (...notes: string[]): Promise<number[]> => {
      const lines: number[] = [];
      const file = notes.map((note, key) => `{"key":${key},"row":"${note}"}`).join('\n');
      await read(file, 99, { warn: (line) => lines.push(line) });
      return lines;
    };
    assert.deepEqual(await warned('plain', 'two\\\\nlines'), [2]);
    assert.deepEqual(await warned('C:\\\\new', 'C:\\\\Users'), []);
    assert.deepEqual(await warned('C:\\\\new', 'two\\nlines'), []);
  });

  it('may contain a replacement character that was saved as such', async () =>
    assert.equal((await read('{"key":1,"row":"\ufffd"}'))[0]!.row, '\ufffd'));

  it('may be empty', async () => {
    for (const file of ['', '\ufeff\n', '[]']) assert.deepEqual(await read(file), []);
  });

  it('has its faults named with their lines', async () => {
    const third = (text: string): string => `${ONE}\r\n\r\n${text}\r\n${TWO}`;
    const faults: readonly (readonly [string | Buffer, number, RegExp])[] = [
      [third('{"key":1,"row":{}'), 3, /a brace or a comma is missing/],
      [third('{"key":"1,"row":1}'), 3, /closing quote/],
      [third('{key:1}'), 3, /no JSON/],
      [third('{"id":1,"name":"Ada"}'), 3, /has the field "id".*--key FIELD/],
      [third('{"key":1}'), 3, /lacks a field/],
      [third('{"key":1,"row":1,"shape":"1"}'), 3, /"shape"/],
      [third('{"key":12345678901234567890,"row":1}'), 3, /would be rounded/],
      [third('{"key":1,"row":{"__proto__":{}}}'), 3, /__proto__/],
      [third(`{"key":1,"row":${'['.repeat(5000)}${']'.repeat(5000)}}`), 3, /levels deep/],
      ...['2030-02-30', '2030-01-01T10:00', 'today'].map(
        (v) => [third(`{"key":1,"row":{"$":"Date","v":"${v}"}}`), 3, /no typed value/] as const,
      ),
      [third(ONE), 3, /is also on line 1/],
      ['key,row\n1,2', 1, /it is CSV.*--key/],
      ['\ufeff"key";"row"\r\n1;2', 1, /it is CSV/],
      [' row_to_json \n-------------\n {"a":1}', 1, /psql -At/],
      [`${ONE}\nrows`, 2, /"r" in place of an object/],
      [Buffer.from('PK\x03\x04\x14\0\0\0', 'latin1'), 1, /zip archive/],
      ...[
        '9007199254740993.00',
        '9.007199254740993e15',
        '0.1234567890123456789',
        '123456789012.123456789',
        '1e-400',
      ].map((number) => [third(`{"key":1,"row":${number}}`), 3, /would be rounded/] as const),
      [third('{"key":1,"row":{"a":1,"b":":","a":2}}'), 3, /two fields of one name/],
      ...['a \\\\"word\\\\"', '5\\\\" long', 'a \\\\"{\\\\"'].map(
        (note) => [third(`{"key":1,"row":"${note}"}`).replaceAll('\r', ''), 3, /\\copy.*psql -At/] as const,
      ),
      [`[\n${ONE},\n${TWO}`, 3, /before its array does/],
      [`${ONE}\n${TWO.slice(0, -1)}`, 2, /before this object does/],
      [Buffer.from(`${TWO}\n{"key":"é","row":1}`, 'latin1'), 2, /not text in UTF-8/],
      [Buffer.from(ONE, 'utf16le'), 1, /not text in UTF-8/],
      [Buffer.concat([utf16, Buffer.of(0x7b)]), 3, /not text in UTF-8/],
      [Buffer.concat([Buffer.from(`${TWO}\n`), utf16]), 2, /not text in UTF-8/],
      [third('{"key":1,"row":hunter2}'), 3, /^it is no JSON: Unexpected text outside double quotes$/],
      [gzipSync(ONE), 1, /compressed file/],
    ];
    for (const [file, line, message] of faults)
      await assert.rejects(read(file), (error: LineError) => {
        assert.ok(error instanceof LineError && error.line === line, `${error.line}: ${String(error)}`);
        assert.match(error.message, message);
        return true;
      });
  });

  it('has its keys remembered, however many they are', () => {
    const seen = new SeenValues();
    for (let line = 1; line <= 50_000; line++) assert.equal(seen.add(`${line}`, line), undefined);
    for (const line of [1, 777, 50_000]) assert.equal(seen.add(`${line}`, 0), line);
  });
});
