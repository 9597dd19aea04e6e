import assert from 'node:assert/strict';
import { type Material, Mutator, texts } from '@coterie/test-support/hostile-input/mutate';
import { privateModule } from '../private-module.js';
import { decoder, type Target } from '../target.js';

const { ShapedReader, UNREAD } = await privateModule<{
  ShapedReader: new (text: string) => { read(): unknown };
  UNREAD: symbol;
}>('define', 'wire/shaped-reader');
const { forgetShapes } = await privateModule<{ forgetShapes(): void }>('define', 'wire/shapes');
const { readState, writeUnshared } = await privateModule<{
  readState(text: string): unknown;
  writeUnshared(value: unknown): string;
}>('define', 'wire/values');

const order = {
  id: 'tenant-01/0000017',
  paid: true,
  note: null,
  text: 'a "long" line with \\, é and 😀, which goes on',
  items: [{ sku: 'a', cents: 1250 }, { sku: 'a', cents: -0.25 }, [], {}, 1e21],
};
const at = new Date(1_767_225_600_000);
/** The last two repeat a shape often enough for a constructor to be generated. */
const values = [
  order,
  { ...order, placed: at, due: at, gone: undefined, bytes: Buffer.from('ab') },
  Array.from({ length: 70 }, (_, a) => ({ a, b: '' })),
  Array.from({ length: 70 }, () => ({ at })),
];
const material: Material = {
  seeds: texts(...values.map(writeUnshared)),
  words: texts(
    ...['"__proto__":', '"constructor":', '"7":', '"a":', '"":', '"});throw 1;//":', '\\"', '\\u0061', '\\'],
    ...['["Leaf",', '"D', '[[[[[[[[', '{"a":', ']', '}', ',', '"', ' ', '\0', '\u0122'],
    ...['-', '0', '-1', '.', 'e', 'E', '1e999', '9007199254740993', 'null', 'false'],
  ),
};
const mutator = new Mutator(4000);

export const rows: Target = decoder({
  name: 'rows',
  about: 'stored rows and answers, for the reader with generated constructors',
  inputs: 1_000_000,
  expected: ['plain', 'flat', 'left to JSON.parse'],
  generate: (random) => mutator.next(random, material),
  decode(bytes) {
    const text = Buffer.from(bytes).toString();
    forgetShapes();
    const value = new ShapedReader(text).read();
    if (value === UNREAD) return 'left to JSON.parse';
    const isPlain = text.startsWith('j');
    const expected: unknown = isPlain ? JSON.parse(text.slice(1)) : readState(text);
    // Unlike a deep comparison, this notices the order of fields, and takes two invalid dates as equal.
    assert.equal(writeUnshared(value), writeUnshared(expected));
    return isPlain ? 'plain' : 'flat';
  },
});
