import assert from 'node:assert/strict';
import { createHmac, hkdfSync } from 'node:crypto';
import { Datagrams, type Datagram } from '../dist/discovery/datagram.js';
import { FIRST_SPARE } from '../dist/discovery/report.js';
import { MAX_SIZE, MAX_SPARES } from '../dist/discovery/roster.js';

const [KEY, OTHER_KEY] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const CLAIM = { id: 2, term: 3, since: 4, replica: 'holder', address: '10.0.0.2', released: false };
const SENDER = { to: 'you', sequence: 7, replica: 'me', address: '10.0.0.1', quorate: [1, 2] };
const BARE: Datagram = { ...SENDER, claims: [CLAIM] };
const DATAGRAM: Datagram = { ...BARE, phase: 'waits', turn: 2, size: 3 };

/** An IPv6 address of this length. */
const addressOf = (length: number): string => 'fe80::1%'.padEnd(length, 'e');

/** For each kind of field, the values at both sides of its limits. */
const NAMES = { valid: ['', 'a-_0'.repeat(4)], invalid: ['a'.repeat(17), 'a b', 'a\n', 5, null] };
const COUNTS = { valid: [0, Number.MAX_SAFE_INTEGER], invalid: [-1, 0.5, 2 ** 53, '1', null] };
const ADDRESSES = { valid: ['::1', addressOf(45)], invalid: [addressOf(46), 'localhost', ['::1'], null] };
const IDS = {
  valid: [1, MAX_SIZE, FIRST_SPARE, FIRST_SPARE + MAX_SPARES - 1],
  invalid: [0, MAX_SIZE + 1, FIRST_SPARE - 1, FIRST_SPARE + MAX_SPARES, 1.5, '1'],
};

describe('a datagram of discovery', () => {
  const codec = (): Datagrams => new Datagrams('shop', KEY);
  const passed = (parts: object): Datagram | undefined =>
    codec().decode(codec().encode({ ...DATAGRAM, ...parts }));

  function signed(text: string): Buffer {
    const secret = Buffer.from(hkdfSync('sha256', KEY, 'shop', 'coterie discovery', 32));
    return Buffer.concat([createHmac('sha256', secret).update(text).digest(), Buffer.from(text)]);
  }

  const HEAD = '"you",7,"me","10.0.0.1"';
  const ROW = '[2,3,4,"holder","10.0.0.2",false]';

  it('has the layout that other releases read', () => {
    const bytes = signed(`[1,${HEAD},[1,2],[${ROW}],"waits",2,3]`);
    assert.deepEqual([codec().encode(DATAGRAM), codec().decode(bytes)], [bytes, DATAGRAM]);
    assert.deepEqual(codec().decode(signed(`[1,${HEAD},[1,2],[${ROW}]]`)), BARE);
  });

  it('counts only in its cluster, and with its key as the primary or secondary one', () => {
    const bytes = new Datagrams('shop', KEY, OTHER_KEY).encode(DATAGRAM);
    const accepts = (...args: ConstructorParameters<typeof Datagrams>): boolean =>
      new Datagrams(...args).decode(bytes) !== undefined;
    assert.deepEqual([accepts('shop', KEY), accepts('shop', OTHER_KEY, KEY)], [true, true]);
    assert.deepEqual(
      [accepts('bank', KEY), accepts('shop', OTHER_KEY), accepts('shop', undefined)],
      [false, false, false],
    );
  });

  it('is dropped if any byte is changed, or if it is cut off', () => {
    const datagrams = codec();
    const bytes = datagrams.encode(DATAGRAM);
    for (const [at, byte] of bytes.entries()) {
      assert.equal(datagrams.decode(Buffer.from(bytes).fill(byte ^ 1, at, at + 1)), undefined);
      assert.equal(datagrams.decode(bytes.subarray(0, at)), undefined);
    }
  });

  it('is dropped if it is signed, but has another version or shape', () => {
    for (const text of [
      ...['', '[', '{}', 'null', `[2,${HEAD},[],[]]`, `[1,${HEAD},1,[]]`, `[1,${HEAD},[],1]`],
      `[1,${HEAD},[],[${ROW},null]]`,
    ])
      assert.equal(codec().decode(signed(text)), undefined, text);
  });

  const inClaim = (field: string) => (value: unknown) => ({ claims: [CLAIM, { ...CLAIM, [field]: value }] });
  for (const [field, { valid, invalid }, partsOf] of [
    ['recipient', NAMES, (to) => ({ to })],
    ['sequence', COUNTS, (sequence) => ({ sequence })],
    ['sender', NAMES, (replica) => ({ replica })],
    ['address', ADDRESSES, (address) => ({ address })],
    ['ring member', IDS, (id) => ({ quorate: [1, id] })],
    ['id of a claim', IDS, inClaim('id')],
    ['term of a claim', COUNTS, inClaim('term')],
    ['time of a claim', COUNTS, inClaim('since')],
    ['holder of a claim', NAMES, inClaim('replica')],
    ['address of a claim', ADDRESSES, inClaim('address')],
    ['release of a claim', { valid: [true, false], invalid: [0, null] }, inClaim('released')],
  ] satisfies [string, Record<'valid' | 'invalid', unknown[]>, (value: unknown) => object][])
    it(`counts only with a valid ${field}`, () => {
      for (const value of valid) assert.deepEqual(passed(partsOf(value)), { ...DATAGRAM, ...partsOf(value) });
      for (const value of invalid) assert.equal(passed(partsOf(value)), undefined, JSON.stringify(value));
    });

  it('counts without its phase, turn and size if one of them is invalid', () => {
    assert.deepEqual(passed({ turn: 0 }), { ...DATAGRAM, turn: 0 });
    for (const parts of [{ phase: 'later' }, { turn: MAX_SIZE + 1 }, { size: -1 }])
      assert.deepEqual(passed(parts), BARE);
  });
});
