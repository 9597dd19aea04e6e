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

  it('is refused if an entry is invalid', () =>
    assert.throws(() => new EntryCollector().add(Uint8Array.of(4, 0, 0, 0, 9, 0, 0, 0)), /kind 9/));
});
