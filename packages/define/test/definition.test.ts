import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Logger } from '@coterie/sdk';
import { defineEngine, event, isEngineDefinition, serviceOf, table, use } from '@coterie/sdk/define';
import { validateManifest } from '@coterie/sdk/manifest';
import { toTypedJson } from '@coterie/sdk/portable';
import { readState, readValue, writeState, writeValue } from '../dist/wire/values.js';

const least = { name: 'least', durable: false, state: () => ({}), commands: {} };

describe('defineEngine', () => {
  it('yields a plugin with a valid manifest, and knows its module', () => {
    const engine = defineEngine({ ...least, name: 'limiter' });
    assert.ok(isEngineDefinition(engine) && !isEngineDefinition(least));
    assert.deepEqual(
      [engine.$type, engine.engines, engine.module],
      ['@coterie/plugin', [engine.engine], import.meta.url],
    );
    assert.ok('manifest' in validateManifest({ ...engine.manifest, entry: './a.js', sdk: '^0.1.0' }));
    // Nodes of different releases must find the same number.
    assert.deepEqual([engine.service, serviceOf('queue')], [14691, 50360]);
  });

  const shared = {};
  const mistakes: Record<string, object> = {
    'a name is a lower-case letter': { name: 'A' },
    '"command" is not known': { command: {} },
    'a service number is 1024 to 65535': { service: 5 },
    '"state" must be a function': { state: {} },
    'must say "durable: true"': { durable: undefined },
    'it must be an object': { state: () => 0 },
    'it must be a new object each time': { state: () => shared },
    'an instance of WeakMap is not plain data': { state: () => ({ weak: new WeakMap() }) },
    'slow must be a synchronous function': { commands: { slow: async () => 1 } },
    'every client has a member "close"': { commands: { close: () => 1 } },
    'get is a command and a query': { commands: { get: () => 1 }, queries: { get: () => 1 } },
    '"schemas" names put': { schemas: { put: [] } },
    'setting list needs a string, number or boolean': { settings: { list: [] } },
    'every context has a member "now"': { inject: { now: Logger } },
    '"upgrade.from" must be the definition': { upgrade: { from: least, migrate: () => ({}) } },
    'its version must be 2 to 255': {
      version: 1,
      upgrade: { from: defineEngine(least), migrate: () => ({}) },
    },
  };
  for (const [message, mistake] of Object.entries(mistakes))
    it(`says that ${message}`, () => {
      assert.throws(() => defineEngine({ ...least, ...mistake }), {
        name: 'TypeError',
        message: new RegExp(message),
      });
    });

  it('gives the compiler the types of the context and of the client', async () => {
    const typed = defineEngine({
      name: 'typed',
      settings: { limit: 1 },
      durable: false,
      tables: { counts: table<number>() },
      events: { counted: event<number>() },
      commands: {
        add({ counts, after, emit, settings }, amount: number, twice = false) {
          // @ts-expect-error there is no such command
          after(1, 'subtract');
          // @ts-expect-error the event carries a number
          emit('counted', 'one');
          // @ts-expect-error there is no such setting
          void settings.other;
          return (counts.get('') ?? 0) + (twice ? 2 * amount : amount) > settings.limit;
        },
      },
    });
    await using client = use(typed);
    const add: (amount: number) => Promise<boolean> = client.add;
    // @ts-expect-error it takes a number
    const wrong: (amount: string) => unknown = client.add;
    assert.equal(add, wrong);
    // @ts-expect-error there is no such event
    assert.throws(() => client.on('other', () => undefined), /typed has no event other/);
  });

  it('lets the options name a command although no query takes its context', () => {
    const { commands } = defineEngine({
      name: 'typed',
      tables: { counts: table<number>() },
      schemas: { reset: [], version: [] },
      returns: { reset: { type: 'boolean' } },
      cron: { reset: '0 3 * * *' },
      maxAttempts: { reset: 3 },
      commands: { reset: ({ counts }) => counts.delete('') },
      queries: { version: () => 1 },
    });
    assert.ok(commands.includes('reset'));
  });

  const tableMistakes: Record<string, object> = {
    'it needs either "tables" or "state"': { state: () => ({}) },
    'tables.rows must come from table': { tables: { rows: new Map() } },
    'choose another name for the table': { tables: { now: table() } },
    '"index" is not one of the lists': { tables: { rows: table({ index: ['a'] } as object) } },
    'has two indexes on the same fields': { tables: { rows: table({ indexes: ['a'], unique: [['a']] }) } },
    'a migration needs the functions': {
      tables: { rows: table({ migrations: [{ up: Number }] } as object) },
    },
    'every client has a member "migrate"': { commands: { migrate: () => 1 } },
    'get is internal and public': { commands: { get: () => 1 }, internal: { get: () => 1 } },
    '"durable" must be true or false': { durable: 'false' },
    'is durable, so this must be too': {
      durable: false,
      upgrade: { from: defineEngine({ ...least, durable: true }), migrate: () => ({}) },
    },
  };
  for (const [message, mistake] of Object.entries(tableMistakes))
    it(`says of tables that ${message}`, () =>
      assert.throws(
        () => defineEngine({ name: 'least', tables: {}, commands: {}, ...mistake }),
        new RegExp(message),
      ));

  const withAction = { name: 'least', tables: {}, commands: {}, actions: { send: () => undefined } };
  const maps =
    'tables commands queries internal actions actionOptions cron maxAttempts queryTimeout schemas returns events settings inject';
  for (const key of maps.split(' '))
    it(`refuses "${key}" unless it is an object with entries by name`, () => {
      for (const value of [3, true, 'send', () => 3, new Map([['send', 3]])])
        assert.throws(
          () => defineEngine({ ...withAction, [key]: value }),
          new RegExp(`"${key}" must be an object`),
        );
    });

  it('refuses a number as the options of an action, and accepts options that a condition has turned off', () => {
    const define = (options: object): unknown => defineEngine({ ...withAction, ...options });
    assert.throws(() => define({ actionOptions: { send: 5000 } }), /the options of send are/);
    define({ cron: false, maxAttempts: undefined, actionOptions: { send: false } });
  });

  it('gives the compiler the types of tables, indexes and timers, and hides internal commands', async () => {
    const typed = defineEngine({
      name: 'typed',
      tables: { users: table<{ age: number; city: string }>({ indexes: ['age', ['city', 'age']] }) },
      internal: {
        expire({ users, after }, id: string) {
          after(1, 'expire', id);
          // @ts-expect-error there is no such command
          after(1, 'other');
          users.delete(id);
        },
      },
      commands: {
        add({ users, after }, id: string) {
          // @ts-expect-error it takes a string
          after(1, 'expire', 5);
          // @ts-expect-error a field is missing
          users.set(id, { age: 1 });
          // @ts-expect-error the index has numbers
          users.by('age').get('1');
          users.by('city', 'age').range({ prefix: ['Oslo'] });
          return after(1, 'expire', id);
        },
      },
      // @ts-expect-error a query cannot write
      queries: { drop: ({ users }) => users.clear() },
    });
    await using client = use(typed);
    const add: (id: string) => Promise<number> = client.withOptions({ timeout: 1 }).add;
    // @ts-expect-error it is internal
    assert.deepEqual([typeof add, client.expire], ['function', undefined]);
    // @ts-expect-error there is no such option
    assert.throws(() => client.withOptions({ idempotency: 'a' }), /"idempotency" is not one of/);
  });

  it('lets the compiler refuse async handlers, and accept generic and untyped results', () => {
    const base = { name: 'typed', tables: { rows: table<number>() } };
    const refused = [
      // @ts-expect-error it is async
      () => defineEngine({ ...base, commands: { one: () => 1, size: async ({ rows }) => rows.size } }),
      // @ts-expect-error it is async
      () => defineEngine({ ...base, commands: {}, queries: { size: async ({ rows }) => rows.size } }),
      // @ts-expect-error it is async
      () => defineEngine({ ...base, internal: { size: async ({ rows }) => rows.size }, commands: {} }),
    ];
    for (const define of refused) assert.throws(define, /size must be a synchronous function/);
    const generic = <T, Q extends Record<string, () => unknown>>(queries: Q) =>
      defineEngine({
        name: 'typed',
        tables: { rows: table<T>() },
        internal: { parse: () => JSON.parse('1'), fail: () => assert.fail() },
        commands: { get: ({ rows }) => rows.get('a'), echo: (_, value: T) => value, rule: () => ({ if: 1 }) },
        queries,
      });
    assert.deepEqual(generic({ one: () => 1 }).queries, ['one']);
  });

  it('lets the compiler accept internal commands and actions below their callers', () => {
    const { commands } = defineEngine({
      name: 'typed',
      tables: { rows: table<number>() },
      commands: {
        add({ after }, key: string) {
          after(1, 'forget', key);
          after(1, 'mail', key);
          // @ts-expect-error there is no such command
          after(1, 'other');
        },
      },
      actions: { mail: ({ call }, key: string) => call('forget', key) },
      internal: { forget: ({ rows }, key: string) => rows.delete(key) },
    });
    assert.deepEqual(commands, ['add', 'migrate']);
  });

  it('has a client that fails at once if there is no daemon, and after it is closed', async () => {
    const client = use(defineEngine(least), { path: new URL('absent.sock', import.meta.url).pathname });
    await assert.rejects(client.call('any'), { code: 'COTERIE_E_CLIENT_ABSENT', mayHaveTakenEffect: false });
    await client.close();
    await assert.rejects(client.call('any'), { code: 'COTERIE_E_CLIENT_CLOSED' });
  });
});

