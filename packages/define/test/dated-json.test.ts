import assert from 'node:assert/strict';
import fc from 'fast-check';
import { table, type ReadonlyEngineTable } from '../dist/index.js';
import { versionOf } from '../dist/definition/version.js';
import { MUST_WAIT } from '../dist/handlers/query-job.js';
import { QueryRunner } from '../dist/handlers/query-runner.js';
import { remoteEnvironment } from '../dist/handlers/remote-environment.js';
import { ALL_KEYS } from '../dist/handlers/unsafe-keys.js';
import { encodeKey } from '../dist/storage/keys.js';
import { Arena } from '../dist/storage/memory/arena.js';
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
    const value = [{ n: 1, at: new Date(5), paid: undefined, tags: [new Date(-1)] }];
    assert.equal(writeOwnAnswer(value), 'dj[{"n":1,"at":{"":5},"paid":{"":null},"tags":[{"":-1}]}]');
    assert.deepEqual(parseAnswer(writeOwnAnswer(value)), value);
    assert.deepEqual(parseAnswer(writeOwnAnswer(new Date(5))), new Date(5));
  });

  it("takes no field of the user's for a mark", () => {
    for (const value of [{ '': 5 }, [{ '': 5 }, new Date(5)], { '': null, at: new Date(5) }])
      assert.deepEqual(parseAnswer(writeOwnAnswer(value)), value);
  });

  it('gains no field from a library that has extended Object.prototype', () => {
    const inherited = { value: new Date(1), enumerable: true, configurable: true, writable: true };
    // oxlint-disable-next-line no-extend-native
    Object.defineProperty(Object.prototype, 'extended', inherited);
    try {
      assert.deepEqual(Object.keys(parseAnswer(writeOwnAnswer({ at: new Date(5) })) as object), ['at']);
    } finally {
      Reflect.deleteProperty(Object.prototype, 'extended');
    }
  });

  it('has the limit of all answers, in bytes', () => {
    const of = (chars: number): unknown => [new Date(5), '語'.repeat(chars)];
    const fitting = Math.floor(MAX_VALUE_BYTES / 3) - 20;
    assert.deepEqual(parseAnswer(writeOwnAnswer(of(fitting))), of(fitting));
    assert.throws(() => writeOwnAnswer(of(fitting + 21)), /more than 1000000 bytes/);
  });

  it('has the marks only for that program, and waits for the writes that are not safe yet', () => {
    const spec = {
      name: 'dates',
      tables: { rows: table<number>() },
      commands: {},
      queries: { get: ({ rows }: { rows: ReadonlyEngineTable<number> }) => [rows.has('a'), new Date(5)] },
    };
    const runner = new QueryRunner(
      versionOf(spec as never, undefined),
      remoteEnvironment(() => assert.fail('a report')),
    );
    const evaluate = (mode: 'own' | 'plain', unsafeKeys: string): unknown => {
      runner.open({ arena: new Arena(), root: 0, now: 0, unsafeKeys, section: {} });
      return runner.evaluate('j["get"]', mode);
    };
    const answered = (answer: string): unknown => ({ outcome: { kind: 'answered', answer } });
    assert.deepEqual(evaluate('plain', ''), answered('=[[1,2],false,["Leaf",3],"D5"]'));
    assert.deepEqual(evaluate('own', `rrows/${encodeKey('b')}\n`), answered('=dj[false,{"":5}]'));
    for (const keys of [`rrows/${encodeKey('a')}\n`, ALL_KEYS])
      assert.equal(evaluate('own', keys), MUST_WAIT);
  });
});
