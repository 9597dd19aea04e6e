import assert from 'node:assert/strict';
import { EntryCollector, piecesOf } from '../dist/entry-stream.js';
import type { Section } from '../dist/state-entry.js';
import { MAX_PIECE } from '../dist/wire.js';

const sectionOf = (size: number, at: number): Section => ({
  table: 1,
  key: `${at}`,
  version: at,
  expires: 0,
  until: Infinity,
  updated: 0,
  value: Buffer.alloc(size, at),
});

function transferred(sections: readonly Section[]): Section[] {
  const [pieces, collector] = [piecesOf(sections), new EntryCollector()];
  for (let next; next?.done !== true;) {
    next = pieces.next();
    assert.ok(next.value.length <= MAX_PIECE);
    collector.add(next.value);
  }
  return (collector.entries as Section[]).map((entry) => ({ ...entry, value: Buffer.from(entry.value) }));
}

describe('A stream of entries', () => {
  it('carries no entries, and entries that are larger than a piece', () => {
    for (const sizes of [[], [0], [1, 3 * MAX_PIECE, 0, MAX_PIECE, 5]])
      assert.deepEqual(transferred(sizes.map(sectionOf)), sizes.map(sectionOf));
  });

  it('may be cut anywhere in the size and the head of an entry', () => {
    for (let size = MAX_PIECE - 130; size <= MAX_PIECE; size++)
      assert.deepEqual(transferred([size, 3].map(sectionOf)), [size, 3].map(sectionOf));
  });

  it('encodes an entry only when the pieces before it have been taken', () => {
    let encoded = 0;
    function* sections(): Generator<Section> {
      for (;;) yield sectionOf(Math.ceil(0.4 * MAX_PIECE), encoded++);
    }
    const pieces = piecesOf(sections());
    const taken = (): number[] => [pieces.next().value.length, encoded];
    assert.deepEqual([...taken(), ...taken()], [MAX_PIECE, 3, MAX_PIECE, 5]);
  });

  it('sends a piece as soon as it is exactly full', () => {
    const overhead = piecesOf([sectionOf(0, 1)]).next().value.length;
    const pieces = piecesOf([sectionOf(MAX_PIECE - overhead, 1)]);
    const steps = [pieces.next(), pieces.next()].flatMap(({ done, value }) => [done, value.length]);
    assert.deepEqual(steps, [false, MAX_PIECE, true, 0]);
  });

  it('has an entry with its last byte, although the sender reuses its buffer', () => {
    const section = sectionOf(3, 1);
    const [collector, piece] = [new EntryCollector(), new Uint8Array(1)];
    for (const byte of piecesOf([section]).next().value) {
      assert.equal(collector.entries.length, 0);
      collector.add(piece.fill(byte));
    }
    assert.deepEqual([...(collector.entries[0] as Section).value], [1, 1, 1]);
  });

  it('is refused if an entry is invalid', () =>
    assert.throws(() => new EntryCollector().add(Uint8Array.of(4, 0, 0, 0, 9, 0, 0, 0)), /kind 9/));
});
