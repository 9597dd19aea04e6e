import assert from 'node:assert/strict';
import { Logger } from '@coterie/sdk';
import { defineEngine, identity, table, type ActionContext, type EngineTable } from '@coterie/sdk/define';
import { z } from 'zod';
import { logged, started } from './defined-engines.js';

const MIB = 1024 * 1024;

const desk = defineEngine({
  name: 'desk',
  tables: {},
  inject: { log: Logger },
  expose: { auth: identity<{ id: string; tenant: string }>(), calls: ['answer', 'tenant', 'complain'] },
  schemas: { answer: true, complain: [true] },
  returns: { count: z.number(), day: { type: 'string', format: 'date-time' } },
  commands: {
    answer: (_, size: number, _fields?: object) => '.'.repeat(size),
    complain({ log }, text: string) {
      log.warn(`says ${text}`);
      throw new TypeError(`says ${text}`);
    },
    count: (_, value: unknown) => value,
  },
  queries: { tenant: ({ auth }): string | undefined => auth?.tenant, day: () => new Date(0) },
});

describe('the end users of an engine', () => {
  it('each have a share of the room for keys, which returns when their keys expire', async () => {
    const c = await started([desk], {
      nodes: 1,
      memory: () => ({ heapBytes: 42 * MIB, processBytes: 16_384 * MIB }),
    });
    const call = (id: string, key: number): Promise<string> =>
      c
        .use(desk)
        .withOptions({
          auth: { id, tenant: 't' },
          idempotencyKey: `${key}`,
          idempotencyExpires: Math.round(c.wall) + 5000,
        })
        .answer(500, { b: 1, a: 2 });
    const fill = async (from: number): Promise<number> => {
      for (let key = from; key < from + 200; key++) {
        const error = await call('eve', key).then(
          () => undefined,
          (reason: Error) => reason,
        );
        if (error !== undefined) return (assert.match(error.message, /this user's/), key - from);
      }
      return assert.fail('no limit');
    };
    const count = await fill(100);
    await call('ada', 1);
    await c.run(7000);
    assert.deepEqual([count > 1, await fill(400)], [true, count]);
  });

  it("are typed, and get no bug's message, which the log has", async () => {
    const c = await started([desk], { nodes: 1 });
    const user = c.use(desk).withOptions({ auth: { id: 'ada', tenant: 'acme' } });
    assert.equal(await user.tenant(), 'acme');
    // @ts-expect-error the tenant is missing
    c.use(desk).withOptions({ auth: { id: 'ada' } });
    await assert.rejects(user.complain('hello'), /its log has the cause/);
    for (const start of ['(?<!: TypeError: )says', 'threw: TypeError: says'])
      assert.deepEqual(logged(c, new RegExp(`${start} hello`)), [1]);
  });

  it('leave the name auth to a table of an engine without them', async () => {
    const tables = { auth: table<number>() };
    const earlier = defineEngine({
      name: 'earlier',
      tables,
      commands: { put: ({ auth }) => auth.set('a', 1).size },
    });
    assert.equal(await (await started([earlier], { nodes: 1 })).use(earlier).put(), 1);
    assert.throws(() => defineEngine({ name: 'both', tables, expose: {}, commands: {} }), /member "auth"/);
    const typo = {
      name: 'typo',
      tables: {},
      expose: { calls: ['pat'] },
      commands: { put: () => 1 },
    } as const;
    // @ts-expect-error there is no such command
    assert.throws(() => defineEngine(typo), /names pat/);
  });
});

describe('the schemas and types of a definition', () => {
  it('take formats, annotations and draft 7, and refuse a misspelt keyword', async () => {
    const pair = { type: 'array', items: [{ type: 'string' }, { type: 'integer' }], additionalItems: false };
    const mail = { type: 'string', format: 'email', example: 'a@b.example', 'x-order': 1 };
    const withSchemas = (...put: object[]) =>
      defineEngine({
        name: 'forms',
        tables: {},
        schemas: { put },
        commands: { put: (_, ...args: unknown[]) => args.length },
      });
    const forms = withSchemas(mail, { $schema: 'http://json-schema.org/draft-07/schema#', ...pair }, pair);
    const client = (await started([forms], { nodes: 1 })).use(forms);
    assert.equal(await client.put('a@b.example', ['a', 1], ['a', 1]), 3);
    await assert.rejects(client.put('a', ['a', 1], ['a', 1]), /format "email"/);
    await assert.rejects(client.put('a@b.example', ['a', 'b'], ['a', 1]), /argument 2: \/1 must be integer/);
    assert.throws(() => withSchemas({ type: 'string', minlength: 1 }), /unknown keyword/);
  });

  it('check results', async () => {
    const client = (await started([desk], { nodes: 1 })).use(desk);
    assert.deepEqual([await client.count(1), await client.day()], [1, new Date(0)]);
    await assert.rejects(client.count('1'), /does not fit "returns"/);
  });

  it('do not compile an undeclared index, or a misspelt name in an action', async () => {
    type Row = { a: string; b: number; c: string };
    const sizeOf = (rows: EngineTable<Row>): number => rows.size;
    const typed = defineEngine({
      name: 'typed',
      tables: { rows: table<Row>().unique('a').index('b', 'c'), plain: table<Row>() },
      actions: {
        async send({ call }) {
          await Promise.all([call('good'), call('single')]);
          // @ts-expect-error there is no such command
          await call('god');
          await call(String('good'));
        },
        annotated: ({ call }: ActionContext) => call('good'),
      },
      commands: {
        good: ({ rows, plain }) =>
          rows.by('a').count() + rows.by('b', 'c').count({ prefix: [1] }) + sizeOf(plain) + sizeOf(rows),
      },
      queries: {
        // @ts-expect-error `b` is only a part of an index
        single: ({ rows }) => rows.by('b').count(),
        // @ts-expect-error the order differs
        compound: ({ rows }) => rows.by('c', 'b').count(),
        // @ts-expect-error the table has no index
        none: ({ plain }) => plain.by('a').count(),
      },
    });
    const client = (await started([typed], { nodes: 1 })).use(typed);
    assert.equal(await client.good(), 0);
    for (const name of ['single', 'compound', 'none'])
      await assert.rejects(client.call(name), /declares no index/);
  });
});
