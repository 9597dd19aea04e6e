import assert from 'node:assert/strict';
import { table, type TableType } from '@coterie/sdk/define';
import * as v from 'valibot';
import { z } from 'zod';
import * as mini from 'zod/mini';
import { schemasOf } from '../dist/definition/table-schema.js';

const digestOfTable = (rows: TableType<unknown, unknown>): string =>
  schemasOf({ rows }, assert.ok)[0]!.fit!.digest;
const digestOf = (schema: object): string => digestOfTable(table(schema as { type: unknown }));
const withField = (host: object): object => ({ type: 'object', properties: { host } });

function assertDistinct(digests: readonly string[]): void {
  assert.equal(new Set(digests).size, digests.length);
}

describe('The digest by which stored rows are checked again', () => {
  it('tells constants of different types and arrangements apart', () => {
    const constants = [1, '1', null, 'null', true, [1], [[1]], [1, 2], [2, 1], { 0: 1 }, { a: 1 }, { b: 1 }];
    assertDistinct(constants.map((value) => digestOf(withField({ const: value }))));
  });

  it('changes with the code of a migration, with the key, and with the place of a constant default', () => {
    const down = (row: unknown): unknown => row;
    const ups = [(row: unknown) => row, (row: unknown) => [row]];
    const Pair = z.object({ a: z.string(), b: z.string() });
    const constant = v.optional(v.number(), () => 1);
    const random = v.optional(v.number(), () => Math.random());
    assertDistinct([
      ...ups.map((up) => digestOfTable(table(Pair, { migrations: [{ up, down }] as never }))),
      digestOfTable(table(Pair).key('a')),
      digestOfTable(table(Pair).key('b')),
      digestOfTable(table<{ a: string }>().key('a')),
      digestOf(v.object({ a: constant, b: random })),
      digestOf(v.object({ a: random, b: constant })),
    ]);
  });

  it('changes with the rules of a field whose name is that of an annotation', () => {
    for (const name of ['title', 'default', '~run'])
      assertDistinct([
        ...['string', 'number'].map((type) => digestOf({ type: 'object', properties: { [name]: { type } } })),
        ...[v.string(), v.number()].map((field) => digestOf(v.object({ [name]: field }))),
        ...[mini.string(), mini.number()].map((field) => digestOf(mini.object({ [name]: field }))),
      ]);
  });

  it('changes with a refinement of Zod, also beside a type that JSON lacks', () =>
    assertDistinct(
      [(n: number) => n > 1, (n: number) => n > 2].map((rule) =>
        digestOf(z.object({ at: z.date(), n: z.number().refine(rule) })),
      ),
    ));

  it('ignores the order of keys, and annotations at any depth', () => {
    const notes = { title: 'a', description: 'b', examples: ['c'], $comment: 'd' };
    assert.equal(
      digestOf(
        withField({ anyOf: [{ type: 'string', minLength: 1, ...notes }], not: { const: 1, ...notes } }),
      ),
      digestOf(withField({ not: { const: 1 }, anyOf: [{ minLength: 1, type: 'string' }] })),
    );
    assert.equal(digestOf({ ...withField(notes), ...notes }), digestOf(withField({})));
    assert.equal(digestOf(v.object({ a: v.string('one') })), digestOf(v.object({ a: v.string('two') })));
  });

  it('ignores the value of a default, which may differ between processes', () => {
    for (const schemaOf of [
      (value: string) => withField({ default: value }),
      (value: string) => v.object({ host: v.optional(v.string(), value) }),
      (value: string) => mini.object({ host: mini._default(mini.string(), value) }),
    ])
      assert.equal(digestOf(schemaOf('one')), digestOf(schemaOf('two')));
  });

  it('ignores the content of an instance of a class, which may be a cache', () => {
    class Cache {
      constructor(readonly hits: number) {}
    }
    const cached = (hits: number): object => ({ ...v.object({}), cache: new Cache(hits) });
    assert.equal(digestOf(cached(1)), digestOf(cached(2)));
  });

  it('follows the rules of a recursive schema', () => {
    const treeOf = (length: number): object => {
      const Tree = mini.object({
        name: mini.string().check(mini.minLength(length)),
        get children() {
          return mini.array(Tree);
        },
      });
      return Tree;
    };
    assert.equal(digestOf(treeOf(1)), digestOf(treeOf(1)));
    assert.notEqual(digestOf(treeOf(1)), digestOf(treeOf(2)));
  });
});
