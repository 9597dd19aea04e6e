import assert from 'node:assert/strict';
import { ValueType, value } from '@coterie/contract';
import { integerRange, stepped } from '../dist/ports/database-values.js';

describe('An integer of the database', () => {
  for (const bits of [8, 16, 32, 64] as const)
    for (const name of [`int${bits}`, `uint${bits}`] as const)
      it(`has the range of an ${name}, and wraps around at both ends`, () => {
        const type = ValueType[name];
        const of = (number: bigint): number | bigint => (bits === 64 ? number : Number(number));
        const min = name.startsWith('u') ? 0n : -(2n ** BigInt(bits - 1));
        const max = min + 2n ** BigInt(bits) - 1n;
        assert.deepEqual(integerRange(type), { min: of(min), max: of(max) });
        for (const [from, step, to] of [
          [max, 1, min],
          [min, -1, max],
          [min, 3, min + 3n],
        ] as const)
          assert.deepEqual(stepped({ type, value: of(from) } as never, step), { type, value: of(to) });
      });

  it('is the only kind of value that can be stepped', () =>
    assert.equal(stepped(value.string('1'), 1), undefined));
});
