import assert from 'node:assert/strict';
import fc from 'fast-check';
import { keyShownAs } from '../../dist/dashboard/shown-key.js';
import { textOf } from '../../dist/engines/defined-engine.js';

describe('A key that the dashboard shows', () => {
  it('is read back as the same key', () => {
    const unit = fc.oneof(
      fc.constantFrom(...'\'"`\\ ,[]_nxu1${\n\t\v\b\0\x7f\u202e', '\ud800'),
      fc.string({ unit: 'binary', maxLength: 1 }),
    );
    const part = fc.oneof(
      fc.string({ unit }),
      // A table stores -0 as 0.
      fc.double({ noNaN: true }).map((number) => number + 0),
      fc.boolean(),
      fc.date({ noInvalidDate: true }),
    );
    const key = fc.oneof(part, fc.array(part, { maxLength: 8 }));
    fc.assert(
      fc.property(key, (each) => assert.deepEqual(keyShownAs(` ${textOf(each, true)}\t`), each)),
      { seed: 1, numRuns: 2000 },
    );
  });

  it('is not made up from other texts', () => {
    const texts = [
      '',
      '_',
      'tea',
      '007',
      '9007199254740993',
      'NaN',
      '2030-01-31',
      "'a",
      "'a' 'b'",
      '[1,]',
      '[[1]]',
      '{1}',
    ];
    for (const text of texts) assert.equal(keyShownAs(text), undefined, text);
  });
});
