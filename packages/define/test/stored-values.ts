import fc from 'fast-check';

export const text = fc.string({
  unit: fc.oneof(fc.constantFrom(...'aD1 ,:{}[]'), fc.constantFrom(...'a<"\\\n\0\u2028é\u0122😀', '\ud800')),
  maxLength: 30,
  size: 'max',
});
export const plainText = fc.string({
  unit: fc.constantFrom(...'abD1,:}]é\u0122'),
  maxLength: 30,
  size: 'max',
});
export const jsonLeaf = fc.oneof(
  text,
  plainText,
  fc.constantFrom(null, true, false, 0, -1, 1e21, 1e-7, 2 ** 53, 999_999_999_999_999, 'D1', 'Leaf'),
  fc.integer(),
  fc.tuple(fc.maxSafeInteger(), fc.nat(20)).map(([digits, power]) => digits / 10 ** power),
  fc.tuple(fc.integer(), fc.nat(9)).map(([digits, power]) => digits / 10 ** power),
);
export const typedLeaf = fc.oneof(
  fc.constant(undefined),
  fc.constantFrom(0, -1, 1_767_225_600_000, 8.64e15, NaN).map((time) => new Date(time)),
  fc.uint8Array({ maxLength: 20 }).chain((bytes) => fc.constantFrom(bytes, Buffer.from(bytes))),
);
/** What only devalue reads. */
export const rareLeaf = fc.constantFrom<unknown>(NaN, -0, 5n, new Map([['a', 1]]), new Set(['a']));

export function nested(
  name: fc.Arbitrary<string>,
  ...leaves: fc.Arbitrary<unknown>[]
): fc.Arbitrary<unknown> {
  return fc.letrec((tie) => ({
    any: fc.oneof(
      { maxDepth: 3 },
      fc.oneof(...leaves),
      fc.array(
        tie('any').filter((item) => item !== undefined),
        { maxLength: 3 },
      ),
      fc.dictionary(name, tie('any'), { maxKeys: 4, noNullPrototype: true }),
    ),
  })).any;
}
