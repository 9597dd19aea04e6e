import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { jsonSchemasOf } from '../dist/definition/schemas.js';
import { started } from './defined-engines.js';

const NO_SCHEMA = {
  code: 'COTERIE_E_CALL_INVALID',
  message: /end users cannot pass arguments, because "schemas" has no entry/,
};

const till = defineEngine({
  name: 'till',
  tables: { sums: table<number>() },
  expose: { calls: ['add', 'addChecked', 'sum', 'echo', 'echoOne'] },
  schemas: { addChecked: [{ type: 'integer' }], echo: true, echoOne: [true] },
  commands: {
    add: ({ sums }, amount: number = 1) => void sums.set('all', (sums.get('all') ?? 0) + amount),
    addChecked: ({ sums }, amount: number) => void sums.set('all', (sums.get('all') ?? 0) + amount),
  },
  queries: {
    sum: ({ sums }, ...keys: string[]) => sums.get(keys[0] ?? 'all'),
    echo: (_, ...args: unknown[]) => args,
    echoOne: (_, value: unknown) => value,
  },
});

async function clients() {
  const c = await started([till], { nodes: 1 });
  const program = c.use(till);
  return { c, program, user: program.withOptions({ auth: { id: 'ada' } }) };
}

describe('the arguments of an end user', () => {
  it('are refused by a command, a query and a live query without a schema', async () => {
    const { c, program, user } = await clients();
    await program.add(10);
    for (const value of ['5', 5, null, undefined]) await assert.rejects(user.call('add', value), NO_SCHEMA);
    await assert.rejects(user.sum('all'), NO_SCHEMA);
    await assert.rejects(user.withOptions({ inline: true }).sum('all'), NO_SCHEMA);
    await Promise.all([assert.rejects(user.sum.watch('all').next(), NO_SCHEMA), c.run(200)]);
    assert.equal(await program.sum('all'), 10);
  });

  it('are not needed for a call without a schema', async () => {
    const { user } = await clients();
    await user.add();
    assert.equal(await user.sum(), 1);
  });

  it('must match the schema, and may be anything if the schema is true', async () => {
    const { user } = await clients();
    await assert.rejects(user.call('addChecked', '5'), /must be integer/);
    await user.addChecked(5);
    assert.deepEqual([await user.sum(), await user.echo(), await user.echo('5', [1])], [5, [], ['5', [1]]]);
    assert.deepEqual(await user.echoOne({ a: 1 }), { a: 1 });
    await assert.rejects(user.call('echoOne', 1, 2), /2 arguments, for 1 at most/);
  });
});

describe('a definition with a handler that declares arguments', () => {
  for (const kind of ['commands', 'queries']) {
    const define = (more: object) => () =>
      defineEngine({
        name: 'till',
        tables: {},
        commands: {},
        [kind]: { add: (_: unknown, amount: number) => amount, other: () => 1 },
        ...more,
      });

    it(`is refused if it exposes that one of its ${kind} without a schema`, () => {
      for (const schemas of [{}, { other: true }])
        assert.throws(define({ expose: { calls: ['add'] }, schemas }), {
          code: 'COTERIE_E_ARGUMENT',
          message: /till: add is exposed to end users .* write schemas: \{ add: true \}/,
        });
      assert.throws(define({ expose: { calls: ['add'] }, schemas: { add: false } }), /must be a list/);
    });

    it(`is accepted if that one of its ${kind} has a schema, or is not exposed`, () => {
      for (const add of [true, [true], [{ type: 'integer' }]])
        assert.doesNotThrow(define({ expose: { calls: ['add'] }, schemas: { add } }));
      assert.doesNotThrow(define({ expose: { calls: ['other'] } }));
    });
  }

  it('describes no limit for the arguments of a call whose entry in "schemas" is true', () => {
    assert.deepEqual(jsonSchemasOf({ schemas: { any: true, one: [true] } }), {
      argumentSchemas: { one: [{}] },
      requiredArguments: { one: 0 },
    });
  });
});
