/*
 * A row that was deleted or overwritten has missed the defaults that the other rows of its table have stored since. Today's
 * code may have other defaults, so an undo takes the values from the catalogs in the log.
 */
import { parseCatalog, type CatalogTable, type RecordedDefault } from '../definition/catalog.js';
import { titleOfPath } from '../definition/field-paths.js';
import type { Scan } from '../definition/scans.js';
import { Prefix } from '../storage/keyspace.js';

/** The defaults by the stored name of their table. */
type Defaults = ReadonlyMap<string, readonly RecordedDefault[]>;

/** Whether this line of a commit writes a catalog that {@link GivenDefaults} needs. */
export function namesDefaults(line: string): boolean {
  return line[0] === Prefix.catalog && line[1] === '\t' && /"(stored|recorded)Defaults"/.test(line);
}

export class GivenDefaults {
  private readonly catalogs: Defaults[] = [];
  private merged: Defaults[] | undefined;

  /** The point that the log has reached. */
  get point(): number {
    return this.catalogs.length;
  }

  /** @param line one for which {@link namesDefaults} is true */
  add(line: string): void {
    const { tables } = parseCatalog(line.slice(2));
    this.catalogs.push(new Map(tables.map((table) => [table.name, defaultsOf(table)])));
    this.merged = undefined;
  }

  /** Returns the first value that each field was given after a point. Equal results are often the same array. */
  since(point: number, table: string): readonly RecordedDefault[] | undefined {
    if (this.merged === undefined) {
      let later: Defaults = new Map();
      this.merged = this.catalogs
        .toReversed()
        .map((own) => (later = merge(own, later)))
        .reverse();
    }
    return this.merged[point]?.get(table);
  }
}

/** A migration stores the defaults that were recorded for an earlier shape, and a scan stores the others. */
function defaultsOf({ shape, recordedDefaults = [], derived = [] }: CatalogTable): RecordedDefault[] {
  return [
    ...recordedDefaults.filter((each) => each.shape < shape),
    ...derived.flatMap((index: Scan) => index.storedDefaults ?? []),
  ];
}

function merge(earlier: Defaults, later: Defaults): Defaults {
  const merged = new Map(later);
  for (const [table, own] of earlier) {
    const firsts = new Map<string, RecordedDefault>();
    for (const each of [...own, ...(later.get(table) ?? [])]) {
      const name = `${each.shape} ${titleOfPath(each.path)}`;
      if (!firsts.has(name)) firsts.set(name, each);
    }
    const list = [...firsts.values()];
    if (JSON.stringify(list) !== JSON.stringify(later.get(table) ?? [])) merged.set(table, list);
  }
  return merged;
}
