import { GRANULE_BITS, MAX_CHUNK_BYTES, contentOffset } from './memory/arena.js';
import { StoredText, type Block } from './memory/stored-text.js';
import { cutIntoPages, firstKeyOf, pageKey, pageText, type Page } from './page.js';

/** A text, and its place in the arena at the time of the copy. */
type Placed = readonly [place: number, entry: StoredText];

/**
 * Returns a copy of a store that has only its current pairs. The store's own entries also have overwritten and deleted
 * values, and a page's least key may be that of a deleted row.
 *
 * The copy shows this moment, but each page is merged only when it is read, so that the ring does not wait. The entries
 * are lent, because a held version of the arena would never be freed if the reader gave up.
 */
export function compact(
  pages: readonly Page[],
  log: Iterable<Block>,
  lsn: number,
): Iterable<readonly [key: string, entry: StoredText]> {
  const entries = Array.from(log, ({ address, entry }): Placed => [
    placeOf(address >>> GRANULE_BITS, contentOffset(address)),
    entry.lend(),
  ]).sort(([a], [b]) => a - b);
  const unread = pages.map(({ entry, delta }) => {
    const writes: number[] = [];
    for (let at = 0; at < (delta?.count ?? 0); at++)
      writes.push(placeOf(delta!.first(at), delta!.second(at)));
    return { entry: entry.lend(), writes };
  });

  function* merged(): Generator<readonly [string, StoredText], void> {
    let isFirst = true;
    for (unread.reverse(); unread.length > 0;) {
      const { entry, writes } = unread.pop()!;
      const text = entry.toString();
      entry.release();
      const lines = applied(
        text.slice(text.indexOf('\n') + 1),
        writes.map((place) => lineAt(entries, place)),
      );
      if (lines === '' && !isFirst) continue;
      for (const [low, part] of cutIntoPages(isFirst ? '' : firstKeyOf(lines), lines))
        yield [pageKey(low), new StoredText(pageText(low, lsn, part)).lend()];
      isFirst = false;
    }
    for (const [, entry] of entries) entry.release();
  }
  return merged();
}

function placeOf(chunk: number, offset: number): number {
  return chunk * MAX_CHUNK_BYTES + offset;
}

function lineAt(entries: readonly Placed[], place: number): string {
  let low = 0;
  for (let high = entries.length; high - low > 1;) {
    const middle = (low + high) >>> 1;
    if (entries[middle]![0] <= place) low = middle;
    else high = middle;
  }
  const [start, entry] = entries[low]!;
  return entry.lineAt(place - start);
}

function applied(lines: string, writes: readonly string[]): string {
  if (writes.length === 0) return lines;
  const byKey = new Map(
    [...lines.split('\n').slice(0, -1), ...writes].map((line) => [line.split('\t', 1)[0]!, line]),
  );
  return [...byKey.keys()]
    .sort()
    .map((key) => (byKey.get(key) === key ? '' : `${byKey.get(key)}\n`))
    .join('');
}
