import type { TableRow, TableSnapshot } from '@coterie/sdk/define';
import { formOf, type Form } from './forms.js';
import { distinctNames, quoted } from './names.js';
import { isInteger, type Sqlite, type SqlValue, type Statement } from './sqlite.js';
import { jsonOf, sqlValueOf } from './values.js';

/** SQLite allows 2000 columns, and the key needs some. */
export const MAX_FIELDS = 1000;
/** The first is for a key that is no tuple, and the last for what is in no field. */
const OWN_COLUMNS = ['_key', ...Array.from({ length: 8 }, (_, at) => `_key${at + 1}`), '_value'];
const VALUE = OWN_COLUMNS.length - 1;

const Kind = { integer: 1, real: 2, bigint: 4, text: 8, blob: 16 } as const;
/** The types that change none of a column's values, by the kinds of those values. Any other column has no type. */
const TYPES: Readonly<Record<number, string>> = {
  [Kind.integer]: 'INTEGER',
  [Kind.bigint]: 'INTEGER',
  [Kind.integer | Kind.bigint]: 'INTEGER',
  [Kind.real]: 'REAL',
  [Kind.integer | Kind.real]: 'REAL',
  [Kind.text]: 'TEXT',
  [Kind.blob]: 'BLOB',
};

export interface Column {
  readonly name: string;
  /** Empty if the column has values of several types, or none. */
  readonly type: string;
  /** The name of the field, if the column has another. */
  readonly field?: string;
  readonly forms: readonly Form[];
  /** Whether a date has a year before 0 or after 9999, whose text begins with a sign. */
  readonly hasDistantDates: boolean;
  /** What to tell a user who reads the column. */
  readonly warning?: string;
}

/**
 * Copies a table into SQLite in one pass. The columns are known only after the last row, so they are added as they
 * appear, and get their names and types at the end.
 */
export class TableCopy {
  hasOverflow = false;
  /** A number stands for one of the {@link OWN_COLUMNS}, and a string for a field. */
  private readonly positions = new Map<string | number, number>();
  private readonly kinds: number[] = [];
  private readonly forms: Set<Form>[] = [];
  private readonly withDistantDates = new Set<number>();
  private fields = 0;
  private created = 0;
  private insert: Statement | undefined;

  constructor(
    private readonly sqlite: Sqlite,
    private readonly name: string,
    private readonly declared: TableSnapshot['declared'],
  ) {
    const parts = declared?.key?.length ?? 0;
    if (parts > 1) for (let part = 1; part <= parts; part++) this.positionOf(part);
  }

  add(rows: readonly TableRow[]): void {
    for (const row of rows) {
      const values = this.valuesOf(row);
      this.widen();
      values.length = this.created;
      this.sqlite.run(this.insert!, values);
    }
  }

  /** @param warningFor returns the warning about a field, if there is one */
  finish(warningFor: (field: string) => string | undefined): Column[] {
    const { sqlite, positions, name } = this;
    if (positions.size === 0) this.positionOf(0);
    for (const field of this.declared?.fields ?? []) if (this.fields < MAX_FIELDS) this.positionOf(field);
    this.widen();
    sqlite.finalize(this.insert!);
    const fields = [...positions.keys()].filter((source) => typeof source === 'string');
    const names = distinctNames(fields, OWN_COLUMNS).values();
    const columns = Array.from(positions, ([source, at]): Column => {
      const type = TYPES[this.kinds[at]!] ?? '';
      const contents = { type, forms: [...this.forms[at]!], hasDistantDates: this.withDistantDates.has(at) };
      if (typeof source === 'number') return { name: OWN_COLUMNS[source]!, ...contents };
      const warning = warningFor(source);
      const column = { name: names.next().value!, ...contents, ...(warning && { warning }) };
      return column.name === source ? column : { ...column, field: source };
    });
    declareColumns(sqlite, name, columns);
    return columns;
  }

  private valuesOf({ key, row }: TableRow): SqlValue[] {
    const values: SqlValue[] = [];
    if (Array.isArray(key)) key.forEach((part, at) => this.put(values, at + 1, part));
    else this.put(values, 0, key);
    if (!hasFields(row)) this.put(values, VALUE, row);
    else {
      let overflow: [string, unknown][] | undefined;
      for (const field of Object.keys(row))
        if (this.fields < MAX_FIELDS || this.positions.has(field)) this.put(values, field, row[field]);
        else (overflow ??= []).push([field, row[field]]);
      if (overflow !== undefined) this.put(values, VALUE, jsonOf(Object.fromEntries(overflow)));
      this.hasOverflow ||= overflow !== undefined;
    }
    return values;
  }

  private put(values: SqlValue[], source: string | number, given: unknown): void {
    const at = this.positionOf(source);
    const value = (values[at] = sqlValueOf(given));
    this.kinds[at]! |= kindOf(value);
    if (value !== null) this.forms[at]!.add(formOf(given, value));
    if (given instanceof Date && (value as string) < '0') this.withDistantDates.add(at);
  }

  private positionOf(source: string | number): number {
    let at = this.positions.get(source);
    if (at === undefined) {
      this.positions.set(source, (at = this.kinds.push(0) - 1));
      this.forms.push(new Set());
      if (typeof source === 'string') this.fields++;
    }
    return at;
  }

  private widen(): void {
    const { sqlite, kinds } = this;
    if (this.created === kinds.length) return;
    const table = quoted(this.name);
    const added = [...kinds.keys()].slice(this.created).map((at) => `c${at}`);
    if (this.insert === undefined) sqlite.exec(`CREATE TABLE ${table} (${added.join()})`);
    else {
      sqlite.finalize(this.insert);
      for (const column of added) sqlite.exec(`ALTER TABLE ${table} ADD COLUMN ${column}`);
    }
    this.created = kinds.length;
    this.insert = sqlite.prepare(`INSERT INTO ${table} VALUES (${kinds.map(() => '?').join()})`).statement;
  }
}

/** Gives the columns of a table their names and types, and those of dates a collation if one is given. */
export function declareColumns(
  sqlite: Sqlite,
  table: string,
  columns: readonly Column[],
  collation?: string,
): void {
  const list = columns.map(({ name, type, forms }) => {
    const hasDates = forms.includes('date') && forms.every((form) => form === 'date' || form === 'invalid');
    return `${quoted(name)} ${type}${hasDates && collation ? ` COLLATE ${collation}` : ''}`.trim();
  });
  // This is SQLite's procedure for a change of a table that leaves its stored rows valid.
  sqlite.exec('PRAGMA writable_schema = ON');
  sqlite.exec(
    'UPDATE sqlite_schema SET sql = ? WHERE name = ?',
    `CREATE TABLE ${quoted(table)} (${list.join(', ')})`,
    table,
  );
  sqlite.exec('PRAGMA writable_schema = RESET');
}

function hasFields(row: unknown): row is Record<string, unknown> {
  return (
    typeof row === 'object' &&
    row !== null &&
    (Object.getPrototypeOf(row) ?? Object.prototype) === Object.prototype
  );
}

function kindOf(value: SqlValue): number {
  if (typeof value === 'string') return Kind.text;
  if (typeof value === 'number') return isInteger(value) ? Kind.integer : Kind.real;
  return value === null ? 0 : typeof value === 'bigint' ? Kind.bigint : Kind.blob;
}
