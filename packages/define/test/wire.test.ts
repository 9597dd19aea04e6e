import assert from 'node:assert/strict';
import type { Codec, Infer } from '@coterie/sdk';
import * as wire from '../dist/wire/index.js';

type Wire = typeof wire;
type Message = { [Name in keyof Wire]: Wire[Name] extends { decode: unknown } ? Name : never }[keyof Wire];

function encoded<T>(codec: Codec<T>, value: T): string {
  const bytes = Buffer.alloc(codec.size(value));
  codec.encode(value, new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0);
  return bytes.toString('hex');
}

function decoded(codec: Codec<unknown>, hex: string): ReturnType<Codec<unknown>['decode']> {
  const bytes = Buffer.from(hex, 'hex');
  return codec.decode(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0, bytes.length);
}

function pin<Name extends Message>(name: Name, value: Infer<Wire[Name]>, hex: string): void {
  it(`${name} ${JSON.stringify(value, ['kind', 'phase']) ?? ''}, ${hex.length / 2} bytes`, () => {
    const codec = Reflect.get(wire, name) as Codec<unknown>;
    assert.deepEqual(decoded(codec, hex), { ok: true, value });
    assert.equal(encoded(codec, value), hex);
  });
}

function header(
  [representative, sequence]: [number, number],
  now: number,
  version: number,
  seed: number,
  [node, life, client]: [number, number, number],
): wire.StepHeader {
  return { representative, sequence, now, version, seed, session: { node, life, client } };
}

