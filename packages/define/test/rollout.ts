import assert from 'node:assert/strict';
import type { EngineTable, TableType } from '@coterie/sdk/define';
import { ManualTime } from '@coterie/test-support/manual-time';
import { alterCatalog, named, rowPrefix, type CatalogTable } from '../dist/definition/catalog.js';
import { digestOf, scanOf, type Scan } from '../dist/definition/scans.js';
import { versionOf } from '../dist/definition/version.js';
import { remoteEnvironment } from '../dist/handlers/remote-environment.js';
import { storedRow } from '../dist/handlers/rows.js';
import { Runtime } from '../dist/handlers/runtime.js';
import type { Transaction } from '../dist/handlers/transaction.js';
import { Peers } from '../dist/ring/peers.js';
import { acceptRows } from '../dist/ring/tables/acceptance.js';
import { Admission } from '../dist/ring/tables/admission.js';
import { Batch } from '../dist/ring/tables/batch.js';
import { TableMachine } from '../dist/ring/tables/machine.js';
import { SchemaChanges } from '../dist/ring/tables/schema-changes.js';
import { encodeKey } from '../dist/storage/keys.js';
import { WriteSet } from '../dist/storage/write-set.js';
import type { CodeSummary } from '../dist/wire/index.js';

type Row = Record<string, unknown>;
export type Rows = TableType<unknown, unknown>;

export interface Options {
  readonly maxBytes?: number;
  /** Leaves the tables without a record, as an engine does until its first write. */
  readonly isUnwritten?: boolean;
  /** Further tables. */
  readonly tables?: Record<string, Rows>;
  /** Replaces parts of what the node says of its code. */
  readonly summary?: (own: CodeSummary) => Partial<CodeSummary>;
}

/** The parts of a node that keep its table `rows` in line with its code. */
export class Member {
  /** Why the node is not ready. */
  reason: string | undefined;
  readonly peers: Peers;
  readonly admission: Admission;
  private readonly runtime: Runtime;
  private readonly changes: SchemaChanges;

  constructor(
    private readonly site: Rollout,
    id: number,
    rows: Rows,
    { maxBytes, tables, summary }: Options,
  ) {
    const spec = { name: 'app', maxBytes, tables: { ...tables, rows }, commands: {}, actions: { job() {} } };
    const version = versionOf(spec as never, undefined);
    this.runtime = new Runtime(
      version,
      remoteEnvironment(() => undefined),
      () => ({}),
    );
    const cluster = {
      get nodes() {
        return site.voters;
      },
      get view() {
        return { members: [...site.members.keys()] };
      },
      multicast(_: number, __: unknown, { ring, code }: { ring: unknown; code: CodeSummary }) {
        const hello = { ring, code: { ...code, ...summary?.(code) } };
        for (const { peers } of site.members.values()) peers.delivery.deliver(hello as never, id);
        return true;
      },
    };
    const clock = { reset() {}, summary() {} };
    this.peers = new Peers(cluster as never, version, clock as never, undefined, undefined);
    this.changes = new SchemaChanges(this.runtime.schemas, this.peers);
    const owner = { child: () => ({ setUnready: (reason?: string) => void (this.reason = reason) }) };
    const replica = { tables: site.machine, peers: this.peers };
    this.admission = new Admission(owner as never, replica as never, this.runtime.schemas);
  }

  /** The scan for this node's schema. */
  get scan(): Scan | undefined {
    return scanOf(this.site.table, this.digest);
  }

  get digest(): string {
    return digestOf(this.runtime.schemas.at(-1)!);
  }

  get isDue(): boolean {
    const { machine, time } = this.site;
    return this.changes.due(machine.catalog, machine.store) <= time.now();
  }

  /** Commits a record with the changes of the catalog that are due, and with one transaction. */
  step(work = (batch: Batch): void => this.changes.run(batch)): void {
    const { machine, time, members, isCurrent } = this.site;
    const batch = new Batch(machine, this.runtime, time, time.now(), 1);
    batch.beginPhase(1);
    this.changes.declare(batch);
    work(batch);
    machine.applyWrites(batch.record().writes);
    for (const { admission } of members.values()) admission.update(isCurrent);
  }

