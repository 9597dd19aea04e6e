import { fieldOf } from '../definition/index-values.js';
import type { IndexSchema } from '../definition/table-schema.js';

/** Stands for the fields of a row whose stored state is not known. */
const UNKNOWN = Symbol('unknown');

/**
 * Finds the rows whose indexed fields a handler has changed in place. JavaScript does not report assignments,
 * so each lookup has to compare all rows that the handler holds. This class does that in flat arrays, at a
 * few nanoseconds a row.
 */
export class FieldWatch<Row extends { readonly value: unknown }> {
  private readonly rows: Row[] = [];
  private readonly objects: Record<string, unknown>[] = [];
  private readonly places = new Map<Row, number>();
  /**
   * One column per field, with the stored value of each row. A Date can change in place, so its time is kept,
   * boxed in an array.
   */
  private readonly columns: unknown[][];

  constructor(
    private readonly index: IndexSchema,
    rows: Iterable<Row>,
  ) {
    this.columns = index.fields.map(() => []);
    for (const row of rows) this.add(row, false);
  }

  /**
   * Watches the object that the row has now.
   * @param isStored whether the row is unchanged since it was read or written
   */
  add(row: Row, isStored = true): void {
    const { value } = row;
    const isObject = typeof value === 'object' && value !== null;
    if (!isObject && !this.places.has(row)) return;
    const at = this.places.get(row) ?? this.rows.push(row) - 1;
    this.places.set(row, at);
    this.objects[at] = isObject ? (value as Record<string, unknown>) : {};
    for (const column of this.columns) column[at] = UNKNOWN;
    if (isStored) this.note(at);
  }

  /** Records the current values of the row at this place as the stored ones. */
  private note(at: number): void {
    this.index.fields.forEach((field, number) => {
      const value = this.read(this.objects[at]!, field);
      this.columns[number]![at] = value instanceof Date ? [value.getTime()] : value;
    });
  }

  /** @param store has to store the row */
  forEachChanged(store: (row: Row) => unknown): void {
    const { objects, rows } = this;
    this.index.fields.forEach((field, number) => {
      const column = this.columns[number]!;
      for (let at = 0; at < objects.length; at++) {
        const value = this.read(objects[at]!, field);
        const known = column[at];
        if (
          value === known ||
          (Array.isArray(known) && value instanceof Date && value.getTime() === known[0])
        )
          continue;
        store(rows[at]!);
        this.note(at);
      }
    });
  }

  private read(row: Record<string, unknown>, field: string): unknown {
    return this.index.hasPaths === true ? fieldOf(this.index, row, field) : row[field];
  }
}
