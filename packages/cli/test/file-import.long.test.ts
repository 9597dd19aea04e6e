import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { SimulatedTables, type ImportFlags } from './simulated-tables.js';

const TABLES = {
  plain: table(),
  parts: table(z.object({ id: z.number(), name: z.string(), note: z.string().nullable() })).key('id'),
  typed: table(
    z.object({
      id: z.string(),
      amount: z.string().optional(),
      serial: z.bigint().optional(),
      email: z.string().optional(),
      expires: z.date().optional(),
      made: z.date().optional(),
      doc: z.object({ price: z.string().optional(), serial: z.bigint().optional() }).optional(),
    }),
  ).key('id'),
  prices: table({ type: 'object', properties: { price: { type: 'number', multipleOf: 0.01 } } }),
  profiles: table(z.object({ name: z.string(), links: z.array(z.object({ url: z.string() })).optional() }), {
    storedAs: 'cards',
  }).unique('name'),
  devices: table(
    z.object({
      host: z.string().min(2),
      isValid: z.boolean(),
      lastSeen: z.date().optional(),
      place: z.object({ room: z.string().optional(), rack: z.number().optional() }).optional(),
    }),
  ).unique('host'),
  zod: table(
    z.object({ a: z.string().min(2), b: z.number().max(5), c: z.date(), d: z.string().min(2).nullable() }),
  ),
  strict: table(
    z.strictObject({
      a: z.string().min(2),
      b: z.number().max(5),
      c: z.date(),
      d: z.string().min(2).nullable(),
    }),
  ),
  valibot: table(
    v.object({
      a: v.pipe(v.string(), v.minLength(2)),
      b: v.pipe(v.number(), v.maxValue(5)),
      c: v.date(),
      d: v.nullable(v.pipe(v.string(), v.minLength(2))),
    }),
  ),
  arktype: table(
    type({ a: 'string >= 2', b: 'number <= 5', c: 'Date', d: 'string >= 2 | null', '+': 'reject' }),
  ),
  json: table({
    type: 'object',
    properties: {
      a: { type: 'string', minLength: 2 },
      b: { type: 'number', maximum: 5 },
      c: { type: 'boolean' },
      d: { anyOf: [{ type: 'string', minLength: 2 }, { type: 'null' }] },
    },
  }),
};
type Table = keyof typeof TABLES;

const lines = (...each: string[]): string => `${each.join('\n')}\n`;
const jsonLines = (...each: object[]): string => lines(...each.map((one) => JSON.stringify(one)));

