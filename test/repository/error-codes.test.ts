import assert from 'node:assert/strict';
import { jwt } from '@coterie/http';
import { remote } from '@coterie/http/client';
import { bytes, extend, list, rest, token } from '@coterie/sdk';
import { defineEngine, table, use } from '@coterie/sdk/define';
import { describeError } from '@coterie/sdk/host';
import { fromTypedJson } from '@coterie/sdk/portable';

const CODE = 'COTERIE_E_ARGUMENT';
const tally = defineEngine({ name: 'tally', tables: { sums: table<number>() }, commands: {} });
const urls = ['http://127.0.0.1:1'];

const MISTAKES: Readonly<Record<string, readonly [typeof TypeError, () => unknown]>> = {
  'a definition without a name': [TypeError, () => defineEngine({} as never)],
  'an invalid first state': [
    TypeError,
    () => defineEngine({ name: 'a', durable: false, state: () => 1 as never, commands: {} }),
  ],
  'a misspelt call option': [TypeError, () => use(tally).withOptions({ timout: 1 } as never)],
  'an identity without an id': [TypeError, () => use(tally).withOptions({ auth: {} as never })],
  'a negative timeout': [RangeError, () => use(tally, {}, { timeout: -1 })],
  'JWTs without an issuer': [TypeError, () => jwt({ key: 'x' } as never)],
  'an unusable key for JWTs': [TypeError, () => jwt({ key: 'x', issuer: 'a', audience: 'b' })],
  'a remote client without URLs': [TypeError, () => remote({ engine: 'a', urls: [], token: 'x' })],
  'a remote client with a negative timeout': [
    RangeError,
    () => remote({ engine: 'a', urls, token: 'x', timeout: -1 }),
  ],
  'an impossible layout': [TypeError, () => list(rest)],
  'a value that does not fit its field': [
    RangeError,
    () => bytes(2).encode(new Uint8Array(3), new DataView(new ArrayBuffer(8)), 0),
  ],
  'an extension of an ordinary token': [TypeError, () => extend(token('a') as never, { useValue: 1 })],
  'an unknown typed value': [TypeError, () => fromTypedJson('{"$":"Nothing"}')],
};

describe('A wrong argument', () => {
  for (const [mistake, [type, make]] of Object.entries(MISTAKES))
    it(`is a ${type.name} with a code: ${mistake}`, () => {
      assert.throws(make, { name: type.name, code: CODE });
    });

  it('has a code that is explained', () => {
    assert.match(describeError(CODE)?.remedy ?? '', /Correct the argument/);
  });
});
