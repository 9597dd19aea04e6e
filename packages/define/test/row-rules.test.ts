import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { defineEngine, table, type TableType } from '@coterie/sdk/define';
import { z } from 'zod';
import { schemasOf } from '../dist/definition/table-schema.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { database } from './one-table.js';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;
const open = (type: TableType<unknown, unknown>, store = new PagedStore()) => database<Any>(store, type);
const define = (rows: TableType<unknown, unknown>): unknown =>
  defineEngine({ name: 'app', tables: { rows }, commands: {} });

describe('the bounds of a range', () => {
  let run: ReturnType<typeof open>;
  const keys = (entries: Iterable<[unknown, unknown]>): string =>
    Array.from(entries, ([key]) => key).join('');
  beforeEach(() => {
    run = open(table().index('at').index('tenant', 'at', { nulls: 'first' }));
    run((rows) => {
      rows.set('a', { tenant: 'acme', at: new Date(10) }).set('b', { tenant: 'acme', at: null });
      rows.set('c', { tenant: 'acme2', at: new Date(20) }).set('d', { tenant: 'unpaid' });
    });
  });

  for (const [type, bound] of Object.entries({ 'a string': '2016-01-01', 'a number': 15, 'a boolean': true }))
    for (const option of ['gt', 'gte', 'lt', 'lte', 'prefix'])
      it(`fail if ${option} is ${type} and the keys are Dates`, () => {
        const message = new RegExp(`has ${type} where the keys have a Date`);
        assert.throws(() => run((rows) => keys(rows.by('at').range({ [option]: bound }))), message);
        assert.throws(
          () => run((rows) => rows.by('tenant', 'at').count({ [option]: ['acme', bound] })),
          message,
        );
      });

  it('select only the keys of their own type if the types are mixed', () => {
    run((rows) => rows.set('n', { at: 15 }).set('s', { at: 'text' }));
    assert.equal(
      run((rows) => keys(rows.by('at').range({ lte: 99 }))),
      'n',
    );
    assert.equal(
      run((rows) => keys(rows.by('at').range({ gte: new Date(0), reverse: true }))),
      'ca',
    );
  });

  it('do not fail for an exact lookup, an empty table, or a tenant with only nulls', () =>
    run((rows) => {
      assert.deepEqual(
        [rows.by('at').get('text'), rows.get(5), rows.has([5])],
        [undefined, undefined, false],
      );
      assert.equal(keys(rows.by('tenant', 'at').all(['acme', 5])), '');
      assert.equal(rows.by('tenant', 'at').count({ prefix: ['unpaid'], gte: ['unpaid', 'text'] }), 0);
      assert.equal(
        open(table())((empty) => empty.count({ lt: 5 })),
        0,
      );
    }));

  it('never match a null, whereas a prefix lists nulls first', () =>
    run((rows) => {
      const index = rows.by('tenant', 'at');
      assert.equal(keys(index.range({ prefix: ['acme'] })), 'ba');
      assert.equal(keys(index.range({ prefix: ['acme'], lt: ['acme', new Date(99)] })), 'a');
      assert.equal(keys(index.range({ gt: ['acme', new Date(0)] })), 'acd');
    }));

  it('must begin with the parts of the prefix', () => {
    const count = (bounds: object): number =>
      run((rows) => rows.by('tenant', 'at').count({ prefix: ['acme'], ...bounds }));
    assert.throws(() => count({ lte: ['zeta'] }), /must begin with the parts of its prefix/);
    assert.equal(count({ lte: ['acme'] }), 2);
  });

  it('need an array as the prefix of a compound index, and a number as the limit', () => {
    assert.throws(
      () => run((rows) => rows.by('tenant', 'at').page({ prefix: 'acme' as never })),
      /must be an array/,
    );
    assert.throws(() => run((rows) => [...rows.keys({ limit: NaN })]), /limit of a range is not a number/);
  });
});

