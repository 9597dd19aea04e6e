import { describe, failed, invalid } from '../invocation.js';
import { notOnAllNodes, type Peers } from '../peers.js';
import { decodeKey } from '../storage/keys.js';
import { firstWith, prefixEnd, successor } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import { writeValue } from '../values.js';
import { success } from '../wire.js';
import type { Batch } from './batch.js';
import {
  indexPrefix,
  indexValues,
  named,
  rowPrefix,
  type Backfill,
  type Catalog,
  type CatalogIndex,
  type CatalogTable,
} from './catalog.js';
import { OpenTable } from './open-table.js';
import { decodeRow, encodeRow, shapeOf, storedRow } from './rows.js';
import type { IndexSchema, TableSchema } from './schema.js';

/** One transaction of a backfill ends after so many rows, or characters read, or bytes written. */
const SLICE_ROWS = 100;
const SLICE_CHARS = 64 * 1024;
const SLICE_BYTES = 2000;
const RETRY_MS = 5000;

/** The build of an index, or without one the migration of a table. */
interface Task {
  readonly schema: TableSchema;
  readonly table: CatalogTable;
  readonly index: CatalogIndex | undefined;
  readonly backfill: Backfill;
}

/** Brings the catalog, the indexes and the rows in line with the code, in slices. Progress is in the catalog, so any node resumes it. */
export class SchemaChanges {
  constructor(
    private readonly schemas: readonly TableSchema[],
    private readonly peers: Peers,
  ) {}

  due(catalog: Catalog): number {
    if (catalog.dropped.length > 0 || this.differs(catalog)) return 0;
    return Math.min(...this.tasks(catalog).map(({ backfill }) => backfill.retryAt ?? 0));
  }

  /** Enters new tables and indexes, and drops indexes that no node declares. It precedes all transactions of a batch. */
  declare(batch: Batch): void {
    if (!this.differs(batch.catalog)) return;
    batch.alter((catalog) => {
      for (const schema of this.schemas) {
        const { name } = schema;
        const shape = Math.min(
          schema.shape,
          ...this.peers.codes.map(({ tables }) => named(tables, name)?.shape ?? Infinity),
        );
        if (named(catalog.tables, name) === undefined)
          catalog.tables.push({ name, shape, oldestShape: shape, indexes: [] });
        const table = named(catalog.tables, name)!;
        const unused = this.unused(schema, table);
        catalog.dropped.push(...unused.map(({ id }) => id));
        table.indexes = table.indexes.filter((index) => !unused.includes(index));
        const hasRows = firstWith(batch.writes, rowPrefix(name)) !== undefined;
        for (const index of without(schema.indexes, table.indexes))
          table.indexes.push({
            ...index,
            id: catalog.nextIndexId++,
            ...(hasRows && { backfill: { cursor: '' } }),
          });
      }
    });
  }

  run(batch: Batch): void {
    while (batch.hasRoom) {
      const task = this.tasks(batch.catalog).find(({ backfill }) => (backfill.retryAt ?? 0) <= batch.now);
      if (task !== undefined) advance(batch, task);
      else if (batch.catalog.dropped.length > 0) purge(batch);
      else return;
    }
  }

  /** The command `migrate`: from here on rows are written in this code's shapes. Returns the answer. */
  migrate(batch: Batch): string {
    const changed = this.schemas.filter(
      ({ name, shape }) => named(batch.catalog.tables, name)!.shape < shape,
    );
    if (changed.length > 0) {
      const lacking = this.peers.lacking(({ tables }) =>
        changed.every(({ name, shape }) => (named(tables, name)?.shape ?? 0) >= shape),
      );
      if (lacking.length > 0) return invalid(notOnAllNodes(lacking));
      batch.alter(({ tables }) => {
        for (const { name, shape } of changed)
          Object.assign(named(tables, name)!, { shape, backfill: { cursor: '' } });
      });
    }
    const tasks = this.tasks(batch.catalog);
    const stuck = tasks.find(({ backfill }) => backfill.error !== undefined);
    if (stuck !== undefined && changed.length === 0)
      return failed(new Error(`${titleOf(stuck)} is stuck: ${stuck.backfill.error}`), true);
    return success(writeValue(tasks.length > 0 ? 'running' : 'done'));
  }

