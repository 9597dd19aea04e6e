import assert from 'node:assert/strict';
import fc from 'fast-check';
import { parseAnswer, writeOwnAnswer } from '../dist/wire/dated-json.js';
import { MAX_VALUE_BYTES, parseValue, writeQuickly, writeUnshared } from '../dist/wire/values.js';
import { jsonLeaf, nested, rareLeaf, typedLeaf } from './stored-values.js';

const name = fc.constantFrom('a', 'b', 'ab', '', '7', 'toJSON', 'é"');

describe("The answer to a program's own query", () => {
  it('has the same value as an answer from the node, and leaves the result unchanged', () => {
    const notations = new Set<string>();
    const property = fc.property(nested(name, jsonLeaf, typedLeaf, typedLeaf, rareLeaf), (part) => {
      const value = [part];
      // Unlike a deep comparison, the text shows the order of fields, and takes two invalid dates as equal.
      const before = writeUnshared(value);
      const text = writeOwnAnswer(value);
      notations.add(text[0]!);
      assert.equal(writeUnshared(parseAnswer(text)), writeUnshared(parseValue(writeQuickly(value))));
      assert.equal(writeUnshared(value), before);
    });
    fc.assert(property, { numRuns: 2000 });
    assert.deepEqual([...notations].sort(), ['[', 'd', 'j']);
  });

  it('is JSON with marks for dates and undefined fields', () => {
    const value = [{ at: new Date(5), paid: undefined, tags: [new Date(-1)] }];
    assert.equal(writeOwnAnswer(value), 'dj[{"at":{"":5},"paid":{"":null},"tags":[{"":-1}]}]');
    assert.deepEqual(parseAnswer(writeOwnAnswer(value)), value);
    assert.deepEqual(parseAnswer(writeOwnAnswer(new Date(5))), new Date(5));
  });

  it("takes no field of the user's for a mark", () => {
    for (const value of [{ '': 5 }, [{ '': 5 }, new Date(5)], { '': null, at: new Date(5) }])
      assert.deepEqual(parseAnswer(writeOwnAnswer(value)), value);
  });

  it('has the limit of all answers, in bytes', () => {
    const of = (chars: number): unknown => [new Date(5), '語'.repeat(chars)];
    const fitting = Math.floor(MAX_VALUE_BYTES / 3) - 20;
    assert.deepEqual(parseAnswer(writeOwnAnswer(of(fitting))), of(fitting));
    assert.throws(() => writeOwnAnswer(of(fitting + 21)), /more than 1000000 bytes/);
  });
});
