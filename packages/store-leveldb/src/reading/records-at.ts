import type { StoreRecord } from '@coterie/sdk';
import type { Chunk } from '../archive/chunks.js';
import { countOf, pathTo, timeOf } from '../archive/positions.js';
import type { HistoryFiles } from './history-files.js';
import { momentText } from './moments.js';

/** The prefix of the records that contain entries. The last record of a backup is its head. */
const ENTRY = '/';

/**
 * Returns the records that a backup at this position would contain.
 * @throws Unusable, or RangeError if no backup leads to the position
 */
export async function recordsAt(files: HistoryFiles, position: string): Promise<StoreRecord[]> {
  const count = countOf(position);
  const bases = (await files.bases()).filter((base) => countOf(base.position) <= count);
  // The last backup nearly always leads there, and then the chunks before it need no memory.
  for (const least of new Set([countOf(bases.at(-1)?.position ?? '0'), 0])) {
    const chunks = await files.chunks(
      (each) => countOf(each.position) > least && countOf(each.follows) < count,
    );
    const found = pathTo({ chunks, bases }, position);
    if (found === undefined) continue;
    const records = await files.records(found.base);
    if (found.path.length === 0) return records;
    const { replayEntries } = await import('@coterie/sdk/define');
    const head = records.pop()!;
    const entries = await replayEntries(
      records.map(([key, value]) => [key.slice(ENTRY.length), value]),
      textsOf(files, found.path, position, found.base.position),
      position,
    );
    return [...entries.map(([key, value]): StoreRecord => [ENTRY + key, value]), head];
  }
  const next = (await files.bases()).find((base) => timeOf(base.position) > timeOf(position));
  const hint = next === undefined ? '' : `. The next backup is from ${momentText(timeOf(next.position))}`;
  throw new RangeError(
    `the archive of ${files.engine} lacks a backup or some writes that lead to ${momentText(timeOf(position))}${hint}`,
  );
}

/** Yields the texts of the commits that lead from `first` to `last`, the latest first. */
async function* textsOf(
  files: HistoryFiles,
  path: readonly Chunk[],
  last: string,
  first: string,
): AsyncGenerator<string[], void> {
  let next = last;
  for (const chunk of path) {
    const texts: string[] = [];
    for (const { position, follows, text } of (await files.commits(chunk)).reverse()) {
      if (position !== next || next === first) continue;
      texts.push(text);
      next = follows;
    }
    // The line of a chunk cannot tell for sure that its commits are not those of an abandoned branch.
    if (next !== (chunk === path.at(-1) ? first : chunk.follows)) files.reject(chunk);
    yield texts;
  }
}
