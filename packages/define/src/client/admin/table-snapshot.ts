import { argumentOutOfRange } from '@coterie/contract/portable';
import { EntryKind } from '../../storage/entry.js';
import { decodeKey } from '../../storage/keys.js';
import { Prefix, type Pair } from '../../storage/keyspace.js';
import { named, parseCatalog, validRowPrefix, type CatalogTable } from '../../definition/catalog.js';
import { shapeOf, storedRow } from '../../handlers/rows.js';
import { noSuchTable } from '../../handlers/repaired-rows.js';
import type { TableRow, TableSnapshot } from '../../wire/repair-types.js';

/** Texts of whole lines, from the entries of a store. */
type Texts = AsyncIterable<string> | Iterable<string>;

const MAX_BATCH_ROWS = 1000;

/**
 * Reads a table from the entries that its engine has stored, such as the entries in a backup. Only the entries of the
 * redo log are kept in memory.
 * @param entries a function that returns the entries. It is called twice.
 * @param storedAs the name under which the table is stored
 * @throws RangeError if the entries contain no such table
 */
export function snapshotOfEntries(
  entries: () => AsyncIterable<Uint8Array>,
  storedAs: string,
): Promise<TableSnapshot>;
/** Reads all tables from the entries. The function `entries` is called once, and again for each table that you read. */
export function snapshotOfEntries(entries: () => AsyncIterable<Uint8Array>): Promise<TableSnapshot[]>;
export async function snapshotOfEntries(
  entries: () => AsyncIterable<Uint8Array>,
  storedAs?: string,
): Promise<TableSnapshot | TableSnapshot[]> {
  async function* textsOf(...kinds: readonly number[]): AsyncGenerator<string, void> {
    for await (const entry of entries()) if (kinds.includes(entry[0]!)) yield Buffer.from(entry).toString();
  }
  const log: string[] = [];
  const described: string[] = [];
  for await (const text of textsOf(EntryKind.page, EntryKind.log))
    if (text.charCodeAt(0) === EntryKind.log) log.push(text);
    else if ([Prefix.catalog, Prefix.rowCount].some((prefix) => text.includes(`\n${prefix}`)))
      described.push(text);
  const get = async (key: string): Promise<string | undefined> => {
    for await (const [first] of merged(log, described, key)) return first![0] === key ? first![1] : undefined;
    return undefined;
  };
  const { tables } = parseCatalog(await get(Prefix.catalog));
  const snapshotOf = async (table: CatalogTable): Promise<TableSnapshot> => ({
    name: table.name,
    size: Number((await get(Prefix.rowCount + table.name)) ?? 0),
    isCurrent: true,
    batches: rowsOf(log, textsOf(EntryKind.page), validRowPrefix(table)),
  });
  if (storedAs === undefined) return Promise.all(tables.map(snapshotOf));
  const table = named(tables, storedAs);
  if (table === undefined) throw argumentOutOfRange(noSuchTable(storedAs, tables));
  return snapshotOf(table);
}

/** @param prefix the prefix of the table's keys */
export async function* rowsOf(log: Texts, pages: Texts, prefix: string): AsyncGenerator<TableRow[], void> {
  for await (const pairs of merged(log, pages, prefix))
    yield pairs.map(([key, stored]) => rowOf(key.slice(prefix.length), stored));
}

export function rowOf(key: string, stored: string): TableRow {
  return { key: decodeKey(key), row: storedRow(stored), shape: shapeOf(stored) };
}

/** Yields the pairs with a prefix, in non-empty batches. A key's last write in the log overrides its page. */
async function* merged(log: Texts, pages: Texts, prefix: string): AsyncGenerator<Pair[], void> {
  const written = new Map<string, string | undefined>();
  for await (const text of log) for (const [key, value] of writesIn(text, prefix)) written.set(key, value);
  const keys = [...written.keys()].sort();
  let next = 0;
  let pairs: Pair[] = [];
  /** Takes the log's next key if it is less than `below`, and returns whether it has. */
  const takeWritten = (below: string | undefined): boolean => {
    const key = keys[next];
    if (key === undefined || (below !== undefined && key >= below)) return false;
    const value = written.get(keys[next++]!);
    if (value !== undefined) pairs.push([key, value]);
    return true;
  };
  for await (const text of pages) {
    for (const [key, value] of writesIn(text, prefix)) {
      while (takeWritten(key)) if (pairs.length >= MAX_BATCH_ROWS) yield pairs.splice(0);
      if (keys[next] !== key) pairs.push([key, value!]);
    }
    if (pairs.length > 0) yield pairs;
    pairs = [];
  }
  while (takeWritten(undefined)) if (pairs.length >= MAX_BATCH_ROWS) yield pairs.splice(0);
  if (pairs.length > 0) yield pairs;
}

/** The first line of an entry begins with its kind, which no key does. */
function* writesIn(text: string, prefix: string): Generator<readonly [string, string | undefined], void> {
  for (const line of text.split('\n')) {
    if (!line.startsWith(prefix)) continue;
    const tab = line.indexOf('\t');
    yield tab < 0 ? [line, undefined] : [line.slice(0, tab), line.slice(tab + 1)];
  }
}