// Released builds have written these bytes. Never change them: their clients, members and journals must keep working.
describe('the released messages of defineEngine', () => {
  const tables = [{ name: 't', shape: 0, indexes: [], since: [], derivations: [] }] as never;
  pin(
    'Hello',
    {
      ring: { sequence: 22, representative: 1 },
      code: { version: 2, gone: false, tables, cron: {}, durable: true },
      clock: { wall: 7 },
    },
    '160000000000000001000000000000007b2276657273696f6e223a322c22676f6e65223a66616c73652c227461626c6573223a5b7b226e616d65223a2274222c227368617065223a302c22696e6465786573223a5b5d2c2273696e6365223a5b5d2c2264657269766174696f6e73223a5b5d7d5d2c2263726f6e223a7b7d2c2264757261626c65223a747275652c22636c6f636b223a7b2277616c6c223a377d7d',
  );
  pin(
    'Attach',
    { callerId: 'program-1', mustBeKnown: false },
    '0000000000000000000000000000000070726f6772616d2d31',
  );
  pin(
    'Attach',
    { callerId: 'program-1', mustBeKnown: true },
    '0100000000000000000000000000000070726f6772616d2d31',
  );
  pin(
    'CallBatch',
    { firstCall: 2, oldestPending: 2, lines: 'j["add",2]\nj["add",3]' },
    '020000000000000002000000000000006a5b22616464222c325d0a6a5b22616464222c335d',
  );
  pin('Leave', undefined, '00000000000000000000000000000000');
  pin('Listen', { events: ['a', 'b'] }, '00000000000000000000000000000000610a62');
  pin('Listen', { events: [] }, '00000000000000000000000000000000');
  pin(
    'QueryRequest',
    { query: 1, call: 'j["get"]', linearizable: false },
    '010000000000000000000000000000006a5b22676574225d',
  );
  pin(
    'QueryRequest',
    { query: 2, call: 'j["get"]', linearizable: true },
    '020000000000000000000000000000005e6a5b22676574225d',
  );
  pin(
    'WatchRequest',
    { kind: 'begin', watch: 1, call: 'j["get"]' },
    '010000000000000000000000000000006a5b22676574225d',
  );
  pin(
    'WatchRequest',
    { kind: 'begin', watch: 1, call: 'j[]', readsRepeats: true },
    '010000000000000001000000000000006a5b5d',
  );
  pin('WatchRequest', { kind: 'end', watch: 1 }, '01000000000000000000000000000000');
  pin('ScanRequest', { prefix: 'm', after: '', limit: 2 }, '020000000000000000000000000000006d09');
  pin('ScanRequest', { prefix: 'c', after: 'c', limit: 1 }, '01000000000000000000000000000000630963');
  pin(
    'ScanPage',
    { pairs: [['m', '{"revision":3,"now":1700000007833}']], hasMore: false },
    '010000000000000000000000000000006d097b227265766973696f6e223a332c226e6f77223a313730303030303030373833337d',
  );
  pin(
    'ScanPage',
    { pairs: [['csprogram-1\u0001', '["program-1",2,null,1700000003919,5,["=j10"]]']], hasMore: true },
    '01000000000000000100000000000000637370726f6772616d2d3101095b2270726f6772616d2d31222c322c6e756c6c2c313730303030303030333931392c352c5b223d6a3130225d5d',
  );
  pin('AnswerBatch', { firstCall: 2, lines: '=j3\n=j6' }, '020000000000000000000000000000003d6a330a3d6a36');
  pin('Again', { firstCall: 5, refusedCalls: 1, waitReason: undefined }, '05000000000000000600000000000000');
  pin(
    'Again',
    { firstCall: 7, refusedCalls: 3, waitReason: 'too many calls wait on the node' },
    '07000000000000000a00000000000000746f6f206d616e792063616c6c732077616974206f6e20746865206e6f6465',
  );
  pin(
    'QueryResult',
    { query: 1, outcome: { kind: 'answered', answer: '=j6' } },
    '010000000000000000000000000000003d6a36',
  );
  pin(
    'QueryRequest',
    { query: 1, call: 'j', linearizable: false, onUnsafe: 'defer' },
    '010000000000000001000000000000006a',
  );
  pin(
    'QueryRequest',
    { query: 1, call: 'j', linearizable: false, onUnsafe: 'ignore' },
    '010000000000000002000000000000006a',
  );
  pin('Deferred', { query: 3 }, '03000000000000000000000000000000');
  pin('Fence', { fence: 2, linearizable: true }, '02000000000000000100000000000000');
  pin('FenceResult', { fence: 2, hasPassed: true }, '02000000000000000100000000000000');
  pin('QueryResult', { query: 3, outcome: { kind: 'unavailable' } }, '03000000000000000000000000000000');
  pin('QueryResult', { query: 7, outcome: { kind: 'waitsForDisks' } }, '07000000000000000200000000000000');
  pin('QueryResult', { query: 7, outcome: { kind: 'waitsForIndex' } }, '07000000000000000100000000000000');
  pin(
    'EventBatch',
    { lines: 'j["a",2]\nj["a",3]' },
    '000000000000000000000000000000006a5b2261222c325d0a6a5b2261222c335d',
  );
  pin('WatchResult', { watch: 1, answer: '=j6' }, '010000000000000000000000000000003d6a36');
  pin('Missed', undefined, '00000000000000000000000000000000');
  pin(
    'Step',
    { ...header([2, 13], 1700000002640, 1, 1147774740, [2, 0, 0]), kind: 'tick', isBarrier: false },
    '0d000000000000005072e5cf8b0100000000000000000000000000000000000002000000000000000100000014a7694402000000000000000000000000000000',
  );
  pin(
    'Step',
    { ...header([1, 9], 1700000000058, 1, 1314598171, [1, 0, 0]), kind: 'tick', isBarrier: true },
    '09000000000000003a68e5cf8b010000010000000000000000000000000000000100000000000000010000001b2d5b4e01000000000000000000000000000000',
  );
  pin(
    'Step',
    {
      ...header([0, 0], 0, 0, 0, [0, 0, 0]),
      kind: 'calls',
      firstCall: 3,
      oldestPending: 2,
      lines: 'j["add",1]',
    },
    '000000000000000000000000000000000300000000000000020000000000000000000000010000000000000000000000000000000000000000000000000000006a5b22616464222c315d',
  );
  pin(
    'Step',
    {
      ...header([1, 17], 1700000003846, 1, 193702272, [1, 574339201, 2]),
      kind: 'attach',
      callerId: 'program-1',
      mustBeKnown: true,
    },
    '11000000000000000677e5cf8b0100000100000000000000000000000000000001000000020000000100000080a98b0b0100000081b83b22020000000000000070726f6772616d2d31',
  );
  pin(
    'Step',
    { ...header([1, 44], 1700000007989, 0, 263997294, [1, 258740887, 2]), kind: 'leave' },
    '2c000000000000003587e5cf8b010000000000000000000000000000000000000100000003000000000000006e47bc0f0100000097126c0f0200000000000000',
  );
  pin(
    'Step',
    { ...header([1, 9], 1700000000015, 1, 3724922783, [1, 0, 0]), kind: 'settings', json: '{}' },
    '09000000000000000f68e5cf8b010000000000000000000000000000000000000100000004000000010000009fcf05de010000000000000000000000000000007b7d',
  );
  pin(
    'Step',
    { ...header([1, 17], 1700000003868, 1, 3548938251, [1, 0, 0]), kind: 'snapshot' },
    '11000000000000001c77e5cf8b010000000000000000000000000000000000000100000005000000010000000b8088d301000000000000000000000000000000',
  );
  pin(
    'Step',
    { ...header([0, 0], 0, 0, 0, [1, 574339201, 1]), kind: 'ended' },
    '0000000000000000000000000000000000000000000000000000000000000000000000000600000000000000000000000100000081b83b220100000000000000',
  );
  pin(
    'Step',
    {
      ...header([1, 9], 1700000000036, 1, 379782069, [1, 574339201, 1]),
      kind: 'validated',
      firstCall: 2,
      oldestPending: 2,
      lines: '=j["add",2]\n=j["add",3]',
    },
    '09000000000000002468e5cf8b01000002000000000000000200000000000000010000000700000001000000b503a3160100000081b83b2201000000000000003d6a5b22616464222c325d0a3d6a5b22616464222c335d',
  );
  pin(
    'Step',
    {
      ...header([1, 44], 1700000007833, 0, 2147501620, [1, 0, 0]),
      kind: 'commit',
      readRevision: 2,
      record:
        '[[[2,258740887,4,4,1]],1,[]]\n=j12\nrt/sn\u0001\tj12\nksl\u0001\taBEk5UXIRmRQ/3HPD+uAlQ=j12\nenc278bd50be34\u0001sl\u0001\t\nb\t119',
    },
    '2c000000000000009986e5cf8b0100000200000000000000000000000000000001000000080000000000000034460080010000000000000000000000000000005b5b5b322c3235383734303838372c342c342c315d5d2c312c5b5d5d0a3d6a31320a72742f736e01096a31320a6b736c01096142456b35555849526d52512f334850442b75416c513d6a31320a656e63323738626435306265333401736c01090a6209313139',
  );
  pin(
    'Step',
    { ...header([1, 44], 1700000007965, 0, 388210149, [1, 0, 0]), kind: 'claim', readRevision: 4 },
    '2c000000000000001d87e5cf8b01000004000000000000000000000000000000010000000900000000000000e59d231701000000000000000000000000000000',
  );

  it('mark commands with their keys', () => {
    const call = 'j["add",1]';
    for (const [line, key, expires] of [
      ['@"k"\tj["add",1]', 'k', undefined],
      ['@["l",1800000000000]\tj["add",1]', 'l', 1_800_000_000_000],
    ] as const) {
      assert.deepEqual(wire.decodeCommand(line), { kind: 'keyed', call, key, expires });
      assert.equal(wire.encodeKeyedCommand({ call, key, expires }), line);
    }
    assert.deepEqual(wire.decodeCommand(call), { kind: 'plain', call });
    for (const key of ['""', '7', '["k",0.5]', '{'])
      assert.deepEqual(wire.decodeCommand(`@${key}\t${call}`), { kind: 'unreadableKey', call });
  });

  it('mark answers, and commands that were checked', () => {
    const failure = { kind: 'FAILED', message: 'no', name: 'Error' } as const;
    const refused = '!{"kind":"FAILED","message":"no","name":"Error"}';
    assert.deepEqual([wire.success('j6'), wire.failure(failure)], ['=j6', refused]);
    assert.deepEqual(['=j6', refused].map(wire.decodeAnswer), [
      { kind: 'value', value: 'j6' },
      { kind: 'failure', failure },
    ]);
    for (const [line, command] of [
      ['=j["add",1]', { kind: 'validated', call: 'j["add",1]' }],
      ['?j["add",1]', { kind: 'unvalidated', call: 'j["add",1]' }],
      [refused, { kind: 'refused', answer: refused }],
    ] as const) {
      assert.deepEqual(wire.decodeCheckedCommand(line), command);
    }
  });
});

