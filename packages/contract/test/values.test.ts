import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import * as sdk from '@coterie/contract';
import { encodeValue } from '@coterie/contract/client';
import { json } from '@coterie/contract/json';

const { u8, i8, u16, i16, u32, i32, u64, i64, f64, safeU64, slot, struct, list, array, bytes, raw } = sdk;

function roundTrip(codec: sdk.Codec<unknown>, value: unknown): unknown {
  const encoded = encodeValue(codec, value, 'it');
  const decoded = codec.decode(new DataView(encoded.buffer), 0, encoded.length);
  assert.ok(decoded.ok);
  return decoded.value;
}

describe('encodeValue', () => {
  const edges = [0, 7, 8, 15, 16, 31, 32, 53, 63, 64].flatMap((bits) =>
    [-1n, 0n].flatMap((step) => [2n ** BigInt(bits) + step, -(2n ** BigInt(bits)) + step]),
  );
  const anything = fc.oneof(
    fc.constantFrom<unknown>(
      ...edges,
      ...edges.map(Number),
      NaN,
      Infinity,
      0.5,
      '1',
      true,
      null,
      undefined,
      {},
    ),
    fc.uint8Array({ maxLength: 3 }),
    fc.string({ maxLength: 3 }),
  );
  const fields: Record<string, sdk.Field<unknown>> = {
    ...{ u8, i8, u16, i16, u32, i32, u64, i64, f64, safeU64 },
    slot: slot(u32),
    bytes: bytes(2),
    boundedBytes: sdk.boundedBytes(u8, 4),
    boundedString: sdk.boundedString(u8, 4),
    cstring: sdk.cstring(4),
  };

  for (const [name, field] of Object.entries(fields))
    it(`refuses what ${name} would not read back, also in structs, lists and arrays`, () => {
      const outcomes = new Set<string>();
      const nested = struct({ count: u8, items: array(field, 2, 'count'), more: list(field) });
      const property = fc.property(anything, (value) => {
        for (const [codec, given] of [
          [field, value],
          [nested, { items: [value], more: [] }],
          [nested, { items: [], more: [value] }],
        ] as const) {
          try {
            assert.deepEqual(roundTrip(codec, given), given);
            outcomes.add('written');
          } catch (error) {
            if (!(error instanceof TypeError || error instanceof RangeError)) throw error;
            outcomes.add('refused');
          }
        }
      });
      fc.assert(property, { seed: 1, numRuns: 400 });
      assert.equal(outcomes.size, 2);
    });

  it('takes the least and the greatest value of each integer', () => {
    const ranges = [
      [u8, 0, 255],
      [i8, -128, 127],
      [u16, 0, 65535],
      [i16, -32768, 32767],
      [u32, 0, 2 ** 32 - 1],
      [i32, -(2 ** 31), 2 ** 31 - 1],
      [safeU64, 0, 2 ** 53 - 1],
      [u64, 0n, 2n ** 64n - 1n],
      [i64, -(2n ** 63n), 2n ** 63n - 1n],
    ] as const;
    for (const [field, ...ends] of ranges) for (const end of ends) assert.equal(roundTrip(field, end), end);
  });

  it('names the field at fault', () => {
    const Order = struct({ lines: list(struct({ amount: u16 })) });
    assert.throws(() => encodeValue(Order, { lines: [{ amount: 1 }, { amount: -1 }] }, 'order'), {
      message: 'order: lines[1].amount: expected an integer from 0 to 65535, got -1',
    });
    assert.throws(() => roundTrip(raw, { a: 1 }), /expected a Uint8Array/);
    assert.throws(() => roundTrip(sdk.f32, 1e39), /in the range/);
  });

  it('takes any JSON without a schema, and nothing that JSON would lose', () => {
    for (const value of [null, 0, '', { a: [1, { b: false }] }])
      assert.deepEqual(roundTrip(json(), value), value);
    assert.deepEqual(roundTrip(json(), { optional: undefined }), {});
    const circular: unknown[] = [];
    circular.push(circular);
    for (const value of [
      NaN,
      { a: Infinity },
      [undefined],
      undefined,
      1n,
      new Map(),
      new Uint8Array(1),
      circular,
    ])
      assert.throws(() => roundTrip(json(), value), TypeError);
  });

  it('checks JSON against its schema as a reader gets it', () => {
    const Short = json({ type: 'string', maxLength: 24 });
    assert.equal(roundTrip(Short, new Date(0)), '1970-01-01T00:00:00.000Z');
    assert.throws(() => roundTrip(Short, 'x'.repeat(25)), /more than 24 characters/);
  });

  it('asks a codec of the program to read what it has written', () => {
    const own: sdk.Codec<number> = {
      size: () => 1,
      encode: (value, into, offset) => u8.encode(value, into, offset),
      decode: (from, offset) =>
        from.getUint8(offset) === 0 ? { ok: false, reason: 'zero' } : { ok: true, value: 1 },
    };
    assert.equal(roundTrip(own, 1), 1);
    assert.throws(() => encodeValue(own, 0, 'it'), /it: zero/);
  });
});
