import type { Owner } from '@coterie/contract';
import { catalogIndexOf, named, rowCountOf, type CatalogTable } from '../../definition/catalog.js';
import { derivationsOf, isUnproven, onlyWarns, scanOf } from '../../definition/scans.js';
import { possibleTableRename, type TableRename } from '../../definition/table-sets.js';
import type { DeclaredIndex, TableSchema } from '../../definition/table-schema.js';
import { pendingPrefix } from '../../handlers/derived-entries.js';
import { MAX_INLINE_ROWS } from '../../handlers/stored-table.js';
import { pairsWith } from '../../storage/keyspace.js';
import { hasNewFaults } from '../../handlers/unfit-rows.js';
import type { CodeSummary } from '../../wire/index.js';
import type { Replica } from '../replica.js';
import { hasIndexedDefault, requiredByMembers, withoutMigration } from './scan-changes.js';

/**
 * Keeps a starting node from being ready until the stored rows fit its schemas, and its indexes are built. That stops
 * a rollout at its first node. Once the node has passed, what other nodes write no longer takes it out of service.
 */
export class Admission {
  private isAdmitted = false;
  private hasReason = false;
  /** The definition may inject the engine's own owner, and give that a reason too. */
  private waiting: Owner | undefined;

  constructor(
    private readonly owner: Owner,
    private readonly replica: Replica,
    private readonly schemas: readonly TableSchema[],
  ) {}

  /** @param isCurrent false if another part of the cluster may have later rows */
  update(isCurrent: boolean): void {
    if (this.isAdmitted) return;
    const renamed = this.tableRename?.from[0];
    const reason =
      renamed === undefined
        ? this.schemas.map((schema) => this.reasonFor(schema)).find((each) => each !== undefined)
        : `the table ${renamed} may have been renamed`;
    if (reason !== undefined) this.waiting ??= this.owner.child();
    this.waiting?.setUnready(reason);
    this.hasReason = reason !== undefined;
    this.isAdmitted = reason === undefined && isCurrent;
  }

  /** While this node waits, its jobs might spend their attempts on rows that members with the earlier code can read. */
  leavesToOthers(action: string): boolean {
    if (!this.hasReason) return false;
    const renamed = this.tableRename?.from[0];
    const isEarlier = ({ tables }: CodeSummary): boolean =>
      (renamed !== undefined && named(tables, renamed) !== undefined) ||
      this.schemas.some((schema) => {
        const theirs = named(tables, schema.storedAs)?.derivations;
        return derivationsOf(schema).some((own) => theirs?.includes(own) === false);
      });
    return this.replica.peers.codes.some((code) => code.names?.includes(action) === true && isEarlier(code));
  }

  private get tableRename(): TableRename | undefined {
    const { catalog, store } = this.replica.tables;
    const names = this.schemas.map(({ storedAs }) => storedAs);
    return possibleTableRename(store, catalog, names);
  }

  /** Health checks show the reason to anybody, so it contains nothing of the rows. */
  private reasonFor(schema: TableSchema): string | undefined {
    const { catalog, store } = this.replica.tables;
    const table = named(catalog.tables, schema.storedAs);
    if (table === undefined) return undefined;
    if (withoutMigration(requiredByMembers(store, schema, table, this.replica.peers), schema).length > 0)
      return `other nodes still require a field that the new schema of ${schema.name} has removed`;
    if (rowCountOf(store, table.name) === 0) return undefined;
    const scan = scanOf(table, schema.fit?.digest);
    if (isUnproven(table, schema)) {
      if (scan !== undefined && hasNewFaults(store, scan))
        return `stored rows of ${schema.name} do not fit its new schema`;
      if (scan === undefined || scan.backfill !== undefined || scan.unlisted)
        return `the rows of ${schema.name} are being checked against its new schema`;
    }
    if (hasIndexedDefault(schema) && scan?.defaults !== 'stored' && scan?.backfill?.error === undefined)
      return `the rows of ${schema.name} are being checked for missing defaults that an index needs`;
    for (const declared of schema.indexes) {
      const title = `the index of ${schema.name} on ${declared.fields.join(', ')}`;
      const index = catalogIndexOf(table, declared);
      if (index !== undefined && index.backfill === undefined && !this.isFarBehind(table, index.id)) continue;
      if (index?.backfill?.error === undefined) return `${title} is being built`;
      if (this.isNew(table, declared)) return `${title} cannot be built`;
    }
    return undefined;
  }

  /** The rows that other code writes during a build are pending at its end, and lookups wait for too many of them. */
  private isFarBehind({ derived }: CatalogTable, id: number): boolean {
    const index = derived?.find((each) => each.id === id);
    if (index?.hasPending !== true) return false;
    const marks = pairsWith(this.replica.tables.store, pendingPrefix(index));
    for (let rows = 0; rows < MAX_INLINE_ROWS / 2; rows++) if (marks.next().done === true) return false;
    return true;
  }

  /** An index that was stuck before, or that a rollback brings back, only warns. */
  private isNew(table: CatalogTable, { signature, derivation }: DeclaredIndex): boolean {
    return (
      !onlyWarns(table, signature) &&
      this.replica.peers.codes.some(
        ({ tables }) => named(tables, table.name)?.derivations.includes(derivation) === false,
      )
    );
  }
}
