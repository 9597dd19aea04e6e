/*
 * Random commands and ranges over realistic rows, compared with a Map of values. The definition gains indexes and a
 * migration while the rows change.
 */
import assert from 'node:assert/strict';
import { defineEngine, table, type EngineTableOptions, type KeyBounds } from '@coterie/sdk/define';
import { rotate } from '@coterie/test-support';
import { Prng } from '@coterie/testkit';
import { deployed } from '../defined-engines.js';
import { migrated } from '../desk.js';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;
type Index = readonly [fields: string[], listsNulls: boolean];

const INDEXES: readonly Index[] = [
  [['reference'], false],
  [['tenant', 'paidAt'], true],
  [['tenant', 'reference'], false],
  [['billing.city'], false],
];
const INDEXED: EngineTableOptions<Any> = {
  indexes: [
    'reference',
    ['tenant', 'paidAt', { nulls: 'first' }],
    ['tenant', 'reference', { nulls: 'omit' }],
    'billing.city',
  ],
  unique: ['contact.email'],
};
const toCents = {
  up: ({ euros, ...rest }: Any) => ({ ...rest, cents: 100 * euros }),
  down: ({ cents, ...rest }: Any) => ({ ...rest, euros: cents / 100 }),
  keeps: ['reference', 'contact'],
};

function booksOf(options: EngineTableOptions<Any>) {
  return defineEngine({
    name: 'books',
    tables: { invoices: table<Any, number>(options) },
    commands: {
      put: ({ invoices }, key: number, row: Any) => invoices.set(key, row),
      remove: ({ invoices }, key: number) => invoices.delete(key),
      move: ({ invoices }, key: number, city: string) => void (invoices.get(key).billing.city = city),
      pay: ({ invoices }, key: number, paidAt: Date | null) => void (invoices.get(key).paidAt = paidAt),
      putTwo({ invoices }, keys: number[], template: Any) {
        for (const key of keys) invoices.set(key, { ...template });
        invoices.get(keys[0]!).tags.push('first');
      },
      archive({ invoices }, key: number, to: number) {
        const invoice = invoices.get(key);
        invoices.set(to, { ...invoice, contact: undefined });
        invoice.tags.push('archived');
      },
    },
    queries: {
      all: ({ invoices }) => [...invoices],
      range: ({ invoices }, fields: string[], range: object) =>
        Array.from(invoices.by(...fields).range(range), ([key]) => key),
    },
  });
}

/** Copies a value without keeping shared objects. */
function copy(value: Any): Any {
  if (value instanceof Date) return new Date(value);
  if (Array.isArray(value)) return value.map(copy);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, copy(field)]));
}

const rank = (part: unknown): number =>
  part === null ? 0 : part instanceof Date ? 1 : typeof part === 'number' ? 2 : 3;
const order = (a: Any, b: Any): number => rank(a) - rank(b) || (a < b ? -1 : Number(a > b));

/** Compares the leading values with a bound. Returns NaN if they first differ in type. */
function compare(values: unknown[], bound: unknown[]): number {
  const at = bound.findIndex((part, place) => order(values[place], part) !== 0);
  return at < 0 ? 0 : rank(values[at]) === rank(bound[at]) ? order(values[at], bound[at]) : NaN;
}

function expectedRange(
  model: Map<number, Any>,
  [fields, listsNulls]: Index,
  bounds: KeyBounds<Any>,
): number[] | 'fails' {
  const entries = [...model]
    .map(([key, row]) => [
      ...fields.map((path) => path.split('.').reduce((part, name) => part?.[name], row) ?? null),
      key,
    ])
    .filter((values) => (listsNulls ? values[0] !== null : !values.includes(null)));
  const prefix = (bounds.prefix ?? []) as unknown[];
  for (const bound of Object.values(bounds) as unknown[][])
    if (compare(prefix, bound.slice(0, prefix.length)) !== 0) return 'fails';
  for (const bound of Object.values(bounds) as unknown[][])
    for (const [at, part] of bound.entries()) {
      const others = entries.filter(
        (values) => values[at] !== null && compare(values, bound.slice(0, at)) === 0,
      );
      if (others.length > 0 && others.every((values) => rank(values[at]) !== rank(part))) return 'fails';
    }
  const passes: Any = { gt: [1], gte: [0, 1], lt: [-1], lte: [-1, 0], prefix: [0] };
  return entries
    .filter((values) =>
      Object.entries(bounds).every(([option, bound]) =>
        passes[option].includes(Math.sign(compare(values, bound))),
      ),
    )
    .sort((a, b) => a.reduce((result, part, at) => result || order(part, b[at]), 0))
    .map((values) => values.at(-1));
}

