import type { Peers } from '../peers.js';
import { firstWith, type Keyspace } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';
import type { CodeSummary, TableSummary } from '../../wire/index.js';
import {
  dropDerived,
  named,
  rowPrefix,
  type Catalog,
  type CatalogIndex,
  type CatalogTable,
} from '../../definition/catalog.js';
import { DIGEST_CHARS } from '../../definition/row-fit.js';
import {
  MAX_REMEMBERED,
  NO_SCHEMA,
  digestOf,
  historyWith,
  isScan,
  isUnproven,
  scanOf,
} from '../../definition/scans.js';
import { digestOfTables, possibleTableRename } from '../../definition/table-sets.js';
import { presenceKey } from '../../handlers/derived-entries.js';
import { relateScan } from '../../handlers/field-changes.js';
import { isStored, type DeclaredIndex, type TableSchema } from '../../definition/table-schema.js';
import { nextScanChange } from './scan-changes.js';

/** Changes a copy of the catalog. */
type CatalogChange = (catalog: Catalog, writes: WriteSet) => void;

/** A catalog that has needed no change, with all that this finding depends on. */
interface Settled {
  readonly catalog: Catalog;
  readonly codes: Peers['codes'];
  /** The nodes whose code counts. An absent voter can be removed without a new ring. */
  readonly nodes: string;
  /** The tables with unfit rows. A repair of these rows calls for a change, although it leaves the catalog as it is. */
  readonly unfit: readonly TableSchema[];
  /** Whether a table may have been renamed, which also depends on rows. */
  readonly mayBeRenamed: boolean;
}

/** The changes that depend on all tables. */
const NOTES = [noteTables, noteExpiry];

/** Brings the catalog in line with this node's code. */
export class CatalogChanges {
  private settled: Settled | undefined;

  constructor(
    private readonly schemas: readonly TableSchema[],
    private readonly peers: Peers,
  ) {}

  /** This question is asked after every step, so its usual cost must not depend on the number of tables. */
  areNeeded(keyspace: Keyspace, catalog: Catalog): boolean {
    const { schemas, peers, settled } = this;
    const { codes } = peers;
    const nodes = peers.lacking(() => false).join();
    const needsChange = (schema: TableSchema): boolean =>
      nextChange(keyspace, catalog, schema, peers) !== undefined;
    const needsNote = (): boolean =>
      NOTES.some((note) => note(keyspace, catalog, schemas, peers) !== undefined);
    if (settled?.catalog === catalog && settled.codes === codes && settled.nodes === nodes)
      return settled.unfit.some(needsChange) || (settled.mayBeRenamed && needsNote());
    if (schemas.some(needsChange) || needsNote()) return true;
    const unfit = schemas.filter(
      (schema) => scanOf(named(catalog.tables, schema.storedAs)!, digestOf(schema))?.hasUnfit,
    );
    const mayBeRenamed = possibleTableRename(keyspace, catalog, namesOf(schemas)) !== undefined;
    this.settled = { catalog, codes, nodes, unfit, mayBeRenamed };
    return false;
  }

  /** All changes share one copy of the catalog, because together they have to end within the time limit of a handler. */
  apply(copy: Catalog, writes: WriteSet): void {
    const { schemas, peers } = this;
    for (const schema of schemas)
      for (let change; (change = nextChange(writes, copy, schema, peers));) change(copy, writes);
    for (const note of NOTES) note(writes, copy, schemas, peers)?.(copy, writes);
  }
}

/** The next change that this table needs. Returns undefined if none is needed. */
function nextChange(
  keyspace: Keyspace,
  catalog: Catalog,
  schema: TableSchema,
  peers: Peers,
): CatalogChange | undefined {
  const table = named(catalog.tables, schema.storedAs);
  if (table === undefined) return addTable(schema, peers);
  if (table.clearing !== undefined) return undefined;
  const ofScan = nextScanChange(keyspace, schema, table, peers);
  if (ofScan !== undefined)
    return (copy, writes) => {
      const own = named(copy.tables, table.name)!;
      const hadScan = scanOf(own, digestOf(schema)) !== undefined;
      ofScan(own, writes, copy);
      if (!hadScan) relateScan(writes, own, schema);
    };
  let change = dropUnused(schema, table, peers);
  for (const index of schema.indexes) change ??= addIndex(table, index);
  return change;
}

