import { reportProblem, type Timer } from '@coterie/contract';
import { fullProblem } from '../limits/full-problem.js';
import type { Ports } from '../ports.js';
import type { Replica } from '../replica.js';
import { Prefix } from '../../storage/keyspace.js';
import { named } from '../../definition/catalog.js';
import { storedIn, type TableSchema } from '../../definition/table-schema.js';

const REFRESH_MS = 500;

/** Shows the sizes of an engine's data among its counters, and warns when it gets full. */
export class SizeGauges {
  private readonly timer: Timer;
  private readonly tables = new Set<string>();
  /** The tables that a member has ever lacked. The others get no gauge for that. */
  private readonly lacked = new Set<string>();

  constructor(
    private readonly engine: string,
    private readonly ports: Ports,
    private readonly replica: Replica,
    private readonly schemas: readonly TableSchema[],
  ) {
    this.timer = ports.Timers.timer(() => this.refresh());
  }

  changed(): void {
    if (!this.timer.running) this.timer.start(REFRESH_MS);
  }

  /** Shows how many members lack each table. Commands may depend on that, so it does not wait for the timer. */
  membersChanged(): void {
    for (const { name, storedAs } of this.schemas) {
      const { length } = this.replica.peers.codes.filter(({ tables }) => !named(tables, storedAs));
      if (length > 0) this.lacked.add(name);
      if (this.lacked.has(name)) this.ports.Counters.counter(`table.${name}.lacking_members`).value = length;
    }
  }

  stop(): void {
    reportProblem(this.ports.Database, this.engine, 'full', undefined);
  }

  private refresh(): void {
    const { engine, ports, replica } = this;
    if (!replica.complete) return;
    const { store, catalog } = replica.tables;
    const quota = replica.quota();
    const { bytes, limitBytes, bookkeeping } = quota.sizes;
    const show = (name: string, value: number | string = 0): void => {
      ports.Counters.counter(name).value = Math.max(0, Number(value));
    };
    // A table that was dropped is no longer in the catalog.
    for (const { name } of catalog.tables) this.tables.add(name);
    for (const name of this.tables)
      show(`table.${storedIn(this.schemas, name)?.name ?? name}.rows`, store.get(Prefix.rowCount + name));
    show('data.failing_actions', store.get(Prefix.failureCount));
    show('data.bytes', bytes);
    show('data.limit_bytes', limitBytes);
    show('data.key_bytes', bookkeeping.keys);
    show('data.key_limit_bytes', bookkeeping.keyLimit);
    show('data.failure_bytes', bookkeeping.failures);
    show('data.caller_bytes', bookkeeping.callers);
    const problem = fullProblem(engine, quota);
    reportProblem(ports.Database, engine, 'full', problem);
    // Another engine may free the memory.
    if (problem !== undefined) this.changed();
  }
}
