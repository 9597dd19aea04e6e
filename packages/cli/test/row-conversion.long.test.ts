import assert from 'node:assert/strict';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { valueTypeOf } from '../../define/dist/definition/value-types.js';
import { BadRows } from '../dist/data/bad-rows.js';
import { Conversion, namedTypesOf } from '../dist/data/conversion.js';
import { mergeAdvice, renamingAdvice } from '../dist/data/row-advice.js';
import { rowBatches, type NumberedRow, type RowOptions } from '../dist/data/row-batches.js';

type Schema = Parameters<typeof valueTypeOf>[0];

async function read(
  file: string | Buffer,
  schema: Schema = true,
  types: string[] = [],
  options: RowOptions = {},
): Promise<NumberedRow[]> {
  const bytes = Buffer.from(file);
  async function* chunks(): AsyncGenerator<Buffer, void> {
    for (let at = 0; at < bytes.length; at += 7) yield bytes.subarray(at, at + 7);
  }
  const conversion = new Conversion(valueTypeOf(schema), namedTypesOf(types));
  const rows: NumberedRow[] = [];
  for await (const batch of rowBatches(chunks(), { keyFields: ['id'], conversion, ...options }))
    rows.push(...batch);
  return rows;
}

const rowsOf = async (...args: Parameters<typeof read>): Promise<unknown[]> =>
  (await read(...args)).map(({ row }) => row);

async function cellOf(cell: string, field: z.ZodType, ...types: string[]): Promise<unknown> {
  const [row] = await rowsOf(`id;v\na;${cell}`, z.object({ id: z.string(), v: field }), types);
  return (row as { v: unknown }).v;
}