describe('a null in an index', () => {
  interface Invoice {
    tenant: string;
    owner?: string;
    paidAt: Date | null;
    cents: bigint;
    tags: string[];
    contact?: { email: string };
    extra: unknown;
  }

  it('needs a choice at compile time, and an index on a bigint or an array does not compile', () => {
    const invoices = table<Invoice>();
    // @ts-expect-error: a later field can be null
    invoices.index('tenant', 'paidAt');
    // @ts-expect-error: a nested field can be missing
    invoices.unique('tenant', 'contact.email');
    // @ts-expect-error: a bigint cannot be a key
    invoices.index('cents');
    // @ts-expect-error: an array cannot be a key
    invoices.index('tenant', 'tags', { nulls: 'omit' });
    // @ts-expect-error: the path is misspelt
    invoices.unique('contact.mail');
    // @ts-expect-error: a later field can be missing
    table<Invoice>({ indexes: [['tenant', 'owner']] });
    // @ts-expect-error: an array cannot be a key
    table<Invoice>({ unique: ['tags'] });
    const valid = invoices
      .index('paidAt', 'tenant')
      .index('tenant', 'paidAt', { nulls: 'first' })
      .index('tenant', 'extra');
    defineEngine({
      name: 'app',
      tables: {
        invoices: valid.unique('contact.email'),
        listed: table<Invoice>({
          indexes: ['owner', ['owner', 'tenant'], ['tenant', 'owner', { nulls: 'omit' }]],
        }),
      },
      commands: {
        find: ({ invoices }) => invoices.by('contact.email').get('ada')?.tenant,
        paid: ({ invoices }) => invoices.by('tenant', 'paidAt').count({ gte: ['acme', new Date()] }),
        // @ts-expect-error: the field is a string
        wrong: ({ invoices }) => invoices.by('contact.email').get(5),
      },
    });
  });

  it("keeps the signature that release 0.1.9 has stored with nulls: 'omit', so that nothing is rebuilt", () => {
    const signatureOf = (rows: TableType<unknown, unknown>): string =>
      schemasOf({ rows }, assert.ok)[0]!.indexes[0]!.signature;
    const released = '[false,"tenant","paidAt"]';
    assert.equal(signatureOf(table().index('tenant', 'paidAt')), released);
    assert.equal(signatureOf(table().index('tenant', 'paidAt', { nulls: 'omit' })), released);
    assert.notEqual(signatureOf(table().index('tenant', 'paidAt', { nulls: 'first' })), released);
  });

  it('fails a write without a choice, unless it is in the first field or the command fills it in', () => {
    const run = open(table().index('tenant', 'paidAt'));
    for (const row of [{ tenant: 'acme' }, { tenant: 'acme', paidAt: null }])
      assert.throws(() => run((rows) => rows.set('a', row)), /paidAt is null or missing, .* nulls: 'first'/);
    run((rows) => (rows.set('a', { paidAt: 1 }).set('b', { tenant: 'acme' }).get('b').paidAt = 2));
    assert.equal(
      run((rows) => rows.by('tenant', 'paidAt').count()),
      1,
    );
  });

  for (const nulls of ['first', 'omit'] as const)
    it(`equals nothing in a unique index with nulls: '${nulls}'`, () => {
      const run = open(table().unique('tenant', 'code', { nulls }));
      run((rows) =>
        rows
          .set('a', { tenant: 't' })
          .set('b', { tenant: 't', code: null })
          .set('c', { tenant: 't', code: 'a' }),
      );
      assert.throws(() => run((rows) => rows.set('d', { tenant: 't', code: 'a' })), /must be unique/);
      assert.equal(
        run((rows) => rows.by('tenant', 'code').count()),
        nulls === 'first' ? 3 : 1,
      );
    });

  it('is refused at definition time if the option is wrong', () => {
    assert.throws(() => define(table().index('a', 'b', { nulls: 'last' as never })), /options of an index/);
    assert.throws(() => define(table().index('a', 'b', { null: 'first' } as never)), /options of an index/);
    assert.throws(
      () => define(table().index('a', { nulls: 'first' })),
      /omits the rows that lack its first field/,
    );
  });
});

describe('a path in an index', () => {
  it('leads to a nested field, unless the row has a field with that literal name', () => {
    const run = open(table().unique('profile.email'));
    run((rows) =>
      rows
        .set('a', { profile: { email: 'x' } })
        .set('b', { profile: null })
        .set('c', { profile: {} }),
    );
    run((rows) => rows.set('d', { 'profile.email': 'y', profile: { email: 'x' } }));
    for (const email of 'xy')
      assert.throws(() => run((rows) => rows.set('e', { profile: { email } })), /must be unique/);
    run((rows) => {
      rows.by('profile.email').get('x').profile.email = 'z';
      assert.deepEqual(rows.by('profile.email').get('z'), { profile: { email: 'z' } });
    });
  });

  it('fails a write if it leads through an array', () =>
    assert.throws(
      () => open(table().unique('items.sku'))((rows) => rows.set('a', { items: [{ sku: 1 }] })),
      /through an array/,
    ));
});

describe('a migration', () => {
  function read(up: (row: Any) => unknown, row: unknown = { id: 1 }): unknown {
    const store = new PagedStore();
    open(table(), store)((rows) => rows.set('a', row));
    return open(table({ migrations: [{ up, down: (each) => each }] }), store)((rows) => rows.get('a'));
  }

  it('fails at its first use if it reads random values or the time', () => {
    assert.throws(() => read((row) => ({ ...row, id: randomUUID() })), /returns different results/);
    assert.throws(() => read((row) => ({ ...row, at: new Date() })), /returns different results/);
  });

  it('is named in the error that it throws', () =>
    assert.throws(() => read((row) => row.address.city), /reading 'city'\) \(in migration 1 of rows\)/));

  it('may change its argument in place', () =>
    assert.deepEqual(
      read((row) => Object.assign(row, { id: row.id + 1 })),
      { id: 2 },
    ));

  it('may return null only for a row that is null', () => {
    assert.throws(() => read(() => null), /would destroy the row/);
    assert.equal(
      read((row) => row, null),
      null,
    );
  });
});