  private differs({ tables }: Catalog): boolean {
    return this.schemas.some((schema) => {
      const table = named(tables, schema.name);
      return (
        table === undefined ||
        without(schema.indexes, table.indexes).length + this.unused(schema, table).length > 0
      );
    });
  }

  /** An absent node may still declare an index. */
  private unused(schema: TableSchema, table: CatalogTable): CatalogIndex[] {
    return without(table.indexes, schema.indexes).filter(
      ({ signature }) =>
        this.peers.lacking(({ tables }) => named(tables, table.name)?.indexes.includes(signature) !== true)
          .length === 0,
    );
  }

  private tasks({ tables }: Catalog): Task[] {
    const tasks: Task[] = [];
    for (const table of tables) {
      const { name, backfill } = table;
      const schema = named(this.schemas, name);
      if (schema === undefined) continue;
      if (backfill !== undefined) tasks.push({ schema, table, index: undefined, backfill });
      for (const index of table.indexes)
        if (index.backfill !== undefined) tasks.push({ schema, table, index, backfill: index.backfill });
    }
    return tasks;
  }
}

function without<T extends IndexSchema>(indexes: readonly T[], others: readonly IndexSchema[]): T[] {
  return indexes.filter(({ signature }) => !others.some((other) => other.signature === signature));
}

function titleOf({ table, index }: Task): string {
  return index === undefined
    ? `the migration of ${table.name}`
    : `the index of ${table.name} on ${index.fields.join(', ')}`;
}

function advance(batch: Batch, task: Task): void {
  const { cursor } = task.backfill;
  const result = batch.transact(`${titleOf(task)} ${cursor} ${task.backfill.retryAt}`, '', ({ writes }) =>
    slice(writes, task),
  );
  batch.alter(({ tables }) => {
    const table = named(tables, task.table.name)!;
    const subject = table.indexes.find(({ id }) => id === task.index?.id) ?? table;
    if (typeof result !== 'string') {
      subject.backfill = {
        cursor,
        error: describe(result.error).message.slice(0, 500),
        retryAt: batch.now + RETRY_MS,
      };
      if (subject.backfill.error !== task.backfill.error)
        batch.errors.push([titleOf(task), result.error, false]);
    } else if (result !== '') subject.backfill = { cursor: result };
    else {
      delete subject.backfill;
      if (subject === table) table.oldestShape = table.shape;
    }
  });
}

/** Returns the next cursor, or nothing at the end of the table. */
function slice(writes: WriteSet, { schema, table, index, backfill }: Task): string {
  const open = new OpenTable(schema, table, writes, false);
  let { cursor } = backfill;
  for (
    let rows = 0, chars = 0;
    rows < SLICE_ROWS && chars < SLICE_CHARS && writes.bytes < SLICE_BYTES;
    rows++
  ) {
    const pair = writes.seek(open.prefix + cursor, prefixEnd(open.prefix));
    if (pair === undefined) {
      cursor = '';
      break;
    }
    const [key, stored] = [pair[0].slice(open.prefix.length), pair[1]];
    try {
      if (index !== undefined) open.reindex(index, key, undefined, indexValues(index, storedRow(stored)));
      else if (shapeOf(stored) < table.shape)
        open.write(key, stored, encodeRow(decodeRow(schema, stored, table.shape), table.shape));
    } catch (cause) {
      throw new Error(`row ${JSON.stringify(decodeKey(key))}: ${describe(cause).message}`, { cause });
    }
    chars += stored.length;
    cursor = successor(key);
  }
  open.close();
  return cursor;
}

function purge(batch: Batch): void {
  const entry = firstWith(batch.writes, indexPrefix(batch.catalog.dropped[0]!));
  if (entry === undefined) batch.alter(({ dropped }) => dropped.shift());
  else batch.writes.set(entry[0], undefined, '');
}
