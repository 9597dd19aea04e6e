import type { TableSnapshot, ValueType } from '@coterie/sdk/define';
import { writeNewFile } from '../data/new-file.js';
import { Progress, rowsText } from '../data/progress.js';
import { distinctNames, folded } from './names.js';
import type { Sqlite } from './sqlite.js';
import { MAX_FIELDS, TableCopy, type Column } from './table-copy.js';

const PAGES_PER_WRITE = 128;
/** With these, a statement can see tables that it does not name. */
const INTROSPECTION = /sqlite_|pragma|dbstat/;

export interface Snapshot extends TableSnapshot {
  /** What the table's schema wants. Absent for a backup. */
  readonly rowType?: ValueType | undefined;
}

export interface CopiedTable {
  readonly name: string;
  readonly rows: number;
  readonly columns: readonly Column[];
}

export interface EngineCopy {
  /** The names of all tables in SQL, including those that were not copied. */
  readonly names: readonly string[];
  readonly tables: readonly CopiedTable[];
  /** How the copy differs from what the user may expect. */
  readonly warnings: readonly string[];
}

/** @param statement if given, only the tables whose names it contains are copied */
export async function copyTables(
  sqlite: Sqlite,
  snapshots: readonly Snapshot[],
  statement?: string,
): Promise<EngineCopy> {
  // SQLite reserves this prefix.
  const names = distinctNames(snapshots.map(({ name }) => name.replace(/^sqlite_/i, '_$&')));
  const text = statement === undefined ? undefined : folded(statement);
  const needed = snapshots
    .map((snapshot, at) => ({ ...snapshot, sqlName: names[at]! }))
    .filter(
      ({ sqlName }) => text === undefined || INTROSPECTION.test(text) || text.includes(folded(sqlName)),
    );
  const total = needed.reduce((sum, { size }) => sum + size, 0);
  const tables: CopiedTable[] = [];
  const warnings: string[] = [];
  using progress = new Progress();
  let done = 0;
  sqlite.exec('PRAGMA journal_mode = OFF');
  for (const { name, sqlName, declared, rowType, batches } of needed) {
    sqlite.exec('BEGIN');
    const copy = new TableCopy(sqlite, sqlName, declared);
    const before = done;
    let unmigrated = 0;
    for await (const batch of batches) {
      copy.add(batch);
      if (declared) unmigrated += batch.filter(({ shape }) => shape !== declared.shape).length;
      progress.show((done += batch.length), done / total);
    }
    const columns = copy.finish((field) =>
      isLeftOver(field, rowType) && !declared?.fields.includes(field)
        ? `The schema of ${name} has no field ${JSON.stringify(field)}. Only some rows may still have it, with outdated values.`
        : undefined,
    );
    sqlite.exec('COMMIT');
    tables.push({ name: sqlName, rows: done - before, columns });
    if (sqlName !== name) warnings.push(`The table ${name} is named ${sqlName} in SQL.`);
    for (const column of columns)
      if (column.field !== undefined)
        warnings.push(`The field ${JSON.stringify(column.field)} of ${name} is the column ${column.name}.`);
    if (copy.hasOverflow)
      warnings.push(`${name} has more than ${MAX_FIELDS} fields. The column _value has the others, as JSON.`);
    if (unmigrated > 0)
      warnings.push(
        `This node's code cannot migrate ${rowsText(unmigrated)} of ${name}. Such rows appear as they are stored.`,
      );
  }
  return { names, tables, warnings };
}

/** A schema that names no fields, or that takes any others too, has no former ones. */
function isLeftOver(field: string, { fields, items }: ValueType = {}): boolean {
  return fields !== undefined && fields.size > 0 && items === undefined && !fields.has(field);
}

export async function writeDatabase(sqlite: Sqlite, path: string): Promise<void> {
  await writeNewFile(path, async (write, interrupted) => {
    const pages: Uint8Array[] = [];
    for (const page of sqlite.pages()) {
      if (pages.push(page) === PAGES_PER_WRITE) await write(Buffer.concat(pages.splice(0)));
      if (interrupted.aborted) return undefined;
    }
    await write(Buffer.concat(pages));
    return true;
  });
}
