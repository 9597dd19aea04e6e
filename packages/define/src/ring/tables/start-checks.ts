import { named, type Catalog } from '../../definition/catalog.js';
import { scanOf } from '../../definition/scans.js';
import type { TableSchema } from '../../definition/table-schema.js';
import { listedKeys } from '../../handlers/unfit-rows.js';
import type { Keyspace } from '../../storage/keyspace.js';
import type { Batch } from './batch.js';
import { beginPass } from './scan-changes.js';
import { recheck, scansOf, type ScanTask } from './scan-pass.js';

/** What a node has yet to check in one table. */
interface Duty {
  /** The rows that were listed when the node started, and that its own code has not found to be unfit. */
  readonly keys: Set<string>;
  /** If the library hides rules, the number of passes that had begun when the node started. */
  readonly passes: number | undefined;
}

/**
 * A digest misses some changes of the code, so a starting node does not rely on what earlier code has found. It checks
 * the listed rows again, and all rows if the schema's library hides its rules. A record may be rejected, so each duty
 * ends only when the tables show its result.
 */
export class StartChecks {
  /** By the id of the scan. Undefined until the node has seen the tables. */
  private duties: Map<number, Duty> | undefined;

  constructor(private readonly schemas: readonly TableSchema[]) {}

  /** The next scan for which this node has work. */
  next(catalog: Catalog, keyspace: Keyspace): ScanTask | undefined {
    const duties = (this.duties ??= new Map(scansOf(catalog, this.schemas).map(dutyIn(keyspace))));
    if (duties.size === 0) return undefined;
    return scansOf(catalog, this.schemas).find(
      (task) => this.needsPass(task) || this.keysLeft(task, keyspace).length > 0,
    );
  }

  /** Forgets the duties that committed records have fulfilled, so that they cost nothing from now on. */
  prune(catalog: Catalog, store: Keyspace): void {
    if (this.next(catalog, store) === undefined) this.duties!.clear();
  }

  run(batch: Batch, task: ScanTask): void {
    const { table, scan } = task;
    if (this.needsPass(task))
      return batch.alter(({ tables }) =>
        beginPass(batch.writes, table, scanOf(named(tables, table.name)!, scan.derivation)!),
      );
    for (const key of recheck(batch, task, this.keysLeft(task, batch.writes)))
      this.duties!.get(scan.id)!.keys.delete(key);
  }

  private needsPass({ scan }: ScanTask): boolean {
    return this.duties!.get(scan.id)?.passes === (scan.passes ?? 0);
  }

  private keysLeft({ scan }: ScanTask, keyspace: Keyspace): string[] {
    const keys = this.duties!.get(scan.id)?.keys;
    return keys?.size ? listedKeys(keyspace, scan).filter((key) => keys.has(key)) : [];
  }
}

function dutyIn(keyspace: Keyspace): (task: ScanTask) => [number, Duty] {
  return ({ schema, scan }) => [
    scan.id,
    {
      keys: new Set(listedKeys(keyspace, scan)),
      passes: schema.fit!.hidesRules ? (scan.passes ?? 0) : undefined,
    },
  ];
}
