import type { Clock } from '@coterie/contract';
import {
  catalogIndexOf,
  indexPrefix,
  named,
  type Catalog,
  type DerivedIndex,
} from '../../definition/catalog.js';
import { EARLIEST_EXPIRY } from '../../definition/expiry.js';
import type { TableSchema } from '../../definition/table-schema.js';
import { readRow } from '../../handlers/fitting.js';
import { describe, schedule } from '../../handlers/invocation.js';
import { isTemporary } from '../../handlers/rows.js';
import { decodeKey, encodePart, skipParts } from '../../storage/keys.js';
import { prefixEnd, successor, type Keyspace } from '../../storage/keyspace.js';
import { EXPIRING } from '../../wire/call-notes.js';
import type { Work } from './background-work.js';
import type { Batch } from './batch.js';

const RETRY_MS = 5000;

/** The work of deleting the rows whose time has come. It is empty unless a table declares `expires`. */
export function expiryWork(schemas: readonly TableSchema[], clock: Clock): Work[] {
  const queues = schemas
    .filter(({ expiry }) => expiry !== undefined)
    .flatMap((schema) =>
      [EARLIEST_EXPIRY, new Date(EARLIEST_EXPIRY)].map(
        (earliest) => new ExpiryQueue(schema, earliest, clock),
      ),
    );
  const work: Work = {
    due: (keyspace, catalog) => Math.min(...queues.map((queue) => queue.due(keyspace, catalog))),
    run(batch) {
      // The tables take turns, so that the backlog of one does not delay the others.
      for (let left = queues; left.length > 0;)
        left = left.filter((queue) => batch.hasRoom && queue.step(batch));
    },
  };
  return queues.length > 0 ? [work] : [];
}

/**
 * The entries of a table's index whose times are numbers, or those whose times are Dates. The queue begins at the
 * earliest plausible time, so a value in a wrong unit never expires, whichever code has stored it.
 */
class ExpiryQueue {
  private readonly from: string;
  private readonly to: string;
  /** After a failure, this node leaves out the entries before `from` for a while. `at` is by the monotonic clock. */
  private skip: { readonly from: string; readonly at: number; readonly retry: number } | undefined;

  constructor(
    private readonly schema: TableSchema,
    earliest: number | Date,
    private readonly clock: Clock,
  ) {
    this.from = encodePart(earliest);
    // The first character is the tag of the type.
    this.to = prefixEnd(this.from[0]!);
  }

  due(keyspace: Keyspace, catalog: Catalog): number {
    return Math.min(timeOf(this.first(keyspace, catalog)), this.skip?.retry ?? Infinity);
  }

  /** Deletes the first row in a transaction of its own. Returns false if no row is due. */
  step(batch: Batch): boolean {
    const { schema } = this;
    const entry = this.first(batch.writes, batch.catalog);
    if (entry === undefined || timeOf(entry) > batch.now) return false;
    const key = entry.slice(skipParts(entry, 0, 1));
    const result = batch.transact(`expire ${schema.name} ${entry}`, '', (transaction) => {
      transaction.cause = [EXPIRING, '', -1];
      const { command } = schema.expiry!;
      const table = transaction.open(schema);
      if (command !== undefined) {
        const call = [command, decodeKey(key), readRow(table.schema, table.stored(key)!)] as const;
        schedule(batch.runtime.version, batch.runtime.environment, transaction.writes, batch.now, call);
      }
      table.delete(key);
      return '';
    });
    if (typeof result === 'string') return true;
    const { error } = result;
    const inRow = new Error(`row ${JSON.stringify(decodeKey(key))}: ${describe(error).message}`);
    batch.errors.push([`the expiry of ${schema.name}`, isTemporary(error) ? error : inRow, false]);
    // A full engine would refuse the timers of the other rows too.
    const from = isTemporary(error) ? this.to : successor(entry);
    this.skip = { from, at: this.clock.now(), retry: batch.now + RETRY_MS };
    return true;
  }

  /** Returns the first entry without its prefix, or undefined if there is none or rows may not expire now. */
  private first(keyspace: Keyspace, catalog: Catalog): string | undefined {
    if (this.skip !== undefined && this.clock.now() >= this.skip.at + RETRY_MS) this.skip = undefined;
    const { storedAs, expiry } = this.schema;
    const table = named(catalog.tables, storedAs);
    if (table?.expiry !== expiry!.signature || table.clearing !== undefined) return undefined;
    const index = catalogIndexOf(table, expiry!.index) as DerivedIndex | undefined;
    // The entry of a pending row may have an outdated time.
    if (index === undefined || index.backfill !== undefined || index.hasPending === true) return undefined;
    const prefix = indexPrefix(index.id);
    return keyspace.seek(prefix + (this.skip?.from ?? this.from), prefix + this.to)?.[0].slice(prefix.length);
  }
}

function timeOf(entry: string | undefined): number {
  return entry === undefined ? Infinity : Number(decodeKey(entry.slice(0, skipParts(entry, 0, 1))));
}
