import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { isSameData } from '../dist/handlers/same-data.js';

describe('The comparison of rows', () => {
  it('agrees with isDeepStrictEqual on values that differ in little', () => {
    const leaves = [
      0,
      -0,
      NaN,
      1,
      1n,
      '1',
      null,
      undefined,
      new Date(0),
      new Date(1),
      Buffer.of(1),
      new Set([1]),
      new Set([2]),
    ];
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 2 },
        fc.constantFrom<unknown>(...leaves),
        fc.array(tie('value'), { maxLength: 2 }),
        fc.dictionary(fc.constantFrom('a', 'b'), tie('value')),
      ),
    }));
    const values = [...fc.sample(value, { seed: 1, numRuns: 200 }), [undefined], Array(1), { 0: 1 }, [1]];
    for (const a of values)
      for (const b of [...values, structuredClone(a)])
        assert.equal(isSameData(a, b), isDeepStrictEqual(a, b));
  });

  it('ignores the order of fields, and ends for cyclic values', () => {
    assert.ok(isSameData({ a: 1, b: 2 }, { b: 2, a: 1 }));
    assert.ok(!isSameData({ a: 1, b: 2 }, { b: 1, a: 2 }));
    const cyclic = (): object => {
      const value = { self: {} };
      return (value.self = value);
    };
    assert.ok(isSameData(cyclic(), cyclic()));
    const [a, b]: [unknown[], unknown[]] = [[], []];
    for (const list of [a, b]) list.push(list);
    assert.ok(isSameData(a, b));
  });
});