function namesOf(schemas: readonly TableSchema[]): string[] {
  return schemas.map(({ storedAs }) => storedAs);
}

/** Records the set of tables that all members declare, and ends an operator's acceptance once all voters declare it. */
function noteTables(
  keyspace: Keyspace,
  catalog: Catalog,
  schemas: readonly TableSchema[],
  peers: Peers,
): CatalogChange | undefined {
  const names = namesOf(schemas);
  if (possibleTableRename(keyspace, catalog, names) !== undefined) return undefined;
  const digest = digestOfTables(names);
  const isEqual = ({ tables = [] }: CodeSummary): boolean =>
    digestOfTables(tables.map(({ name }) => name)) === digest;
  const removed = catalog.tables
    .map(({ name }) => name)
    .filter((name) => !names.includes(name) && !peers.codes.some(({ tables }) => named(tables, name)));
  const sets = catalog.tableSets;
  const isDue =
    sets?.history.at(-1) === digest
      ? (sets.acceptedByOperator !== undefined || `${sets.removed ?? []}` !== `${removed}`) &&
        peers.lacking(isEqual).length === 0
      : peers.codes.every(isEqual);
  if (isDue)
    return (copy) => void (copy.tableSets = { names, removed, history: historyWith(sets?.history, digest) });
  if (sets !== undefined) return undefined;
  // The first record falls into a rollout, and no member knows which code is the earlier one.
  const common = names.filter((name) => peers.codes.every(({ tables }) => named(tables, name)));
  return (copy) => void (copy.tableSets = { names: common, removed, history: [] });
}

/**
 * Puts an `expires` in force once its rollout has succeeded, so that a failed one has deleted nothing. From then on absent
 * nodes do not count, but a member with another declaration ends it, because that may be a rollback.
 */
function noteExpiry(
  keyspace: Keyspace,
  catalog: Catalog,
  schemas: readonly TableSchema[],
  peers: Peers,
): CatalogChange | undefined {
  const tableOf = ({ tables }: Catalog, { storedAs }: TableSchema): CatalogTable => named(tables, storedAs)!;
  const hasPassed = (): boolean =>
    !schemas.some((schema) => isUnproven(tableOf(catalog, schema), schema)) &&
    possibleTableRename(keyspace, catalog, namesOf(schemas)) === undefined;
  const wanted = (schema: TableSchema): string | undefined => {
    const own = schema.expiry?.signature;
    if (own === undefined) return undefined;
    const agrees = (code: CodeSummary): boolean => hasSameExpiry(schema, code);
    const isInForce =
      tableOf(catalog, schema).expiry === own
        ? peers.codes.every(agrees)
        : peers.lacking(agrees).length === 0 && hasPassed();
    return isInForce ? own : undefined;
  };
  const changed = schemas.filter((schema) => wanted(schema) !== tableOf(catalog, schema).expiry);
  if (changed.length === 0) return undefined;
  return (copy) => changed.forEach((schema) => (tableOf(copy, schema).expiry = wanted(schema)));
}

/** Code that lacks the table has no rows to lose. */
export function hasSameExpiry({ storedAs, expiry }: TableSchema, { tables }: CodeSummary): boolean {
  const theirs = named(tables, storedAs);
  return theirs === undefined || theirs.expiry === expiry?.signature;
}

