import assert from 'node:assert/strict';
import fc from 'fast-check';
import { ShapedReader, UNREAD } from '../dist/wire/shaped-reader.js';
import { USES_BEFORE_GENERATING, forgetShapes } from '../dist/wire/shapes.js';
import { readState, writeQuickly, writeState, writeUnshared, writeValue } from '../dist/wire/values.js';
import { jsonLeaf, nested, rareLeaf, typedLeaf } from './stored-values.js';

const read = (text: string): unknown => new ShapedReader(text).read();
const ordinaryName = fc.constantFrom(
  'a',
  'ab',
  'abcdefg',
  '',
  '0',
  '7',
  '-1',
  'length',
  'é😀',
  "'];throw 1;//",
  '${a}',
);
const hostileName = fc.constantFrom(
  '__proto__',
  'constructor',
  'toString',
  '"',
  '"});throw 1;//',
  '\n',
  '\ud800',
);

/** JSON as text, so that a name can occur twice, and integer-like names can come in any order. */
function jsonWith(name: fc.Arbitrary<string>): fc.Arbitrary<string> {
  return fc.letrec<{ any: string }>((tie) => ({
    any: fc.oneof(
      { maxDepth: 3 },
      jsonLeaf.map((leaf) => JSON.stringify(leaf)),
      fc.array(tie('any'), { maxLength: 3 }).map((items) => `[${items.join()}]`),
      fc
        .array(fc.tuple(name, tie('any')), { maxLength: 4 })
        .map((fields) => `{${fields.map(([key, value]) => `${JSON.stringify(key)}:${value}`).join()}}`),
    ),
  })).any;
}

/** Reads the text before and after its constructors have been generated. */
function readings(text: string): unknown[] {
  forgetShapes();
  const all = Array.from({ length: USES_BEFORE_GENERATING + 1 }, () => read(text));
  return [all[0], all.at(-1)];
}

function sameAsJson(value: unknown, json: string): void {
  assert.deepEqual(value, JSON.parse(json));
  assert.equal(JSON.stringify(value), JSON.stringify(JSON.parse(json)), 'the order of the fields');
}

describe('the reader for repeated shapes', () => {
  after(forgetShapes);

  it('reads JSON as JSON.parse does, with duplicate and integer-like names', () =>
    fc.assert(
      fc.property(jsonWith(ordinaryName), (json) =>
        readings(`j${json}`).forEach((value) => sameAsJson(value, json)),
      ),
      { numRuns: 1000 },
    ));

  it('reads JSON with hostile names as JSON.parse does, or gives up', () =>
    fc.assert(
      fc.property(jsonWith(fc.oneof(ordinaryName, hostileName)), (json) => {
        for (const value of readings(`j${json}`)) if (value !== UNREAD) sameAsJson(value, json);
      }),
      { numRuns: 1000 },
    ));

  it('takes no damaged text that JSON.parse would refuse or read differently', () =>
    fc.assert(
      fc.property(
        jsonWith(ordinaryName),
        fc.nat(),
        fc.nat(2),
        fc.constantFrom('', ...'{}[],:"\\-+.eE0 \0\n'),
        (json, place, cut, inserted) => {
          forgetShapes();
          read(`j${json}`);
          const at = place % (json.length + 1);
          const damaged = json.slice(0, at) + inserted + json.slice(at + cut);
          const value = read(`j${damaged}`);
          if (value !== UNREAD) sameAsJson(value, damaged);
        },
      ),
      { numRuns: 10_000 },
    ));

  it('reads rows with dates, bytes and undefined fields as devalue does', () =>
    fc.assert(
      fc.property(nested(ordinaryName, jsonLeaf, typedLeaf), (value) => {
        const row = { value, at: new Date(5), again: new Date(5) };
        for (const text of [writeUnshared(row), writeQuickly(row)])
          for (const result of readings(text)) assert.equal(writeState(result), writeState(readState(text)));
      }),
      { numRuns: 500 },
    ));

  it('reads rare types and shared objects as devalue does, or gives up', () =>
    fc.assert(
      fc.property(nested(ordinaryName, jsonLeaf, typedLeaf, rareLeaf), fc.boolean(), (value, isShared) => {
        const text = writeValue({ value, again: isShared && value, at: new Date(5) });
        for (const result of readings(text))
          if (result !== UNREAD) assert.equal(writeState(result), writeState(readState(text)));
      }),
      { numRuns: 500 },
    ));

  it('gives up on deep nesting, on a huge text, and on many uses of one long string', () => {
    assert.equal(read(`j${'['.repeat(100_000)}${']'.repeat(100_000)}`), UNREAD);
    assert.equal(read(`j"${'a'.repeat(1_000_000)}"`), UNREAD);
    assert.equal(read(`[[${Array(1000).fill(1).join()}],"${'a'.repeat(10_000)}"]`), UNREAD);
  });
});
