import assert from 'node:assert/strict';
import { attempt } from '@coterie/contract';
import { RARE, parseFlat, writeFlat } from '../dist/wire/flat.js';
import { isContainer, readLeaf, writeLeaf } from '../dist/wire/leaf.js';
import { copyOf, writeQuickly, writeState, writeUnshared, writeValue } from '../dist/wire/values.js';

describe('The fast path for values', () => {
  function ordinary(): unknown[] {
    const shared = { none: undefined, empty: null, at: new Date(5) };
    const parts = [shared, 1n, 'a', null, new Date(5), Buffer.of(1), Uint8Array.of(1), 0, 1.5, true, []];
    const long = [62, 63, 64, 70].map((length) => Array.from({ length }, (_, at) => at + 2));
    return [
      ...['<', '\u2028', '\u2029'].map((text) => [text]),
      [...parts, ...parts],
      ...long.map((numbers) => [...numbers, ...numbers]),
      ...long.map((numbers) => [...numbers, ...parts, ...numbers, ...parts]),
    ];
  }

  it('writes and reads ordinary values as devalue does', () => {
    for (const value of ordinary()) {
      assert.equal(writeFlat(value, 'all'), writeState(value));
      assert.equal(writeFlat(value, 'primitives'), writeState(copyOf(value)));
      for (const text of [writeState(value), writeFlat(value, 'none')!])
        assert.deepEqual(parseFlat(text), value);
    }
  });

  it('repeats each part if it is told to reuse none', () =>
    assert.equal(writeFlat(['a', 'a'], 'none'), '[[1,2],"a","a"]'));

  it('leaves the values that JSON would change to devalue', () => {
    for (const value of [
      NaN,
      Infinity,
      -0,
      [undefined, 1],
      Array(1),
      new Map(),
      new Set(),
      Object.create(null),
    ]) {
      assert.equal(writeFlat([value], 'all'), undefined);
      if (!Array.isArray(value)) assert.equal(parseFlat(writeState([value])), RARE);
    }
  });

  it('copies a shared object for a row also with a rare value', () => {
    const shared = new Set([1]);
    assert.equal(writeValue([shared, shared]), '[[1,1],["Set",2],1]');
    assert.equal(writeUnshared([shared, shared]), '[[1,3],["Set",2],1,["Set",2]]');
    assert.equal(writeValue([1]), 'j[1]');
  });

  it('writes undefined as an empty text', () =>
    assert.deepEqual([writeValue(undefined), writeQuickly(undefined)], ['', '']));

  it('accepts a million bytes, and an answer that fits only if its repeated parts are written once', () => {
    const text = '€'.repeat(333_332);
    assert.equal(Buffer.byteLength(writeValue(`${text}a`)), 1_000_000);
    assert.throws(() => writeValue(`${text}aa`), /more than 1000000 bytes/);
    assert.equal(
      writeQuickly([1n, text.slice(9), text.slice(9)]),
      writeState([1n, text.slice(9), text.slice(9)]),
    );
  });

  it('leaves all values to devalue while a library has given all objects a field', () => {
    Reflect.set(Object.prototype, 'inherited', 0);
    const results = attempt(() => [writeFlat({}, 'all'), parseFlat('[1]')]);
    Reflect.deleteProperty(Object.prototype, 'inherited');
    assert.deepEqual(results, [undefined, RARE]);
  });

  it('reports an object that occurs twice, but no repeated primitive', () => {
    const isShared = (part: string): boolean => {
      let isReported = false;
      parseFlat(`[[1,1],${part}]`, () => (isReported = true));
      return isReported;
    };
    assert.deepEqual(['{}', 'null', '"a"'].map(isShared), [true, false, false]);
  });

  it('leaves a damaged text to devalue', () => {
    const positions = [
      '[]',
      '"a"',
      '{"0":1,"length":1}',
      '[[1]]',
      '[[2],1,2]',
      '[["0"]]',
      '[[1,"1"],5]',
      '[[1,1.5],5]',
    ];
    const kinds = ['[{"__proto__":1},{}]', '[["Leaf",1],5]', '[["Leaf",1],[]]', '[["Date",1],"D5"]'];
    for (const text of [...positions, ...kinds]) assert.equal(parseFlat(text), RARE, text);
  });

  it('converts no more characters of leaves than the text has', () => {
    const twice = (length: number): unknown =>
      parseFlat(`[[1,3],["Leaf",2],"${'B'.padEnd(length, 'A')}",["Leaf",2]]`);
    assert.equal((twice(32) as unknown[]).length, 2);
    assert.equal(twice(33), RARE);
  });
});

describe('A leaf of a value', () => {
  it('is a Date or bytes, and comes back with its class', () => {
    const leaves = { D15: new Date(15), 'BaGk=': Buffer.from('hi'), 'UAQ==': Uint8Array.of(1) };
    for (const [text, value] of Object.entries(leaves))
      assert.deepEqual([writeLeaf(value), readLeaf(text), isContainer(value)], [text, value, false]);
  });

  it('is neither a primitive nor a container', () => {
    for (const value of [1, 'a', null, {}, [], new Map(), new Set(), Object.create(null)])
      assert.equal(writeLeaf(value), undefined);
  });

  it('may be a Date of fake timers, or a Date with a field "constructor", but no other instance', () => {
    const Fake = Object.defineProperty(class extends Date {}, 'name', { value: 'Date' });
    assert.equal(writeLeaf(new Fake(5)), 'D5');
    assert.equal(writeLeaf(Object.assign(new Date(5), { constructor: Object })), 'D5');
    const others = [class Zoned extends Date {}, class Own extends Map {}, class Date {}, Int8Array];
    for (const Other of others) assert.throws(() => writeLeaf(new Other()), /is not plain data/);
  });
});
