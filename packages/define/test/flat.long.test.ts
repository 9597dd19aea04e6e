import assert from 'node:assert/strict';
import { attempt } from '@coterie/contract';
import fc from 'fast-check';
import { RARE, parseFlat, writeFlat } from '../dist/wire/flat.js';
import {
  copyOf,
  readState,
  readValue,
  writeQuickly,
  writeState,
  writeUnshared,
  writeValue,
} from '../dist/wire/values.js';

const text = fc.string({ unit: fc.constantFrom(...'aD1<"\\\n\t\0\u2028\u2029é😀', '\ud800'), maxLength: 3 });
/** After a name with a backslash, `JSON.parse` of Node.js 24 can misread other escaped names (nodejs/node#63785). */
const safeText = text.filter((name) => !name.includes('\\'));
const name = fc.oneof(safeText, fc.constantFrom('0', '7', 'toJSON', 'constructor', 'then', 'length'));
const ordinaryLeaf = fc.oneof(
  text,
  fc.constantFrom(undefined, null, true, false, 0, 1, -1, 1.5, 1e21, 'D1', 'Leaf', 1n, -(2n ** 70n)),
  fc.constantFrom(0, 1, NaN).map((time) => new Date(time)),
  fc.uint8Array({ maxLength: 2 }).chain((bytes) => fc.constantFrom(bytes, Buffer.from(bytes))),
);

/** @param hasRare whether to include the values that the fast path leaves to devalue */
function values(hasRare: boolean): fc.Arbitrary<unknown> {
  return fc
    .letrec((tie) => {
      const any = tie('any');
      const defined = any.filter((value) => value !== undefined);
      const rare = [
        fc.constantFrom(NaN, Infinity, -0),
        fc.sparseArray(any, { maxLength: 30, maxNumElements: 2 }),
        fc.array(fc.tuple(text, any), { maxLength: 2 }).map((entries) => new Map(entries)),
        fc.array(text, { maxLength: 2 }).map((items) => new Set(items)),
        fc.dictionary(name, any, { maxKeys: 2 }),
      ];
      return {
        any: fc.oneof(
          { maxDepth: 3 },
          ordinaryLeaf,
          fc.array(defined, { maxLength: 3 }),
          fc.dictionary(name, any, { maxKeys: 4, noNullPrototype: true }),
          defined.map((shared) => ({ billing: shared, shipping: [shared] })),
          ...(hasRare ? rare : []),
        ),
      };
    })
    .any.map((value) => ({ value, at: new Date(5) }));
}

/** Two values have the same text only if they also share the same objects. */
const same = (actual: unknown, expected: unknown): void =>
  assert.equal(writeState(actual), writeState(expected));

describe("the fast path for devalue's format", () => {
  it('handles ordinary values itself, with the same bytes and results as devalue', () =>
    fc.assert(
      fc.property(values(false), (value) => {
        const expected = writeState(value);
        assert.equal(writeFlat(value, 'all'), expected);
        assert.equal(writeFlat(value, 'primitives'), writeState(copyOf(value)));
        same(parseFlat(expected), value);
      }),
      { numRuns: 1000 },
    ));

  it('finds the repeated parts of a value of any size', () =>
    fc.assert(
      fc.property(fc.array(values(false), { minLength: 5, maxLength: 30 }), (items) => {
        const value = [items, items[0]];
        assert.equal(writeFlat(value, 'all'), writeState(value));
        assert.equal(writeFlat(value, 'primitives'), writeState(copyOf(value)));
      }),
      { numRuns: 200 },
    ));

  it('gives the same bytes and results for all plain data', () =>
    fc.assert(
      fc.property(values(true), (value) => {
        assert.equal(writeValue(value), writeState(value));
        assert.equal(writeUnshared(value), writeState(copyOf(value)));
        same(readValue(writeState(value)), value);
        same(readState(writeQuickly(value)), copyOf(value));
      }),
      { numRuns: 1000 },
    ));

  it('accepts a damaged text only if devalue reads the same value from it', () => {
    const position = fc.constantFrom<unknown>(-7, -3, -2, -1, 0, 1, 1, 2, 2, 3, 4, 0.5, '1', null);
    const part = fc.oneof(
      fc.constantFrom<unknown>('D1', 'BAA==', 1, null),
      fc.array(position, { maxLength: 3 }),
      fc.tuple(fc.constantFrom('Leaf', 'BigInt', 'Date', 'Set', 'RegExp'), position),
      fc.dictionary(fc.constantFrom('a', 'b', '__proto__'), position),
    );
    let accepted = 0;
    fc.assert(
      fc.property(fc.array(part, { maxLength: 5 }), (parts) => {
        const damaged = JSON.stringify(parts);
        const [value = RARE] = attempt(() => [parseFlat(damaged)]) ?? [];
        if (value === RARE) return;
        accepted++;
        assert.deepEqual(value, readState(damaged));
      }),
      { numRuns: 5000 },
    );
    assert.ok(accepted > 500);
  });

  it('does not refuse an answer that fits only if its repeated parts are written once', () => {
    const value = [new Date(0), ...Array<number>(200_000).fill(123_456)];
    assert.equal(writeQuickly(value), writeState(value));
    assert.throws(() => writeQuickly([value, [...value], [...value]]), {
      message: /more than 1000000 bytes/,
    });
  });

  it('ignores a field that a library has given all objects', () => {
    const value = { at: new Date(0) };
    const expected = writeState(value);
    Reflect.set(Object.prototype, 'inherited', 0);
    const results = attempt(() => [writeValue(value), readValue(expected)]);
    Reflect.deleteProperty(Object.prototype, 'inherited');
    assert.deepEqual(results, [expected, value]);
  });

  it('refuses a text in which many leaves refer to one long string', () => {
    const leaves = Array.from({ length: 100 }, (_, at) => (at === 0 ? 1 : at + 2));
    const parts = [leaves, ['Leaf', 2], `B${'A'.repeat(100_000)}`, ...leaves.slice(1).map(() => ['Leaf', 2])];
    assert.equal(parseFlat(JSON.stringify(parts)), RARE);
    assert.throws(() => readValue(JSON.stringify(parts)), /too large/);
  });
});