describe('the conversion of imported text', () => {
  const schemas: Record<string, Schema> = {
    Zod: z.object({
      id: z.number().int(),
      code: z.string(),
      at: z.date(),
      big: z.bigint(),
      on: z.boolean(),
      gone: z.date().nullable(),
      n: z.number().optional(),
      tags: z.array(z.date()),
      owner: z.object({ age: z.number() }),
    }),
    Valibot: v.object({
      id: v.pipe(v.number(), v.integer()),
      code: v.string(),
      at: v.date(),
      big: v.bigint(),
      on: v.boolean(),
      gone: v.nullable(v.date()),
      n: v.optional(v.number()),
      tags: v.array(v.date()),
      owner: v.object({ age: v.number() }),
    }),
    ArkType: type({
      id: 'number.integer',
      code: 'string',
      at: 'Date',
      big: 'bigint',
      on: 'boolean',
      gone: 'Date | null',
      'n?': 'number',
      tags: 'Date[]',
      owner: { age: 'number' },
    }),
  };
  const at = new Date('2026-03-04T08:07Z');
  const expected = {
    id: 1,
    code: '1.10',
    at,
    big: 2n ** 63n - 1n,
    on: true,
    gone: null,
    tags: [at],
    owner: { age: 7 },
  };

  for (const [library, schema] of Object.entries(schemas))
    it(`follows a schema of ${library}, in CSV and in the JSON of a database`, async () => {
      const csv = `id,code,at,big,on,gone,n,tags,owner.age\n1,1.10,2026-03-04 09:07:00+01,9223372036854775807,t,,,"[""2026-03-04T08:07Z""]",7`;
      const json = `{"id":1,"code":"1.10","at":"2026-03-04T08:07:00+00:00","big":9223372036854775807,"on":1,"gone":null,"n":null,"tags":["2026-03-04T08:07Z"],"owner":"{\\"age\\":7}"}`;
      for (const file of [csv, json]) assert.deepEqual(await rowsOf(file, schema), [expected]);
    });

  it('leaves out a null only if the field is optional and refuses it, and never in an export', async () => {
    const schema = z.object({
      a: z.date().optional(),
      b: z.date().nullish(),
      c: z.date(),
      d: z.unknown().optional(),
    });
    const row = { id: 1, a: null, b: null, c: null, d: null };
    assert.deepEqual(await rowsOf(JSON.stringify(row), schema), [{ id: 1, b: null, c: null, d: null }]);
    const exported = JSON.stringify([
      { key: 1, row },
      { key: 2, row, shape: 0 },
    ]);
    assert.deepEqual(await rowsOf(exported, schema, [], { keyFields: undefined }), [row, row]);
  });

  it('fills a field whose name differs in case in JSON, unless that would lose or change valid data', async () => {
    const fields = { id: z.number(), owner: z.object({ at: z.date() }).optional() };
    for (const key of ['id', 'ID'])
      assert.deepEqual(
        await rowsOf('{"ID":1,"Owner":{"AT":"2026-03-04T08:07Z"}}', z.object(fields), [], {
          keyFields: [key],
        }),
        [{ id: 1, owner: { at } }],
      );
    assert.deepEqual(await rowsOf('{"ID":2,"id":1}', z.object(fields)), [{ ID: 2, id: 1 }]);
    assert.deepEqual(await rowsOf('{"ID":1,"Owner":5}', z.looseObject(fields)), [{ id: 1, Owner: 5 }]);
  });

  it('follows a recursive JSON Schema', async () => {
    const node = { type: 'object', properties: { id: { type: 'integer' }, next: { $ref: '#/$defs/node' } } };
    assert.deepEqual(await rowsOf('id,next\n1,', { $ref: '#/$defs/node', $defs: { node } }), [{ id: 1 }]);
  });

  it('keeps the text that one branch or one position of a schema accepts', async () => {
    for (const [field, value] of [
      [z.tuple([z.string()], z.number()), ['1', 2]],
      [z.array(z.number()).or(z.array(z.unknown())), ['1']],
      [z.object({ n: z.number() }).or(z.record(z.string(), z.string())), { n: '1' }],
      [z.date().or(z.string()), '2026-03-04'],
    ] as const) {
      const row = { id: 1, v: value };
      assert.deepEqual(await rowsOf(JSON.stringify(row), z.object({ v: field })), [row]);
    }
    const either = z
      .object({ at: z.date() })
      .or(z.object({ n: z.number() }))
      .nullable();
    assert.deepEqual(await cellOf('"{""n"":""1""}"', either), { n: 1 });
  });

  it('converts nothing without a schema, unless the field is named', async () => {
    const file = 'id,version,batch,cents,at\n007,1.10,12E3,1999,';
    const row = { id: '007', version: '1.10', batch: '12E3', cents: '1999', at: '' };
    assert.deepEqual(await rowsOf(file), [row]);
    assert.deepEqual(await rowsOf(file, true, ['cents=number', 'at=date']), [
      { ...row, cents: 1999, at: null },
    ]);
    assert.deepEqual(await rowsOf('{"id":1,"at":"2026-03-04"}'), [{ id: 1, at: '2026-03-04' }]);
    await assert.rejects(rowsOf('{"id":9007199254740993}'), /would be rounded.*--type id=bigint/);
    assert.throws(() => namedTypesOf(['at=time']), /--type takes FIELD=TYPE/);
  });

  it('leaves the rows of an export alone, because a migration may expect their text', async () => {
    const file = '{"key":1,"row":{"at":"2026-03-04"},"shape":0}\n{"key":2,"row":{"at":"2026-03-04"}}';
    assert.deepEqual(await rowsOf(file, z.object({ at: z.date() }), [], { keyFields: undefined }), [
      { at: '2026-03-04' },
      { at: new Date('2026-03-04') },
    ]);
  });

  it('names the line, the field and the remedy for text that is ambiguous or would lose something', async () => {
    for (const [cell, field, remedy] of [
      ['03/04/2026', z.date(), /which part is the day/],
      ['46085', z.date(), /days, seconds or milliseconds/],
      ['2026-02-30', z.date(), /does not exist/],
      ['2026-03-04 08:07:00', z.date(), /no time zone.*--type v=utc/],
      ['2026-03-04 08:07:00.000001+00', z.date(), /milliseconds.*--cut-times/],
      ['19,99', z.number(), /decimals or thousands/],
      ['1.234', z.number(), /decimals or thousands.*--type v=number/],
      ['9007199254740993', z.number(), /would be rounded/],
      ['0x10', z.number(), /not a number/],
      ['', z.number(), /is empty/],
      ['1.5', z.bigint(), /whole number/],
      ['2', z.boolean(), /not a boolean/],
      ['a,b', z.array(z.string()), /not JSON/],
      ['{}', z.array(z.string()), /PostgreSQL, export the table as JSON/],
      ['"{gift,""a b""}"', z.array(z.string()).nullable(), /PostgreSQL, export the table as JSON/],
      ['12', z.string().or(z.number()), /--type v=string or v=number/],
    ] as const)
      await assert.rejects(
        cellOf(cell, field),
        { line: 2, message: new RegExp(`the field "v".*${remedy.source}`) },
        cell,
      );
  });

  it('accepts such text once its meaning is named or clear', async () => {
    assert.deepEqual(await cellOf('2026-03-04 08:07:00', z.date(), 'v=utc'), at);
    assert.deepEqual(await cellOf('2026-03-04 08:07:00.000999+00', z.date(), 'v=date'), at);
    assert.deepEqual(await cellOf('2026-03-04 08:07:00.000000Z', z.date()), at);
    assert.equal(await cellOf('1.234', z.number(), 'v=number'), 1.234);
    assert.equal(await cellOf('0.234', z.number()), 0.234);
    assert.equal(await cellOf('12', z.string().or(z.number()), 'v=string'), '12');
    assert.equal(await cellOf('none', z.literal('none').or(z.number())), 'none');
    assert.equal(await cellOf('1', z.enum(['1', '2'])), '1');
    assert.equal(await cellOf('', z.string().nullable()), null);
    assert.equal(await cellOf('""', z.string().nullable()), '');
  });
});

