import { attempt, type Client, type Cluster, CsError } from '@coterie/contract';
import { isAdministrator } from '@coterie/contract/host';
import { failed, succeeded } from '../../handlers/invocation.js';
import { InvalidCallError } from '../../wire/limit-error.js';
import type { Replica } from '../replica.js';
import { encodeKey } from '../../storage/keys.js';
import { writeLine } from '../../storage/keyspace.js';
import { allSchemas, named, rowCountOf, validRowPrefix } from '../../definition/catalog.js';
import { indexValues, mustBeUnique } from '../../definition/index-values.js';
import { withRecordedDefaults } from '../../definition/recorded-defaults.js';
import { valueTypeOf } from '../../definition/value-types.js';
import { mergingLoad } from './amendments.js';
import { MAX_REASON_CHARS, search, searchUnfit } from './search.js';
import { presentValues, upgradedRows } from './undo.js';
import type { OpenTable } from '../../handlers/open-table.js';
import { readRow } from '../../handlers/fitting.js';
import { SLICE_MS } from '../../handlers/query-job.js';
import { decodeRow, encodeRow, shapeOf } from '../../handlers/rows.js';
import type { Runtime } from '../../handlers/runtime.js';
import { Transaction } from '../../handlers/transaction.js';
import {
  InspectResponse,
  RequestId,
  type InspectRequest,
  type Inspection,
  type Load,
} from '../../wire/index.js';
import { NO_ADMINISTRATOR, load, refusing, schemaNamed } from '../../handlers/repaired-rows.js';
import { namedFields } from '../../definition/table-schema.js';
import type { ExpiringTables, HeldTable } from '../../wire/repair.js';
import { HeldSnapshot, type SnapshotPart } from './held-snapshot.js';
import type { EngineSchema, LoadTrial } from '../../wire/repair-types.js';

/** Each snapshot keeps the table's old pages in memory. */
const MAX_SNAPSHOTS = 4;

type Reading = Inspection & { kind: 'get' | 'find' | 'unfit' | 'try' | 'tryAmend' | 'upgrade' | 'present' };
type Result = readonly [value: unknown, lines?: string];

/** Answers an administrator's tools from this node's copy, also without quorum. It changes nothing. */
export class Inspections {
  private readonly snapshots = new Map<Client, HeldSnapshot>();

  constructor(
    private readonly runtime: Runtime,
    private readonly replica: Replica,
    private readonly cluster: Cluster,
  ) {}

  answer({ number, inspection }: InspectRequest, client: Client): void {
    const response = this.responseTo(inspection, client, `inspection ${client.id} ${number}`);
    if (response === undefined) client.respond(RequestId.inspect, CsError.TRY_AGAIN);
    else client.respond(RequestId.inspect, CsError.OK, InspectResponse, response);
  }

  disconnected(client: Client): void {
    this.release(client);
  }

  private responseTo(inspection: Inspection, client: Client, job: string): InspectResponse | undefined {
    if (isReading(inspection))
      return this.inTransaction(job, (transaction) => this.read(inspection, client, transaction));
    const snapshot = this.snapshots.get(client);
    if (inspection?.kind !== 'read' || snapshot === undefined)
      return responseOf(() => this.describe(inspection, client));
    const at = Number.isInteger(inspection.table) ? inspection.table! : 0;
    const response = snapshot.read(
      inspection.part === 'log' ? 'log' : 'pages',
      at,
      (lines, runsMigrations) => {
        const work = (): Result => [undefined, lines()];
        return runsMigrations ? this.inTransaction(job, work) : responseOf(work);
      },
    );
    if (snapshot.isFinished) this.release(client);
    return response;
  }

  /**
   * Runs work that may call migrations, which are the author's code, under the time limit. Returns undefined
   * if it has to be retried.
   */
  private inTransaction(
    job: string,
    work: (transaction: Transaction) => Result,
  ): InspectResponse | undefined {
    const { runtime } = this;
    const { store, catalog, now } = this.replica.tables;
    let response: InspectResponse | undefined;
    const isFinished = runtime.limited(() => {
      const transaction = new Transaction(store, catalog, now, undefined);
      response = responseOf(() => (runtime.timeLimit.begin(job), work(transaction)));
      if (transaction.blocked !== undefined) response = undefined;
    });
    return isFinished ? response : undefined;
  }

  private describe(inspection: Inspection, client: Client): Result {
    if (inspection?.kind === 'schema') return [this.schema];
    if (inspection?.kind === 'expiry') return [this.expiringTables];
    if (inspection?.kind === 'snapshot') return this.snapshot(inspection.table, client);
    if (inspection?.kind === 'snapshots') return [this.snapshotOfAll(client)];
    if (inspection?.kind !== 'rowType') throw new InvalidCallError('this node cannot answer that');
    const { rowSchema = true } = schemaNamed(
      this.runtime.schemas,
      this.replica.tables.catalog,
      inspection.table,
    );
    return [valueTypeOf(rowSchema)];
  }

  private get schema(): EngineSchema {
    const { schemas, version } = this.runtime;
    const internal = [...version.commands].filter(([, handler]) => handler.internal);
    return {
      tables: allSchemas(schemas, this.replica.tables.catalog).map(({ name, storedAs, indexes, key }) => ({
        name,
        storedAs,
        indexes: indexes.map(({ fields }) => fields),
        ...(key && { key }),
      })),
      internal: Object.fromEntries(internal.map(([name, { run }]) => [name, Math.max(0, run.length - 1)])),
    };
  }