/** A new table has no earlier rows, so its `expires` waits for no absent voter. */
function addTable({ storedAs: name, shape: own, expiry }: TableSchema, { codes }: Peers): CatalogChange {
  const shape = Math.min(own, ...codes.map(({ tables }) => named(tables, name)?.shape ?? Infinity));
  const digests = new Set(codes.flatMap(({ tables }) => named(tables, name)?.digest ?? []));
  // In a rollout, no member knows which schema is the earlier one, so each counts as new. One of 0.1.11 may be the same.
  const isContested = [...digests].filter(({ length }) => length === 0 || length === DIGEST_CHARS).length > 1;
  return ({ tables }) =>
    void tables.push({
      name,
      shape,
      oldestShape: shape,
      indexes: [],
      expiry: expiry?.signature,
      ...(isContested && { history: [NO_SCHEMA] }),
    });
}

function dropUnused(schema: TableSchema, table: CatalogTable, peers: Peers): CatalogChange | undefined {
  const { name, oldestShape } = table;
  // An absent node may still use an index.
  const noneUses = (uses: (code: TableSummary) => boolean): boolean =>
    peers.lacking(({ tables }) => named(tables, name) === undefined || !uses(named(tables, name)!)).length ===
    0;
  const index = table.indexes.find(
    ({ signature }) =>
      !schema.indexes.some((own) => own.signature === signature && own.since <= oldestShape) &&
      noneUses(({ indexes, since }) =>
        indexes.some((each, at) => each === signature && since[at]! <= oldestShape),
      ),
  );
  if (index !== undefined)
    return ({ tables, dropped }) => {
      named(tables, name)!.indexes.splice(table.indexes.indexOf(index), 1);
      retire(named(tables, name)!, index);
      dropped.push(index.id);
    };
  const derived = table.derived
    ?.filter((each) => !isScan(each))
    .find(
      ({ signature, since, derivation }) =>
        (since <= oldestShape && table.indexes.some((other) => other.signature === signature)) ||
        (!schema.indexes.some((own) => own.derivation === derivation) &&
          noneUses(({ derivations }) => derivations.includes(derivation))),
    );
  if (derived === undefined) return undefined;
  return (copy) => {
    dropDerived(copy, named(copy.tables, name)!, derived.id);
    retire(named(copy.tables, name)!, derived);
  };
}

/** A rollback may bring back an index that has served. Rows that were written without it must not stop that. */
function retire(table: CatalogTable, { signature, backfill }: CatalogIndex): void {
  if (backfill !== undefined) return;
  const others = table.retired?.filter((each) => each !== signature) ?? [];
  table.retired = [...others, signature].slice(-MAX_REMEMBERED);
}

function addIndex(table: CatalogTable, declared: DeclaredIndex): CatalogChange | undefined {
  const { fields, unique, signature, since, derivation } = declared;
  const { name } = table;
  const isOrdinary = isStored(declared, table.oldestShape);
  if (isOrdinary && table.indexes.some((index) => index.signature === signature)) return undefined;
  const entered = (catalog: Catalog, writes: WriteSet): CatalogIndex => ({
    ...{ fields, unique, signature, id: catalog.nextIndexId++ },
    ...(firstWith(writes, rowPrefix(name)) !== undefined && { backfill: { cursor: '' } }),
  });
  const derived = table.derived?.find((index) => index.derivation === derivation);
  if (derived === undefined) {
    if (isOrdinary)
      return (copy, writes) => void named(copy.tables, name)!.indexes.push(entered(copy, writes));
    return (copy, writes) => {
      const index = { ...entered(copy, writes), since, derivation, auxiliaryId: copy.nextIndexId++ };
      (named(copy.tables, name)!.derived ??= []).push(index);
      writes.set(presenceKey(index), '');
    };
  }
  if (!isOrdinary || derived.backfill !== undefined || derived.hasPending === true) return undefined;
  // The migration has ended, so the entries are those of the stored rows.
  return ({ tables, dropped }) => {
    const copy = named(tables, name)!;
    copy.derived = copy.derived!.filter(({ id }) => id !== derived.id);
    copy.indexes.push({ fields, unique, signature, id: derived.id });
    dropped.push(derived.auxiliaryId);
  };
}