describe('the advice for a refused row', () => {
  const rowType = valueTypeOf(
    z.object({
      customerId: z.number(),
      paidAt: z.date().optional(),
      points: z.bigint().optional(),
      address: z.object({ city: z.string() }).optional(),
    }),
  );

  it('names the unknown field if a required one is missing', () => {
    assert.match(renamingAdvice({ customer_id: 1 }, rowType)!, /"customer_id": rename it to customerId$/);
    assert.match(
      renamingAdvice({ customerId: 1, address: { town: 'X' } }, rowType)!,
      /"address.town".*"address.city", rename it$/,
    );
    for (const row of [{}, { customerId: 'a', fax: 1 }, null])
      assert.equal(renamingAdvice(row, rowType), undefined);
  });

  it('shows the form that a merge needs', () => {
    for (const [change, form] of [
      [{ paidAt: '2026-05-01' }, '{"$":"Date","v":"2026-05-01"}'],
      [{ paidAt: '01/05/2026' }, '{"$":"Date","v":"2030-01-31T12:00Z"}'],
      [{ paidAt: null }, '{"$":"undefined"}'],
      [{ points: 7 }, '{"$":"bigint","v":"7"}'],
      [{ 'address.city': 'X' }, '{"address":{"city":"X"}}'],
    ] as const)
      assert.ok(mergeAdvice(change, rowType).join().includes(form), form);
    assert.deepEqual(
      mergeAdvice({ customerId: null, paidAt: new Date(0), points: 7n, 'a.b': 1 }, rowType),
      [],
    );
  });
});

describe('a CSV file', () => {
  it('may be saved as spreadsheets save it', async () => {
    for (const separator of [',', ';', '\t'])
      for (const end of ['\n', '\r\n', '\r'])
        for (const encoding of ['utf8', 'utf16le'] as const) {
          const lines = ['\ufeffid| note |', '', `é|"a ""b"",;${end}c"|`, '||', '2|0E8|', ''];
          const rows = await read(Buffer.from(lines.join(end).replaceAll('|', separator), encoding));
          assert.deepEqual(
            rows.map(({ line, row }) => [line, row]),
            [
              [3, { id: 'é', note: `a "b",;${end}c` }],
              [6, { id: '2', note: '0E8' }],
            ],
          );
        }
    assert.deepEqual(await rowsOf('sep=;\nid;a,b\n1;2'), [{ id: '1', 'a,b': '2' }]);
  });

  it('keeps the spaces in its cells, unless the header has one after each separator too', async () => {
    assert.deepEqual(await rowsOf('id,a\n1, x'), [{ id: '1', a: ' x' }]);
    assert.deepEqual(await rowsOf('id, a, b\n1, x, " y,z"'), [{ id: '1', a: 'x', b: ' y,z' }]);
  });

  it('fills fields whose names differ in case, and leaves out an optional object whose cells are empty', async () => {
    const schema = z.object({
      id: z.number(),
      owner: z.object({ name: z.string(), age: z.number() }).optional(),
    });
    assert.deepEqual(await rowsOf('ID,Owner.Name,owner.age\n1,,\n2,,7', schema, [], { keyFields: ['ID'] }), [
      { id: 1 },
      { id: 2, owner: { name: '', age: 7 } },
    ]);
    for (const file of ['id,ID\n1,2', 'id,owner,owner.age\n1,{},2'])
      await assert.rejects(rowsOf(file, schema), /fill the same field/);
  });

  it('has its faults named with their lines', async () => {
    for (const [file, line, message] of [
      ['id,a\n1,"x\ny"\n2,3,4', 4, /3 cells, and the header has 2/],
      ['id,a\n1,2\n2,"x\n3,4', 3, /closing quote/],
      ['id,a\n1,2\n2,5" disk\n3,4', 3, /quote in the wrong place/],
      ['id,a,a\n1,2,3', 1, /two columns "a"/],
      ['id,__proto__\n1,2', 1, /__proto__/],
      ['id;a,b\n1;2,3', 1, /"," or by ";"/],
      ['Devices,\nid,a\n1,2', 1, /remove any title/],
      ['id,\n1,2', 2, /column 2, which has no name/],
      ['id,a\n1,2\nid,a', 3, /repeats the header/],
      ['id,a\n,2', 2, /no key in the field "id"/],
    ] as const)
      await assert.rejects(read(file), { line, message }, file);
  });

  it('has all its bad rows reported by kind in a dry run', async () => {
    const bad = new BadRows();
    const file = 'id;n;m\na;1,5;1\nb;1;1\nc;2,5;1\nb;1;1\nd;1;3,5';
    const schema = z.object({ id: z.string(), n: z.number(), m: z.number() });
    const rows = await read(file, schema, [], { onBadRow: (...errors) => bad.add(...errors) });
    for (const { faults } of rows) if (faults !== undefined) bad.add(...faults);
    assert.equal(bad.count, 4);
    assert.match(
      bad.report('f').join('\n'),
      /^f, line 2: the field "n".*\n {2}2 rows of this kind, on lines 2, 4\nf, line 5: the key "b".*\nf, line 6: the field "m".*$/,
    );
  });
});