describe('the messages of defineEngine about time', () => {
  const blank = header([0, 0], 0, 0, 0, [0, 0, 0]);
  const u64 = (byte: string): string => byte.padEnd(16, '0');
  const step = (kind: string, first: string, second: string): string =>
    `${u64('00').repeat(2)}${u64(first)}${u64(second)}00000000${kind}`.padEnd(
      2 * wire.Step.size({ ...blank, kind: 'leave' }),
      '0',
    );

  pin('Step', { ...blank, kind: 'shift', byMs: 5 }, step('0b', '05', '00'));
  pin('Step', { ...blank, kind: 'shift', byMs: -5 }, step('0b', '05', '01'));
  pin('Step', { ...blank, kind: 'shifted' }, step('0c', '00', '00'));
  pin('Step', { ...blank, kind: 'provisional', isProvisional: true }, step('0d', '01', '00'));
  pin(
    'WallReading',
    { sequence: 1, wall: 2, representative: 3, poll: 4 },
    `${u64('01')}${u64('02')}0300000004000000`,
  );

  it('leave a step of a later release undecoded', () => {
    assert.deepEqual(decoded(wire.Step, step('0e', '00', '00')), {
      ok: true,
      value: { ...blank, kind: 'unknown' },
    });
  });

  it('ignore the clock of a hello that is no time, and refuse a hello that is no JSON', () => {
    const hello = (text: string) =>
      decoded(wire.Hello, u64('00').repeat(2) + Buffer.from(text).toString('hex'));
    const clockIn = (clock: string): unknown =>
      (hello(`{"version":1,"gone":false,"clock":${clock}}`) as { value: wire.Hello }).value.clock;
    assert.deepEqual(clockIn('{"wall":5}'), { wall: 5 });
    for (const clock of [
      'null',
      '{"wall":-1}',
      '{"wall":1e300}',
      '{"wall":5,"running":null}',
      '{"wall":5,"running":{"time":"6"}}',
    ])
      assert.equal(clockIn(clock), undefined, clock);
    assert.deepEqual([hello('{').ok, hello('null').ok], [false, false]);
  });
});