describe('An import', () => {
  const BY_ID = { key: ['id'] };
  let tables: SimulatedTables;

  before(async () => {
    tables = await SimulatedTables.start(defineEngine({ name: 'shop', tables: TABLES, commands: {} }));
  });
  after(() => tables.stop());

  /** Returns the rows that the file gives in an empty table. */
  async function imported(name: Table, file: string, flags?: ImportFlags): Promise<unknown[]> {
    await tables.clear(name);
    await tables.import(name, file, flags);
    return tables.rows(name);
  }

  /** Asserts that the import fails, and leaves the table as it is. */
  async function refused(name: Table, file: string, message: RegExp, flags?: ImportFlags): Promise<void> {
    const before = await tables.rows(name);
    await assert.rejects(tables.import(name, file, flags), { code: 'COTERIE_E_IMPORT', message }, file);
    assert.deepEqual(await tables.rows(name), before);
  }

  describe('of the files of other tools', () => {
    beforeEach(() => tables.clear('plain'));

    it('needs the name of the key', async () => {
      const flat = lines('{"_id":"a1","name":"Ann"}', '{"_id":"b2","name":"Bo"}');
      await refused('plain', flat, /--key FIELD/);
      assert.equal((await imported('plain', flat, { key: ['_id'] })).length, 2);
      assert.deepEqual(await imported('plain', 'key,name\r\nb2,Bo\r\n', { key: ['key'] }), [
        { key: 'b2', name: 'Bo' },
      ]);
    });

    it("converts the ids and dates of mongoexport, and PostgreSQL's times", async () => {
      const uuid = '{"$binary":{"base64":"PyuMHnpETQucVQ5vGis8TQ==","subType":"04"}}';
      const file = lines(
        `{"_id":${uuid},"invitedBy":${uuid}}`,
        '{"_id":{"$oid":"64b7f0c2a1d3e4f5a6b7c8d9"},"joined":{"$date":"2026-03-01T08:00:00Z"}}',
      );
      const id = '3f2b8c1e-7a44-4d0b-9c55-0e6f1a2b3c4d';
      assert.deepEqual(await imported('plain', file, { key: ['_id'] }), [
        { _id: id, invitedBy: id },
        { _id: '64b7f0c2a1d3e4f5a6b7c8d9', joined: new Date('2026-03-01T08:00Z') },
      ]);
      assert.deepEqual(await imported('typed', '{"id":"a","expires":"2020-03-04T08:07:00+00:00"}'), [
        { id: 'a', expires: new Date('2020-03-04T08:07Z') },
      ]);
    });

    it('keeps codes that look like numbers, and accepts prices in cents', async () => {
      assert.deepEqual(
        await imported('plain', lines('sku,version,batch', 'A1,1.10,12E3'), { key: ['sku'] }),
        [{ sku: 'A1', version: '1.10', batch: '12E3' }],
      );
      const prices = lines('{"key":"tea","row":{"price":19.99}}', '{"key":"mint","row":{"price":0.07}}');
      assert.deepEqual(await imported('prices', prices), [{ price: 0.07 }, { price: 19.99 }]);
    });

    it("refuses JSON that has passed through psql's \\copy, and a title above the header", async () => {
      const copied = String.raw`{"key":"a","row":{"note":"two\\nlines"}}
{"key":"b","row":{"note":"a \\"word\\""}}
`;
      await refused('plain', copied, /line 2: .*\\copy.*psql -At/);
      for (const title of ['Stock report', 'Stock report, March', 'Stock;;', 'Stock; March, 2026'])
        await refused(
          'parts',
          `${title}\r\n\r\nid;name;note\r\n1;Hinge;brass\r\n`,
          /line 1: .*must be the header/,
        );
    });

    it('cuts the microseconds of all fields with one flag', async () => {
      const file = lines('id,expires,made', 'a,2026-03-04 08:07:00.123456+00,2026-03-04 08:07:00.000999+00');
      await refused('typed', file, /"expires".*--cut-times/);
      assert.deepEqual(await imported('typed', file, { 'cut-times': true }), [
        { id: 'a', expires: new Date('2026-03-04T08:07:00.123Z'), made: new Date('2026-03-04T08:07Z') },
      ]);
      assert.equal(tables.warnings.length, 2);
    });
  });

  describe('of CSV with texts that have two meanings', () => {
    const notes = async (file: string, ...treat: string[]): Promise<unknown[]> =>
      (await imported('parts', file, { treat })).map((row) => (row as { note: unknown }).note);
    beforeEach(() => tables.clear('parts'));

    it('refuses a word for null, and its whole batch, until the flag says what it means', async () => {
      for (const word of ['NULL', 'null', '\\N']) {
        const file = lines('id,name,note', '1,Bolt,zinc', `2,Hinge,${word}`, `3,Shelf,"${word}"`, '4,Pin,');
        await tables.clear('parts');
        await refused('parts', file, /line 3: the field "note".*--treat '?\\?N(ULL|ull)?=null/i);
        assert.deepEqual(await notes(file, `${word}=null`), ['zinc', null, word, '']);
        assert.deepEqual(await notes(file, `${word}=text`), ['zinc', word, word, null]);
      }
      await refused('parts', lines('id,name,note', '9,a,NULL  '), /--treat NULL=null/, {
        treat: ['\\N=null'],
      });
    });

    it('has the same doubt about an optional field, and about a table without a schema', async () => {
      await refused('typed', lines('id,expires', 'a,NULL'), /--treat NULL=null/);
      await tables.clear('plain');
      await refused('plain', lines('id,note', 'a,NULL'), /--treat NULL=null/, BY_ID);
      const flags = { ...BY_ID, treat: ['NULL=null'] };
      assert.deepEqual(await imported('plain', lines('id,note', 'a,NULL'), flags), [{ id: 'a', note: null }]);
      assert.deepEqual(await imported('typed', lines('id,expires,doc.price', 'a,NULL,NULL'), flags), [
        { id: 'a' },
      ]);
    });

    it('takes NULL for text in a required string, but never turns a declared null into one', async () => {
      const file = lines('id,name,note', '1,NULL,Null');
      await refused('parts', file, /"name" is null, and the schema requires/, { treat: ['NULL=null'] });
      await refused('parts', lines('id,name,note', '1,\\N,a'), /"name".*is null in the text formats/);
      assert.deepEqual(await imported('parts', file), [{ id: 1, name: 'NULL', note: 'Null' }]);
    });

    it("refuses the escapes of PostgreSQL's and MySQL's text formats, and names a command that writes CSV", async () => {
      const file = lines('id\tname\tnote', '1\tHinge\\nbrass\t\\N', '2\tC:\\\\parts\tspare');
      for (const treat of [[], ['\\N=null']])
        await refused('parts', file, /line 2: .*looks escaped.*COPY .* CSV HEADER.*backslashes=text/, {
          treat,
        });
      await refused('parts', file, /'\\N', which is null.*COPY .* CSV HEADER/, {
        treat: ['backslashes=text'],
      });
      await refused('parts', lines('id\tname\tnote', '1\ta\ttwo\\', 'lines'), /line 2: .*looks escaped/);
      await refused('parts', lines('id,name,note', '1,C:\\\\parts,\\N'), /looks escaped/, {
        treat: ['\\N=null'],
      });
    });

    it('keeps backslashes that are declared as text, that are no escapes, or that are in a file with commas', async () => {
      assert.deepEqual(await notes(lines('id\tname\tnote', '1\ta\tC:\\new'), 'backslashes=text'), [
        'C:\\new',
      ]);
      assert.deepEqual(await notes(lines('id\tname\tnote', '1\ta\tC:\\Users\\tom')), ['C:\\Users\\tom']);
      assert.deepEqual(await notes(lines('id,name,note', '1,a,C:\\new')), ['C:\\new']);
    });

    it('refuses quotes that would join rows in a file with tabs, and no other quotes', async () => {
      const header = 'id\tname\tnote';
      const ditto = lines(
        header,
        '1\tBolt\tzinc',
        '2\tNut\t"',
        '3\tWasher\tbrass',
        '4\tPin\t"',
        '5\tClip\tsteel',
      );
      await refused('parts', ditto, /line 3: a quote joins this line.*--treat quotes=text/);
      await refused('parts', lines(header, '1\t5" disk\ta'), /wrong place.*--treat quotes=text/);
      assert.deepEqual(await notes(ditto, 'quotes=text'), ['zinc', '"', 'brass', '"', 'steel']);
      assert.deepEqual(await notes(lines(header, '1\ta\t"b\nc"', '2\ta\t"b\tc"')), ['b\nc', 'b\tc']);
      assert.deepEqual(await notes(lines('id,name,note', '1,a,"b\tc\nd"')), ['b\tc\nd']);
    });

    it('refuses a flag that is malformed or contradicts itself', async () => {
      for (const treat of [['NULL'], ['N=null'], ['quotes=null'], ['NULL=null', 'NULL=text']])
        await assert.rejects(tables.import('parts', '', { treat }), { code: 'COTERIE_E_USAGE' });
    });
  });

  describe('of JSON numbers', () => {
    it('keeps all their digits as a string', async () => {
      const amounts = [
        '19.90',
        '100.00',
        '0.00000050',
        '0.1234567890123456789',
        '9007199254740993',
        '1E+3',
        '7',
      ];
      const flags = { type: ['amount=string'] };
      for (const form of ['{"id":"ID","amount":N}', '{"id":"ID","amount":{"$numberDecimal":"N"}}']) {
        const file = lines(...amounts.map((text, at) => form.replace('ID', `${at}`).replace('N', text)));
        const expected = amounts.map((amount, at) => ({ id: `${at}`, amount }));
        assert.deepEqual(await imported('typed', file, flags), expected);
      }
      await refused('typed', '{"id":"z","amount":19.90}', /wants a string.*--type amount=string/);
      assert.deepEqual(await imported('typed', '{"key":"a","row":{"id":"a","amount":1.50}}', flags), [
        { id: 'a', amount: '1.50' },
      ]);
    });

    it('leaves the other numbers of such a row as numbers', async () => {
      const file = '{"key":1.0,"row":{"a":1.50,"b":[2.50],"c":{"$":"Set","v":[3.0]},"d":"4.0"}}';
      assert.deepEqual(await imported('plain', file, { type: ['a=string'] }), [
        { a: '1.50', b: [2.5], c: new Set([3]), d: '4.0' },
      ]);
      assert.notEqual(await tables.drive(() => tables.admin.get('plain', 1)), undefined);
    });

    it('keeps all digits of a bigint, also in JSON inside a cell', async () => {
      const serial = 9007199254740993n;
      assert.deepEqual(await imported('typed', `{"id":"a","serial":{"$numberLong":"${serial}"}}`), [
        { id: 'a', serial },
      ]);
      const file = lines('id,doc', `a,"{""price"":19.90,""serial"":${serial}}"`);
      assert.deepEqual(await imported('typed', file, { type: ['doc.price=string'] }), [
        { id: 'a', doc: { price: '19.90', serial } },
      ]);
      await refused('typed', '{"id":"b","serial":1.2345678901234567168e19}', /not a whole number/);
    });

    it('refuses one that would be rounded, wherever it is', async () => {
      await tables.clear('plain');
      for (const row of [
        '{"amount":9007199254740993.00}',
        '{"$":"Map","v":[[1,9007199254740993]]}',
        '1e-400',
      ])
        for (const shape of ['', ',"shape":0'])
          await refused('plain', `{"key":"a","row":${row}${shape}}`, /line 1: .*would be rounded/);
      await refused('plain', '{"id":1,"n":{"$numberLong":"9007199254740993"}}', /--type n=bigint/, BY_ID);
      for (const cell of ['9007199254740993', '[0.1234567890123456789]'])
        await refused('plain', lines('id,n', `a,${cell}`), /would be rounded/, {
          ...BY_ID,
          type: ['n=json'],
        });
    });
  });

  describe('into a table without a schema', () => {
    const account = { id: 'a', credit: 100, blocked: true, tags: ['x'], owner: { age: 7 } };
    beforeEach(() => imported('plain', jsonLines(account), BY_ID));

    it('refuses a field of another type than in the stored rows, and names the flag that converts it', async () => {
      const file = lines('id,credit,blocked,tags,other', 'b,100,false,"[""1"",""y""]",5');
      await refused(
        'plain',
        file,
        /"credit" is a string, and in the table's rows a number.*credit=number/,
        BY_ID,
      );
      const flags = { ...BY_ID, 'dry-run': true };
      await refused('plain', file, /credit=number[^]*blocked=boolean[^]*tags=json[^]*In all, 1 row/, flags);
      await tables.import('plain', file, {
        ...BY_ID,
        type: ['credit=number', 'blocked=boolean', 'tags=json'],
      });
      const [, added] = await tables.rows('plain');
      assert.deepEqual(added, { id: 'b', credit: 100, blocked: false, tags: ['1', 'y'], other: '5' });
    });

    it('also compares JSON, nested fields and the fields of a merge', async () => {
      await refused('plain', '{"id":"b","blocked":0}', /blocked=boolean/, BY_ID);
      await refused('plain', '{"key":"b","row":{"owner":{"age":"7"}}}', /owner\.age=number/);
      await refused('plain', '{"id":"b","tags":[true]}', /Correct it/, { ...BY_ID, type: ['tags=string'] });
      await refused('plain', lines('id,credit', 'a,5'), /credit=number/, { ...BY_ID, merge: true });
    });

    it('accepts null, a type that the user names or that some row has, and the rows of an export', async () => {
      const exported = { key: 'e', row: { blocked: 'no' }, shape: 0, table: 'shop.plain' };
      assert.equal((await tables.import('plain', jsonLines(exported))).added, 1);
      assert.equal(
        (await tables.import('plain', '{"id":"n","credit":null,"blocked":"yes"}', BY_ID)).added,
        1,
      );
      const flags = { ...BY_ID, type: ['credit=string'] };
      assert.equal((await tables.import('plain', lines('id,credit', 's,none'), flags)).added, 1);
    });

    it('finds the type of a field that only later rows have', async () => {
      const rows = Array.from({ length: 30 }, (_, at) => ({
        id: `k${at + 10}`,
        ...(at === 29 && { vip: true }),
      }));
      await tables.import('plain', jsonLines(...rows), BY_ID);
      await refused('plain', lines('id,vip', 'z,false'), /vip=boolean/, BY_ID);
    });
  });

  describe('of an export with fields that the schema does not know', () => {
    const ADA = { name: 'Ada' };
    const BOB = { name: 'Bob', hash: 'secret' };
    const exported = (from: string | undefined, ...rows: object[]): string =>
      jsonLines(
        ...rows.map((row) => ({ key: Reflect.get(row, 'name') as unknown, row, shape: 0, table: from })),
      );
    beforeEach(() => tables.clear('profiles'));

    it('keeps them in the table that it came from, and lists them', async () => {
      const { unknownFields } = await tables.import('profiles', exported('shop.cards', ADA, BOB));
      assert.deepEqual([await tables.rows('profiles'), unknownFields], [[ADA, BOB], ['/hash']]);
    });

    for (const from of ['shop.users', 'forum.cards', undefined])
      it(`keeps them only with the flag if it comes from ${from ?? 'an earlier release'}`, async () => {
        const file = exported(from, ADA, BOB);
        for (const flags of [{}, { replace: true }, { 'dry-run': true }])
          await refused('profiles', file, /^f, line 2: .*\/hash.*--keep-unknown/, flags);
        const nested = exported(from, ADA, { name: 'Bob', links: [{ url: 'a', token: 'secret' }] });
        await refused('profiles', nested, /^f, line 2: .*\/links\/\*\/token/);
        assert.deepEqual(await imported('profiles', file, { 'keep-unknown': true }), [ADA, BOB]);
        assert.deepEqual(await imported('profiles', exported(from, ADA)), [ADA]);
      });

    it('tells the lines of joined exports apart', async () => {
      const own = exported('shop.cards', BOB);
      await refused('profiles', own + exported('shop.users', { ...ADA, hash: 'x' }), /line 2: .*shop\.users/);
      assert.deepEqual(await imported('profiles', own + exported('shop.users', ADA)), [ADA, BOB]);
    });

    it('also checks the rows that exchange unique values in the last transaction', async () => {
      await tables.import('profiles', exported('shop.cards', ADA, { name: 'Bob' }));
      const line = (key: string, row: object): object => ({ key, row, shape: 0, table: 'shop.users' });
      const others = Array.from({ length: 500 }, (_, at) => line(`k${at}`, { name: `n${at}` }));
      const file = jsonLines(line('Ada', BOB), ...others, line('Bob', ADA));
      await assert.rejects(tables.import('profiles', file, { replace: true }), /line 1: .*\/hash/);
      assert.deepEqual((await tables.rows('profiles'))[0], ADA);
    });
  });

  describe('with --merge', () => {
    const MERGE = { key: ['_key'], merge: true };
    const lastSeen = new Date('2026-03-04');
    const a = { host: 'A1', isValid: true, lastSeen, place: { room: 'x', rack: 4 } };
    const b = { host: 'B1', isValid: true };
    beforeEach(() => imported('devices', jsonLines({ key: 'a', row: a }, { key: 'b', row: b })));

    it('keeps what was written to other fields after the file was made, and revives no row', async () => {
      const file = JSON.stringify(
        ['a', 'b', 'gone'].map((_key) => ({ _key, host: _key === 'b' ? 'B1' : `${_key}1` })),
      );
      await tables.drive(() => tables.admin.amend('devices', ['a'], [], { isValid: false }));
      const counts = { added: 0, replaced: 1, unchanged: 1, kept: 0, missing: 1 };
      assert.deepEqual(await tables.import('devices', file, { ...MERGE, 'dry-run': true }), counts);
      assert.deepEqual(await tables.rows('devices'), [{ ...a, isValid: false }, b]);
      assert.deepEqual(await tables.import('devices', file, MERGE), counts);
      assert.deepEqual(await tables.rows('devices'), [{ ...a, host: 'a1', isValid: false }, b]);
    });

    it('converts values as "coterie sql" prints them, and removes an optional field for a null', async () => {
      const file = jsonLines({ _key: 'a', isValid: 0, lastSeen: null, place: '{"room":"y","rack":4}' });
      await tables.import('devices', file, MERGE);
      assert.deepEqual(await tables.rows('devices'), [
        { host: 'A1', isValid: false, place: { room: 'y', rack: 4 } },
        b,
      ]);
    });

    it('clears only the nested field of an empty cell', async () => {
      await tables.import('devices', lines('_key,place.room', 'a,'), MERGE);
      assert.deepEqual(await tables.rows('devices'), [{ ...a, place: { rack: 4 } }, b]);
    });

    it('names the line of a change that the table refuses, and refuses the rows of an export', async () => {
      await refused('devices', lines('_key,host', 'a,A1', 'b,A1'), /line 3: .*must be unique/, MERGE);
      await refused('devices', lines('_key,hots', 'a,a1'), /line 2: .*\/hots is unknown/, MERGE);
      await refused('devices', jsonLines({ key: 'a', row: b, shape: 0 }), /--replace/, { merge: true });
      await refused('devices', jsonLines({ key: 'a', row: 'delete' }), /takes an object/, { merge: true });
    });

    it('reports every faulty field in a dry run, and unique values that two lines share', async () => {
      const flags = { ...MERGE, 'dry-run': true };
      const file = lines('_key,lastSeen,host,fax', 'a,1/2/26,x,1');
      await refused('devices', file, /^.*"lastSeen".*\n.*\/host .*\n.*\/fax .*\nIn all, 1 row/, flags);
      await refused('devices', lines('_key,host', 'a,c1', 'b,c1'), /line 3: .*same host as line 2/, flags);
    });
  });

  describe('in a dry run', () => {
    for (const name of ['zod', 'strict', 'valibot', 'arktype', 'json'] as const)
      it(`reports every faulty field of a row once, in the table "${name}"`, async () => {
        const row = { a: 'x', b: 9, c: '03/04/2026', d: 'y', e: 1 };
        const error = await tables.import(name, jsonLines({ key: 1, row }), { 'dry-run': true }).then(
          () => assert.fail('the row has passed'),
          (cause: Error) => cause,
        );
        const report = error.message.split('\n');
        assert.equal(report.pop(), 'In all, 1 row failed the check.');
        const fields = report.map((line) => /(?:field "|invalid: \/)(\w)/.exec(line)?.[1]);
        assert.equal(fields.sort().join(), 'a,b,c,d,e', error.message);
      });

    it('reports the doubts of several cells, and counts the rows of one line apart', async () => {
      const flags = { 'dry-run': true };
      await refused(
        'parts',
        lines('id\tname\tnote', '1\ta\\nb\tNULL'),
        /backslashes=text\n.*NULL=null/,
        flags,
      );
      await refused('parts', '[{"id":1},{"id":2}]', /In all, 2 rows/, flags);
    });
  });
});
