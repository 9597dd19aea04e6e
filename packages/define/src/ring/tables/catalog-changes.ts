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
import { MAX_REMEMBERED, historyWith, isScan } from '../../definition/scans.js';
import { digestOfTables, possibleTableRename } from '../../definition/table-sets.js';
import { presenceKey } from '../../handlers/derived-entries.js';
import { isStored, type DeclaredIndex, type TableSchema } from '../../definition/table-schema.js';
import { nextScanChange } from './scan-changes.js';

/** Changes a copy of the catalog. */
export type CatalogChange = (catalog: Catalog, writes: WriteSet) => void;

/** The next change that brings the catalog in line with this node's code. Returns undefined if none is needed. */
export function nextChange(
  keyspace: Keyspace,
  catalog: Catalog,
  schemas: readonly TableSchema[],
  peers: Peers,
): CatalogChange | undefined {
  for (const schema of schemas) {
    const table = named(catalog.tables, schema.storedAs);
    if (table === undefined) return addTable(schema, peers);
    if (table.clearing !== undefined) continue;
    const ofScan = nextScanChange(keyspace, schema, table, peers);
    if (ofScan !== undefined) return (copy, writes) => ofScan(named(copy.tables, table.name)!, writes, copy);
    let change = dropUnused(schema, table, peers);
    for (const index of schema.indexes) change ??= addIndex(table, index);
    if (change !== undefined) return change;
  }
  return noteTables(keyspace, catalog, schemas, peers);
}

/** The members' code for which the catalog has the right set of tables. This question is asked after every step. */
const settled = new WeakMap<Catalog, Peers['codes']>();

/** Records the set of tables that all members declare, and ends an operator's acceptance once all voters declare it. */
function noteTables(
  keyspace: Keyspace,
  catalog: Catalog,
  schemas: readonly TableSchema[],
  peers: Peers,
): CatalogChange | undefined {
  if (settled.get(catalog) === peers.codes) return undefined;
  const names = schemas.map(({ storedAs }) => storedAs);
  if (possibleTableRename(keyspace, catalog, names) !== undefined) return undefined;
  const digest = digestOfTables(names);
  const isEqual = ({ tables = [] }: CodeSummary): boolean =>
    digestOfTables(tables.map(({ name }) => name)) === digest;
  const { history, acceptedByOperator } = catalog.tableSets ?? {};
  const isDue =
    history?.at(-1) === digest
      ? acceptedByOperator !== undefined && peers.lacking(isEqual).length === 0
      : peers.codes.every(isEqual);
  if (isDue) return (copy) => void (copy.tableSets = { names, history: historyWith(history, digest) });
  settled.set(catalog, peers.codes);
  return undefined;
}

function addTable({ storedAs: name, shape: own }: TableSchema, { codes }: Peers): CatalogChange {
  const shape = Math.min(own, ...codes.map(({ tables }) => named(tables, name)?.shape ?? Infinity));
  return ({ tables }) => void tables.push({ name, shape, oldestShape: shape, indexes: [] });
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
