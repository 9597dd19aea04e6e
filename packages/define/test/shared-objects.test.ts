import assert from 'node:assert/strict';
import { partsOf, refuseSharedChanges, type HeldRow } from '../dist/handlers/held-rows.js';
import { encodeKey } from '../dist/storage/keys.js';
import { writeValue } from '../dist/wire/values.js';

describe('An object that two rows of a command share', () => {
  let shared: { count: number };
  beforeEach(() => (shared = { count: 0 }));

  /** Returns the function that saves the row at the end of the command. */
  function held(how: 'set' | 'get', value: object, key = 'a', table = 'rows'): () => HeldRow {
    const given = how === 'set' ? { parts: partsOf(value), encoded: writeValue(value) } : undefined;
    return () =>
      ({ table, key: encodeKey(key), given, handles: [{ value, encoded: writeValue(value) }] }) as never;
  }
  const check = (...rows: (() => HeldRow)[]): void =>
    refuseSharedChanges(rows.map((save) => ({ rows: [save()] })));

  it('must not change after `set`, whether the other row has another key or another table', () => {
    const first = held('set', { shared });
    const others = [held('set', [shared], 'b'), held('get', new Map([[1, shared]]), 'a', 'others')];
    check(first, ...others);
    shared.count++;
    assert.throws(
      () => check(first, others[0]!),
      /^TypeError: the row "a" of rows and the row "b" of rows share/,
    );
    assert.throws(() => check(others[1]!, first), /"a" of rows and the row "a" of others share/);
  });

  it('may stay as it is while another part of its row changes', () => {
    const value = { own: { count: 0 }, shared };
    const rows = [held('set', value), held('set', { shared }, 'b')];
    value.own.count++;
    assert.doesNotThrow(() => check(...rows));
  });

  it('may change if both rows are the same one', () => {
    const rows = [held('set', { shared }), held('get', { shared })];
    shared.count++;
    assert.doesNotThrow(() => check(...rows));
  });

  it('is found in objects and collections, but not within bytes and dates', () => {
    const [bytes, date] = [Uint8Array.of(1), Object.assign(new Date(0), { shared })];
    const set = new Set([shared]);
    const value = { none: null, text: 'a', bytes, date, set };
    assert.deepEqual(partsOf(value), [value, bytes, date, set, shared]);
  });
});
