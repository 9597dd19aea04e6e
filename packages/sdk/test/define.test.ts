import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Logger } from '@coterie/sdk';
import { defineEngine, event, isEngineDefinition, serviceOf, use } from '@coterie/sdk/define';
import { validateManifest } from '@coterie/sdk/manifest';
import { Agenda } from '../dist/define/agenda.js';
import { readState, readValue, writeState, writeValue } from '../dist/define/values.js';

const least = { name: 'least', state: () => ({}), commands: {} };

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
      state: () => ({ count: 0 }),
      events: { counted: event<number>() },
      commands: {
        add({ state, after, emit, settings }, amount: number, twice = false) {
          // @ts-expect-error there is no such command
          after(1, 'subtract');
          // @ts-expect-error the event carries a number
          emit('counted', 'one');
          // @ts-expect-error there is no such setting
          void settings.other;
          return (state.count += twice ? 2 * amount : amount) > settings.limit;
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

describe('the timers of a defined engine', () => {
  it('come in the order of their times and numbers, also after cancelling and saving', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(20), fc.nat(3)), { size: 'large', maxLength: 400 }), (timers) => {
        let agenda = new Agenda();
        const all = timers.map(([due, kept]) => ({ due, kept, id: agenda.add(due, '') }));
        for (const { id, kept } of all) if (kept > 0) agenda.delete(id);
        if (all.length % 2 === 0) agenda = new Agenda(agenda.save());
        for (const { id } of all.filter(({ kept }) => kept === 0).sort((a, b) => a.due - b.due)) {
          assert.equal(agenda.first?.id, id);
          agenda.delete(id);
        }
        assert.equal(agenda.first, undefined);
      }),
      { seed: 1 },
    );
  });
});