describe('the schema of a table', () => {
  const Invoice = z.object({
    due: z.coerce.date(),
    note: z.string().trim().optional(),
    status: z.string().default('open'),
    items: z.array(z.object({ sku: z.string() })),
  });
  const valid = { due: new Date(0), status: 'open', items: [{ sku: 'a' }] };
  const FAULTS: readonly (readonly [object, RegExp])[] = [
    [{ items: [{ sku: 1 }] }, /the row "a" of rows is invalid: \/items\/0\/sku Invalid input/],
    [{ nOte: 'misspelt' }, /\/nOte is unknown to the schema/],
    [{ items: [{ sku: 'a', size: 1 }] }, /\/items\/0\/size is unknown/],
    [{ due: '2026-01-01' }, /\/due would be converted/],
    [{ note: ' padded' }, /\/note would be converted/],
    [{ status: undefined }, /\/status is missing/],
  ];

  for (const [change, message] of FAULTS)
    it(`refuses ${JSON.stringify(change)}, in "set" and in place`, () => {
      const run = open(table(Invoice));
      assert.throws(() => run((rows) => rows.set('a', { ...valid, ...change })), message);
      run((rows) => rows.set('a', { ...valid, note: undefined }));
      assert.throws(() => run((rows) => Object.assign(rows.get('a'), change)), message);
    });

  it('does not check older rows that a command only reads or deletes', () => {
    const store = new PagedStore();
    open(table(), store)((rows) => rows.set('a', { old: 1 }).set('b', { old: 2 }));
    assert.deepEqual(
      open(table(Invoice), store)((rows) => [rows.get('a'), rows.delete('b')]),
      [{ old: 1, status: 'open' }, true],
    );
  });

  it('keeps an unknown field that newer code has stored, and refuses any other', () => {
    const store = new PagedStore();
    open(
      table(),
      store,
    )((rows) => rows.set('a', { ...valid, promo: 1, items: [{ sku: 'a' }, { sku: 'b', size: 1 }] }));
    const run = open(table(Invoice), store);
    run((rows) =>
      rows
        .set('a', { ...rows.get('a'), status: 'paid' })
        .get('a')
        .items.reverse(),
    );
    assert.deepEqual(
      run((rows) => [rows.get('a').promo, rows.get('a').items[0].size]),
      [1, 1],
    );
    assert.throws(() => run((rows) => (rows.get('a').size = 1)), /\/size is unknown/);
    assert.throws(
      () => run((rows) => rows.set('b', { ...valid, promo: 1 }).set('b', rows.get('b'))),
      /\/promo is unknown/,
    );
  });

  it('must admit the indexed fields', () => {
    assert.throws(() => define(table(Invoice).unique('nOte' as never)), /lacks the indexed field nOte/);
    define(table(Invoice.loose()).unique('other'));
    define(table(z.object({ contact: z.object({ email: z.string() }) })).unique('contact.email'));
  });

  it('can be a JSON Schema, whose "properties" admit no others unless it says so', () => {
    const schema = { type: 'object', properties: { name: { type: 'string' } } };
    const run = open(table(schema, { indexes: ['name'] }));
    run((rows) => rows.set('a', { name: 'Ada' }));
    assert.throws(() => run((rows) => rows.set('a', { name: 1 })), /\/name must be string/);
    assert.throws(() => run((rows) => rows.set('a', { nmae: 'Ada' })), /\/nmae is unknown/);
    open(table({ ...schema, additionalProperties: true }))((rows) => rows.set('a', { other: 1 }));
    assert.throws(
      () => define(table({ type: 'object', indexes: ['name'] })),
      /table rows: its schema is invalid/,
    );
  });

  it('provides the type of the rows', () => {
    const engine = defineEngine({
      name: 'app',
      tables: {
        invoices: table(Invoice).index('due'),
        numbered: table<z.infer<typeof Invoice>, number>(Invoice),
      },
      commands: {
        due: ({ invoices, numbered }): Date | undefined => (invoices.get('a') ?? numbered.get(1))?.due,
        // @ts-expect-error: the field is a Date
        wrong: ({ invoices }) => invoices.set('a', { ...valid, due: 'text' }),
      },
    });
    assert.deepEqual(engine.commands, ['due', 'wrong', 'migrate']);
  });
});
