import { attempt } from '@coterie/contract';
import { describe } from '../../handlers/invocation.js';
import { successor } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';
import { POSTPONED, type Batch } from './batch.js';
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
import { inRow, shapeOf } from '../../handlers/rows.js';
import { storedIn, type TableSchema } from '../../definition/table-schema.js';

/** One transaction of a pass over a table ends after this many rows, characters read, or bytes written. */
const SLICE_ROWS = 100;
const SLICE_CHARS = 64 * 1024;
const SLICE_BYTES = 2000;
/** In an ordinary batch, so many bytes would leave no room for the largest row. */
const LARGE_SLICE_BYTES = 16_000;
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
    slice(batch, writes, task, () => rows++),
  );
  if (result === POSTPONED) return;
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
 * at the end. It may pass a value that `visit` has changed meanwhile.
 */
export function visitSlice(
  batch: Batch,
  writes: WriteSet,
  prefix: string,
  cursor: string,
  visit: (key: string, value: string) => void,
): string {
  const maxBytes = batch.isLarge ? LARGE_SLICE_BYTES : SLICE_BYTES;
  let rows = 0;
  let chars = 0;
  for (const pair of batch.pairs(prefix, cursor)) {
    const key = pair[0].slice(prefix.length);
    visit(key, pair[1]);
    chars += pair[1].length;
    if (++rows === SLICE_ROWS || chars >= SLICE_CHARS || writes.bytes >= maxBytes || !batch.hasTime)
      return successor(key);
  }
  return '';
}

function slice(
  batch: Batch,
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
      else if (shapeOf(stored) < table.shape) open.migrate(key, stored);
    });
  const cursor =
    backfill.ahead === undefined
      ? visitSlice(batch, writes, prefix, backfill.cursor, visit)
      : visitSlice(batch, writes, open.prefix, backfill.ahead, (key, stored) =>
          attempt(() => visit(key, stored)),
        );
  open.close();
  return cursor;
}