describe('the values of a defined engine', () => {
  it('come back as they were, through UTF-8 and in one line', () => {
    const text = fc.string({ unit: fc.constantFrom('a', '\n', '"', '\ud800', '\u2028', '😀', '\0') });
    const values = [text, fc.double(), fc.uint8Array(), fc.constantFrom(undefined, null, true)];
    const anything = fc.anything({
      key: text,
      values,
      withMap: true,
      withSet: true,
      withBigInt: true,
      withNullPrototype: true,
    });
    fc.assert(
      fc.property(anything, (value) => {
        const line = writeValue(value);
        assert.ok(!line.includes('\n'));
        assert.deepEqual(readValue(Buffer.from(line).toString()), value);
      }),
      { seed: 1, numRuns: 500 },
    );
  });

  it('have the format that stores and other nodes have', () => {
    const row = { at: new Date(5), big: 2n ** 64n, none: undefined, odd: [NaN, -0] };
    const state = {
      rows: new Map([['a', row]]),
      all: new Set([row]),
      bytes: [Buffer.from('hi'), Uint8Array.of(1)],
    };
    const text =
      '[{"rows":1,"all":8,"bytes":9},["Map",2,3],"a",{"at":4,"big":6,"none":-1,"odd":7},["Leaf",5],"D5",' +
      '["BigInt","18446744073709551616"],[-3,-6],["Set",3],[10,12],["Leaf",11],"BaGk=",["Leaf",13],"UAQ=="]';
    assert.equal(writeState(state), text);
    assert.deepEqual(readState(text), state);
    assert.deepEqual([undefined, ['a', { b: 1 }], [1n]].map(writeValue), [
      '',
      'j["a",{"b":1}]',
      '[[1],["BigInt","1"]]',
    ]);
  });

  it('are plain data within the limits', () => {
    const cycle: unknown[] = [];
    cycle.push(cycle);
    class Own extends Map {}
    const refused = [
      cycle,
      new Own(),
      /x/,
      new Error('x'),
      Symbol('x'),
      new Float32Array(1),
      '€'.repeat(400_000),
    ];
    for (const value of refused)
      assert.throws(() => writeValue([value]), /not plain data|levels deep|more than/);
  });

  it('are refused with the field, the class and a remedy', () => {
    class ZonedDate extends Date {}
    const refused: [unknown, string][] = [
      [Object.create({ [Symbol.toStringTag]: 'Decimal' }), 'an instance of Decimal'],
      [new URL('http://localhost'), 'an instance of URL'],
      [Object.create({}), 'an object whose __proto__ was set'],
      [Object.create(Object.create(null) as object), 'an object whose __proto__ was set'],
    ];
    for (const write of [writeValue, toTypedJson])
      for (const [price, what] of refused)
        assert.throws(() => write(['order', { items: [{}, { price }] }]), {
          name: 'TypeError',
          message: `${what} is not plain data, in the field items[1].price: convert it to a string, a number or a plain object`,
        });
    assert.throws(() => writeValue({ by: new Map([['a', new ZonedDate()]]) }), /ZonedDate .* field by\.a:/);
  });

  const many = (count: number, item: (n: number) => unknown): unknown[] =>
    Array.from({ length: count }, (_, n) => item(n));
  const hostile: Record<string, unknown> = {
    'a cycle': [[0]],
    'deep nesting': [...many(50_000, (n) => [n + 1]), 0],
    'a billion laughs': [...many(60, (n) => [n + 1, n + 1]), 0],
    'a huge sparse array': [[-7, 2 ** 32 - 1]],
    'many copies of long bytes': [
      many(20_000, (n) => n + 2),
      'B'.padEnd(400_000, 'A'),
      ...many(20_000, () => ['Leaf', 1]),
    ],
    'a prototype': JSON.parse('[{"__proto__":1},{}]'),
    'a regular expression': [['RegExp', '(a+)+$']],
    'a date in local time': [['Date', 'Jan 1 2000']],
    'a boxed number': [['Object', 1], 1],
  };
  for (const [what, value] of Object.entries(hostile))
    it(`are refused with ${what}`, () => assert.throws(() => readValue(JSON.stringify(value))));

  it('are refused in JSON with deep nesting or a prototype', () => {
    assert.throws(() => readValue(`j${'['.repeat(200_000)}${']'.repeat(200_000)}`), RangeError);
    assert.throws(() => readValue('j{"__proto__":{}}'), /__proto__/);
  });
});
