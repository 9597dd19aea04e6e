import type { Codec } from '@coterie/contract';
import { bufferOf } from '../wire/layout.js';
import { StoredText } from './memory/stored-text.js';

/**
 * The first byte of an entry. A definition with `state` has a `snapshot` and `steps`, or in `unusable` the reason why
 * it has none. One with tables has `page` and `log`.
 */
export const EntryKind = { snapshot: 0, steps: 1, unusable: 2, page: 3, log: 4 } as const;

/**
 * The first entry of an engine with tables. Code that knows only `state`, of any release, stops at it with this reason.
 */
export const TABLES_MARKER = textEntry(
  EntryKind.unusable,
  'its data is in tables (format 1), which this code cannot read',
);

/** What a defined engine transfers and stores. Pages and the log are text. */
export type Entry = Buffer | StoredText;

/** Copies the bytes: an entry outlives the message that it came in. */
export const Entry: Codec<Entry> = {
  size: (entry) => (entry instanceof StoredText ? entry.bytes : entry.length),
  encode: (entry, into, offset) =>
    entry instanceof StoredText
      ? entry.writeTo(bufferOf(into), offset)
      : offset + entry.copy(bufferOf(into), offset),
  decode(from, offset, length) {
    const bytes = Buffer.from(from.buffer, from.byteOffset + offset, length);
    if (length === 0 || bytes[0]! > EntryKind.log) return { ok: false, reason: 'an unknown kind of entry' };
    return {
      ok: true,
      value: bytes[0]! >= EntryKind.page ? new StoredText(bytes.toString()) : Buffer.from(bytes),
    };
  },
};

export function textEntry(kind: number, text: string): Buffer {
  return Buffer.from(String.fromCharCode(kind) + text);
}