  /** @throws what the command throws */
  command<T>(work: (rows: EngineTable<Row, number>) => T, table = 'rows'): T {
    const tables = this.runtime.newContext() as Record<string, EngineTable<Row, number>>;
    return this.transact(() => work(tables[table]!));
  }

  read(key: number): Row | undefined {
    return this.command((rows) => rows.get(key));
  }

  /** Runs `coterie accept-rows`, and lets the members work. */
  accept(table = 'rows'): boolean {
    const isAccepted = this.transact((transaction) => acceptRows(transaction, table, this.peers));
    this.site.settle();
    return isAccepted;
  }

  /** Runs the command `migrate` until it has an answer, and lets the members work. */
  migrate(): string {
    let answer: ReturnType<SchemaChanges['migrate']> | undefined;
    while (typeof answer !== 'string') this.step((batch) => void (answer = this.changes.migrate(batch)));
    this.site.settle();
    return answer;
  }

  private transact<T>(work: (transaction: Transaction) => T): T {
    let result!: T;
    this.step((batch) => {
      const outcome = batch.transact('', '', (transaction) => ((result = work(transaction)), ''));
      if (typeof outcome !== 'string') throw outcome.error;
    });
    return result;
  }

  /** Writes the same row under the keys from `from` to before `to`. */
  fill(from: number, to: number, row: Row): void {
    this.command((rows) => {
      for (let key = from; key < to; key++) rows.set(key, { ...row });
    });
  }
}

/** Members with different code that take turns on one copy of the tables. They need no ring, and so they are quick. */
export class Rollout {
  readonly time = new ManualTime();
  readonly machine = new TableMachine();
  readonly members = new Map<number, Member>();
  readonly voters: number[];
  isCurrent = true;

  constructor(nodes: number, first: Rows, options: Options = {}) {
    this.voters = Array.from({ length: nodes }, (_, at) => at + 1);
    for (const id of this.voters) this.members.set(id, new Member(this, id, first, options));
    this.synchronise();
    if (options.isUnwritten !== true) this.settle();
  }

  get table(): CatalogTable {
    return this.machine.catalog.tables.find(({ name }) => name === 'rows')!;
  }

  node(id: number): Member {
    return this.members.get(id)!;
  }

  stored(key: number): unknown {
    return storedRow(this.machine.store.get(rowPrefix('rows') + encodeKey(key))!);
  }

  /** Restarts a node with this code. It has not yet committed a record. */
  install(id: number, rows: Rows, options: Options = {}): Member {
    this.members.set(id, new Member(this, id, rows, options));
    this.synchronise();
    return this.node(id);
  }

  deploy(id: number, rows: Rows, options?: Options): Member {
    this.install(id, rows, options);
    return this.settle().node(id);
  }

  deployAll(rows: Rows, options?: Options): this {
    for (const id of this.voters) this.deploy(id, rows, options);
    return this;
  }

  /** Makes the table look like the data of a release that has recorded no schemas. */
  withoutHistory(): this {
    const writes = new WriteSet(this.machine.store);
    alterCatalog(writes, ({ tables }) => delete named(tables, 'rows')!.history);
    this.machine.applyWrites(writes.lines());
    return this;
  }

  stop(id: number): this {
    this.members.delete(id);
    this.synchronise();
    return this.settle();
  }

  /** Lets the members work until nothing is due. */
  settle(): this {
    for (let steps = 0; steps < 100; steps++) {
      const member = [...this.members.values()].find(({ isDue }) => isDue);
      if (member === undefined) return this;
      member.step();
    }
    return assert.fail('the members keep writing records');
  }

  private synchronise(): void {
    const members = [...this.members.values()];
    for (const { peers } of members) peers.init({ ring: { representative: 1, sequence: 4 } } as never);
    for (const { peers } of members) peers.announce();
    for (const { admission } of members) admission.update(this.isCurrent);
  }
}