describe('a table with realistic rows', function () {
  this.timeout(300_000);

  for (const seed of rotate(0, [1, 2, 3, 4]))
    it(`behaves like a Map of values through index builds and a migration, seed ${seed}`, async () => {
      const random = new Prng(seed);
      const model = new Map<number, Any>();
      const seen = new Set<string>();
      let code = booksOf({});
      let amount = 'euros';
      const { c, install } = await deployed(code, { seed, nodes: 1 });
      const anyDate = (): Date => new Date(random.below(5));
      const anyPart = (): unknown => random.pick([anyDate(), random.below(5), `r${random.below(5)}`]);
      const anyTenant = (): string => random.pick(['acme', 'acme2', 'bolt']);
      const anyRow = (): Any => {
        const address = { city: random.pick(['Oslo', 'Bergen']) };
        return {
          ...{ tenant: anyTenant(), billing: address, shipping: address, tags: [], created: anyDate() },
          ...(random.chance(0.8) && {
            paidAt: random.pick([anyDate(), null, undefined]),
            reference: anyPart(),
          }),
          [amount]: 100 * random.below(9),
        };
      };

      async function command(hasIndexes: boolean): Promise<void> {
        const client = c.use(code);
        const key = random.below(30);
        const other = (key + 1 + random.below(29)) % 30;
        const row = model.get(key);
        const kind = random.pick(
          row === undefined ? ['put', 'putTwo'] : ['put', 'remove', 'move', 'pay', 'archive'],
        );
        if (kind === 'put') {
          const email = `user${random.below(12)}`;
          const next = { ...anyRow(), contact: { email } };
          const isTaken =
            row?.contact?.email !== email &&
            [...model.values()].some(({ contact }) => contact?.email === email);
          seen.add(`${isTaken ? 'taken' : 'free'} ${hasIndexes}`);
          if (hasIndexes && isTaken) return assert.rejects(client.put(key, next), /must be unique/);
          model.set(key, copy(next));
          await client.put(key, next);
        } else if (kind === 'putTwo') {
          const template = anyRow();
          model.set(key, { ...copy(template), tags: ['first'] }).set(other, copy(template));
          await client.putTwo([key, other], template);
        } else if (kind === 'remove') assert.equal(await client.remove(key), model.delete(key));
        else if (kind === 'move')
          await client.move(key, (row.billing.city = random.pick(['Molde', 'Hamar'])));
        else if (kind === 'pay') await client.pay(key, (row.paidAt = random.pick([anyDate(), null])));
        else await assert.rejects(client.archive(key, other), /pass a copy/);
      }

      async function range(): Promise<void> {
        const index = random.pick(INDEXES);
        const [fields] = index;
        const anyBound = (): unknown[] =>
          fields.length === 1 ? [anyPart()] : random.chance(0.3) ? [anyTenant()] : [anyTenant(), anyPart()];
        const options = ['gt', 'gte', 'lt', 'lte', 'prefix'].filter(() => random.chance(0.25));
        const bounds = Object.fromEntries(options.map((option) => [option, anyBound()]));
        const reverse = random.chance(0.5);
        const expected = expectedRange(model, index, bounds);
        const actual = c.use(code).range(fields, { ...bounds, reverse });
        seen.add(expected === 'fails' ? expected : `rows ${expected.length > 0}`);
        if (expected === 'fails') await assert.rejects(actual, /where the keys have|parts of its prefix/);
        else assert.deepEqual(await actual, reverse ? expected.reverse() : expected);
      }

      async function traffic(hasIndexes: boolean): Promise<void> {
        for (let step = 0; step < 120; step++) {
          await command(hasIndexes);
          if (hasIndexes) await range();
          assert.deepEqual(
            await c.use(code).all(),
            [...model].sort(([a], [b]) => a - b),
          );
        }
      }

      await traffic(false);
      await install((code = booksOf(INDEXED)));
      await traffic(true);
      await install((code = booksOf({ ...INDEXED, migrations: [toCents] })));
      for (const [key, row] of model) model.set(key, toCents.up(row));
      amount = 'cents';
      await traffic(true);
      await migrated(c, c.use(code));
      await traffic(true);
      assert.deepEqual([...seen].sort(), [
        'fails',
        'free false',
        'free true',
        'rows false',
        'rows true',
        'taken false',
        'taken true',
      ]);
    });
});
