import assert from 'node:assert/strict';
import { parsePlainJson, toPlainJson } from '../dist/wire/plain-json.js';

describe('Plain JSON', () => {
  const nest = (value: unknown, depth: number): unknown =>
    depth === 0 ? value : [1, { a: 'b', inner: nest(value, depth - 1) }];

  for (const depth of [0, 1, 30])
    it(`converts each type that JSON lacks below ${2 * depth} levels`, () => {
      for (const [value, json] of [
        [5n, '5'],
        [new Map([[1, 2]]), [[1, 2]]],
        [new Set(['a']), ['a']],
        [Buffer.from('ab'), 'YWI='],
        [Uint8Array.of(97, 98), 'YWI='],
        [new Date(0), '1970-01-01T00:00:00.000Z'],
        [{ toJSON: () => 5n }, '5'],
      ])
        assert.equal(toPlainJson(nest(value, depth)), JSON.stringify(nest(json, depth)));
    });

  it('refuses a number that would be rounded or would overflow, and no other', () => {
    for (const text of ['9007199254740993', '[-1e999]', '{"a":1.5E+400}'])
      assert.throws(() => parsePlainJson(text), RangeError, text);
    for (const text of ['9007199254740991', '1e300', '"9007199254740993 1e999"'])
      assert.equal(parsePlainJson(text), JSON.parse(text));
  });

  it('accepts a fraction as exact if it is within one part in 10^18 of its double', () => {
    // The double 19.99 is 19.9899999999999984368…
    for (const text of [
      '19.989999999999998436',
      '19.989999999999998417',
      '-19.989999999999998456',
      '1.9989999999999998439e+01',
      '0.99999999999999999999',
    ])
      assert.equal(parsePlainJson(text, { exact: true }), JSON.parse(text));
    for (const text of [
      '19.989999999999998416',
      '19.989999999999998457',
      '1.000000000000000001',
      '1.0000000000000000001e19',
      '10000000000000000001.0',
      '1e-999999999',
    ])
      assert.throws(() => parsePlainJson(text, { exact: true }), RangeError, text);
  });
});