  private get expiringTables(): ExpiringTables {
    const fields = this.runtime.schemas.flatMap(({ storedAs, expiry }) =>
      expiry === undefined ? [] : [[storedAs, expiry.field] as const],
    );
    return { now: this.replica.tables.now, fields: new Map(fields) };
  }

  private snapshot(name: string, client: Client): Result {
    const { store, catalog } = this.replica.tables;
    const { storedAs } = schemaNamed(this.runtime.schemas, catalog, name);
    const prefix = validRowPrefix(named(catalog.tables, storedAs) ?? { name: storedAs });
    this.hold(client, [{ prefix }]);
    return [{ prefix, size: rowCountOf(store, storedAs), isCurrent: this.cluster.quorate }];
  }

  private snapshotOfAll(client: Client): HeldTable[] {
    const { store, catalog } = this.replica.tables;
    const parts: SnapshotPart[] = [];
    const tables = allSchemas(this.runtime.schemas, catalog).map((declared): HeldTable => {
      const stored = named(catalog.tables, declared.storedAs);
      const schema = withRecordedDefaults(declared, stored);
      const { name, storedAs, shape, key, migrations, fit } = schema;
      const prefix = validRowPrefix(stored ?? { name: storedAs });
      const isBehind = (stored?.oldestShape ?? 0) < migrations.length;
      parts.push({ prefix, migrated: isBehind ? schema : undefined });
      const size = rowCountOf(store, storedAs);
      return { name, prefix, size, shape, key, fields: namedFields(schema), defaults: fit?.defaults ?? [] };
    });
    this.hold(client, parts);
    return tables;
  }

  private hold(client: Client, parts: readonly SnapshotPart[]): void {
    this.release(client);
    if (this.snapshots.size >= MAX_SNAPSHOTS)
      throw new InvalidCallError(`${MAX_SNAPSHOTS} exports are running on this node: wait for one to end`);
    this.snapshots.set(client, new HeldSnapshot(this.replica.tables.store, parts));
  }

  private release(client: Client): void {
    this.snapshots.get(client)?.close();
    this.snapshots.delete(client);
  }

  private read(inspection: Reading, client: Client, transaction: Transaction): Result {
    if (inspection.kind === 'upgrade')
      return [undefined, upgradedRows(transaction, this.runtime.schemas, inspection)];
    if (inspection.kind === 'present') return [undefined, presentValues(transaction, inspection.ids)];
    if (inspection.kind === 'try') return [this.tryLoad(inspection, client, transaction)];
    if (inspection.kind === 'tryAmend')
      return [this.tryLoad(mergingLoad(transaction, this.runtime.schemas, inspection), client, transaction)];
    const schema = schemaNamed(this.runtime.schemas, transaction.catalog, inspection.table);
    const table = transaction.open(schema);
    if (inspection.kind === 'get')
      return [
        { shape: schema.shape },
        lineOf(
          table,
          refusing(() => encodeKey(inspection.key)),
        ),
      ];
    // The time limit runs in real time, also in a simulation.
    const until = performance.now() + SLICE_MS;
    const hasTime = (): boolean => performance.now() < until;
    const { keys, ...rest } =
      inspection.kind === 'find'
        ? search(transaction, table, inspection, hasTime)
        : searchUnfit(transaction, table, inspection, hasTime);
    return [{ shape: schema.shape, ...rest }, keys.map((key) => lineOf(table, key)).join('\n')];
  }

  private tryLoad(
    request: Load & { readonly skipInvalid?: boolean },
    client: Client,
    transaction: Transaction,
  ): LoadTrial {
    if (!isAdministrator(client)) throw new InvalidCallError(NO_ADMINISTRATOR);
    const uniqueValues = request.rows.map((): [string, string][] => []);
    const releasing = new Set<number>();
    const invalid: [number, string][] = [];
    const skipped = (at: number, reason: string): void =>
      void invalid.push([at, reason.slice(0, MAX_REASON_CHARS)]);
    const written: Parameters<typeof load>[3] = (at, row, old, schema) => {
      for (const index of schema.indexes.filter(({ unique }) => unique)) {
        const values = indexValues(index, row);
        if (mustBeUnique(index, values)) uniqueValues[at]!.push([index.fields.join(' and '), values]);
        const before = old && attempt(() => indexValues(index, decodeRow(schema, old)));
        if (before !== undefined && before !== values) releasing.add(at);
      }
    };
    const counts = load(
      transaction,
      this.runtime.schemas,
      request,
      written,
      request.skipInvalid === true ? skipped : undefined,
    );
    transaction.close();
    return {
      ...counts,
      growthBytes: transaction.writes.growth,
      uniqueValues,
      releasing: [...releasing],
      ...(invalid.length > 0 && { invalid }),
    };
  }
}

function isReading(inspection: Inspection): inspection is Reading {
  return ['get', 'find', 'unfit', 'try', 'tryAmend', 'upgrade', 'present'].includes(inspection?.kind);
}

function responseOf(work: () => Result): InspectResponse {
  try {
    const [value, lines = ''] = work();
    return { answer: succeeded(value), lines };
  } catch (error) {
    return { answer: failed(error, true), lines: '' };
  }
}

/** The row as handlers see it, or as it is stored if a migration fails on it. Empty if there is no such row. */
function lineOf(table: OpenTable, key: string): string {
  const { schema } = table;
  const stored = table.stored(key);
  if (stored === undefined) return '';
  const mayDiffer = shapeOf(stored) < schema.migrations.length || (schema.fit?.defaults.length ?? 0) > 0;
  return writeLine(
    key,
    (mayDiffer && attempt(() => encodeRow(readRow(schema, stored), schema.shape))) || stored,
  );
}
