import type { LastChange, Section, StateEntry, TableRecord } from './state-entry.js';
import type { Table } from './table.js';

const LAST = '';

/**
 * The durable tables, as entries with keys. The key of a table is the beginning of the keys of its entries, so it is
 * loaded before them. Who has a table open is not stored, because no session outlasts its node.
 */
export class DurableTables {
  readonly all = new Set<Table>();
  /** Hears of each key that changes. */
  report: (key: string, entry: StateEntry | undefined) => void = () => undefined;

  /** @param last returns the entry with the number of the last change */
  constructor(private readonly last: () => LastChange) {}

  *keyed(): Iterable<readonly [string, StateEntry]> {
    if (this.all.size > 0) yield [LAST, this.last()];
    for (const table of this.all) yield* keyed(table);
  }

  /** A table was created, or has become durable. */
  created(table: Table): void {
    if (table.record.durable) {
      this.all.add(table);
      for (const [key, entry] of keyed(table)) this.report(key, entry);
    }
    this.touch();
  }

  removed(table: Table): void {
    if (this.all.delete(table)) {
      for (const [key] of keyed(table)) this.report(key, undefined);
      if (this.all.size === 0) this.report(LAST, undefined);
    }
    this.touch();
  }

  updated(table: Table): void {
    this.report(keyOf(table.record.id), recordOf(table));
    this.touch();
  }

  changed({ table, key }: Section, section: Section | undefined): void {
    this.report(keyOf(table, key), section);
    this.touch();
  }

  /** Also after a table in memory has come or gone, because the store notes whether there is one. */
  touch(): void {
    if (this.all.size > 0) this.report(LAST, this.last());
  }
}

function* keyed(table: Table): Iterable<readonly [string, StateEntry]> {
  const { id } = table.record;
  yield [keyOf(id), recordOf(table)];
  for (const section of table.sections.values()) yield [keyOf(id, section.key), section];
}

function keyOf(table: number, key?: string): string {
  return key === undefined ? table.toString(36) : `${table.toString(36)}/${key}`;
}

function recordOf({ record }: Table): TableRecord {
  return { ...record, openBy: [] };
}
