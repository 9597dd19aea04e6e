import { attempt } from '@coterie/contract';
import { describe } from '../../handlers/invocation.js';
import { prefixEnd, successor } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';
import type { Batch } from './batch.js';
import {
  named,
  type Backfill,
  type Catalog,
  type CatalogIndex,
  type CatalogTable,
  type DerivedIndex,
} from '../../definition/catalog.js';
import { firstPending, pendingPrefix } from '../../handlers/derived-entries.js';
import { StoredTable } from '../../handlers/stored-table.js';
import { decodeRow, encodeRow, inRow, shapeOf } from '../../handlers/rows.js';
import { storedIn, type TableSchema } from '../../definition/table-schema.js';

/** One transaction of a pass over a table ends after this many rows, characters read, or bytes written. */
const SLICE_ROWS = 100;
const SLICE_CHARS = 64 * 1024;
const SLICE_BYTES = 2000;
const RETRY_MS = 5000;
const MAX_ERROR_CHARS = 500;

/** The build of an index, or the migration of a table if `index` is undefined. */
export interface Task {
  readonly schema: TableSchema;
  readonly table: CatalogTable;
  readonly index: CatalogIndex | undefined;
  readonly backfill: Backfill;
  /** Whether the task visits only the pending rows of a derived index. It then keeps no progress in the catalog. */
  readonly isCatchUp?: boolean;
}

/** The backfills that this code can run, in the order of the catalog. */
export function tasksOf({ tables }: Catalog, schemas: readonly TableSchema[]): Task[] {
  const tasks: Task[] = [];
  for (const table of tables) {
    const schema = storedIn(schemas, table.name);
    if (schema === undefined || table.clearing !== undefined) continue;
    const before = tasks.length;
    for (const index of table.derived ?? []) {
      if (!schema.indexes.some(({ derivation }) => derivation === index.derivation)) continue;
      if (index.backfill !== undefined) tasks.push({ schema, table, index, backfill: index.backfill });
      else if (index.hasPending === true)
        tasks.push({ schema, table, index, backfill: { cursor: '' }, isCatchUp: true });
    }
    // A migration relies on the derived indexes for its unique fields.
    if (table.backfill !== undefined && tasks.length === before)
      tasks.push({ schema, table, index: undefined, backfill: table.backfill });
    for (const index of table.indexes)
      if (index.backfill !== undefined) tasks.push({ schema, table, index, backfill: index.backfill });
  }
  return tasks;
}

export function titleOf({ schema, index }: Task): string {
  return index === undefined
    ? `the migration of ${schema.name}`
    : `the index of ${schema.name} on ${index.fields.join(', ')}`;
}

/** Runs the next slice of a task. */
export function advance(batch: Batch, task: Task): void {
  const { cursor, retryAt, ahead, isEnforced } = task.backfill;
  const enforced = isEnforced === true && { isEnforced };
  const place = task.isCatchUp === true ? firstPending(batch.writes, task.index as DerivedIndex) : cursor;
  let rows = task.backfill.rows ?? (cursor === '' ? 0 : NaN);
  const result = batch.transact(`${titleOf(task)} ${place} ${ahead} ${retryAt}`, '', ({ writes }) =>
    slice(writes, task, () => rows++),
  );
  batch.alter(({ tables }) => {
    const table = named(tables, task.table.name)!;
    const subject =
      [...table.indexes, ...(table.derived ?? [])].find(({ id }) => id === task.index?.id) ?? table;
    if (typeof result === 'string' && ahead !== undefined)
      subject.backfill = result === '' ? { cursor, isEnforced: true } : { cursor, ahead: result };
    else if (typeof result !== 'string' && task.index?.unique === true && !enforced && ahead === undefined)
      subject.backfill = { cursor, ahead: cursor };
    else if (typeof result !== 'string') {
      const error = describe(result.error).message.slice(0, MAX_ERROR_CHARS);
      subject.backfill = { cursor, error, retryAt: batch.now + RETRY_MS, ...enforced };
      if (error !== task.backfill.error) batch.errors.push([titleOf(task), result.error, false]);
    } else if (task.isCatchUp === true) (subject as DerivedIndex).hasPending = result !== '';
    else if (result !== '') subject.backfill = { cursor: result, ...(rows >= 0 && { rows }), ...enforced };
    else {
      delete subject.backfill;
      if (subject === table) table.oldestShape = table.shape;
    }
  });
}

/**
 * Visits the next keys with a prefix, and passes them without it. Returns the next cursor, or an empty string
 * at the end.
 */
export function visitSlice(
  writes: WriteSet,
  prefix: string,
  cursor: string,
  visit: (key: string, value: string) => void,
): string {
  for (
    let rows = 0, chars = 0;
    rows < SLICE_ROWS && chars < SLICE_CHARS && writes.bytes < SLICE_BYTES;
    rows++
  ) {
    const pair = writes.seek(prefix + cursor, prefixEnd(prefix));
    if (pair === undefined) return '';
    const key = pair[0].slice(prefix.length);
    visit(key, pair[1]);
    chars += pair[1].length;
    cursor = successor(key);
  }
  return cursor;
}

function slice(
  writes: WriteSet,
  { schema, table, index, backfill, isCatchUp }: Task,
  count: () => void,
): string {
  const open = new StoredTable(schema, table, writes);
  const derived = open.derived.find(({ id }) => id === index?.id);
  const prefix = isCatchUp === true ? pendingPrefix(derived!) : open.prefix;
  const visit = (key: string, stored: string): void =>
    inRow(key, () => {
      count();
      if (derived !== undefined) open.derive(derived, key, isCatchUp !== true);
      else if (index !== undefined) open.build(index, key, stored);
      else if (shapeOf(stored) < table.shape) {
        const row = decodeRow(schema, stored, table.shape);
        open.write(
          key,
          stored,
          encodeRow(row, table.shape),
          undefined,
          table.shape === schema.shape ? row : undefined,
        );
        open.claimDerived(key, table.shape);
      }
    });
  const cursor =
    backfill.ahead === undefined
      ? visitSlice(writes, prefix, backfill.cursor, visit)
      : visitSlice(writes, open.prefix, backfill.ahead, (key, stored) => attempt(() => visit(key, stored)));
  open.close();
  return cursor;
}
