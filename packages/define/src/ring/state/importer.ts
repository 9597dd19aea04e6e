import type { NodeId, Timer } from '@coterie/contract';
import { describe, failed, invalid, synchronous } from '../../handlers/invocation.js';
import { notOnAllNodes, type Peers } from '../peers.js';
import { timeLimitOf, type Ports } from '../ports.js';
import type { Machine } from './machine.js';
import { flatten, unflatten } from './snapshot.js';
import { encodeKey } from '../../storage/keys.js';
import { Prefix } from '../../storage/keyspace.js';
import { PagedStore } from '../../storage/paged-store.js';
import type { ImportPart, StepOf } from '../../wire/index.js';
import { Batch } from '../tables/batch.js';
import { CallerRows } from '../tables/caller-rows.js';
import { named } from '../../definition/catalog.js';
import type { Sender } from '../sender.js';
import { TableMachine } from '../tables/machine.js';
import type { Runtime } from '../../handlers/runtime.js';
import { SchemaChanges } from '../tables/schema-changes.js';

/** A slice that was stopped cannot be repeated, so it gets more time than a command. */
const SLICE_TIMEOUT_MS = 5000;
/** How long `migrate` answers with the error of the last attempt. Its callers retry within this time. */
const FAILURE_KEPT_MS = 1000;

/** Adds something to a batch. Undefined ends the slice. */
type Work = ((batch: Batch) => void) | undefined;

/**
 * Migrates from `state` to tables. One node converts the state in slices, while all members refuse commands and collect
 * the writes beside the state. One step then replaces the state. An error or a new ring before that step leaves
 * everything as it was.
 */
export class Importer {
  private staging: { readonly node: NodeId; readonly machine: TableMachine } | undefined;
  private work: Generator<Work, void> | undefined;
  private failure: { readonly message: string; readonly until: number } | undefined;
  private readonly timer: Timer;

  constructor(
    private readonly runtime: Runtime,
    private readonly peers: Peers,
    private readonly ports: Ports,
    private readonly sender: Sender,
  ) {
    this.timer = ports.Timers.timer(() => this.slice());
  }

  get running(): boolean {
    return this.staging !== undefined;
  }

  /**
   * Handles a call of `migrate`. Returns the answer if the migration is not possible. Otherwise the client
   * retries until the tables answer.
   */
  request(source: Machine): string | undefined {
    const { failure, runtime } = this;
    const lacking = this.peers.lacking(({ tables }) => tables !== undefined);
    if (lacking.length > 0) return invalid(notOnAllNodes(lacking));
    if (source.version !== runtime.version.earlier)
      return invalid('the state has an earlier version than "upgrade.from"');
    if (failure !== undefined && this.ports.Clock.now() < failure.until)
      return failed(new Error(failure.message), true);
    if (!this.running) this.send({ phase: 'begin' });
    return undefined;
  }

  reset(): void {
    this.staging = this.work = undefined;
    this.timer.stop();
  }

  /** Returns the tables when they are complete. */
  delivered(step: StepOf<'import'>, source: Machine): TableMachine | undefined {
    const { phase, session } = step;
    const isOwn = session.node === this.ports.Cluster.nodeId;
    if (phase === 'begin') {
      if (this.running) return undefined;
      this.staging = { node: session.node, machine: new TableMachine() };
      if (isOwn) this.work = this.convert(source);
    }
    if (this.staging?.node !== session.node) return undefined;
    const { machine } = this.staging;
    if (phase === 'abort')
      this.failure = { message: step.reason, until: this.ports.Clock.now() + FAILURE_KEPT_MS };
    else if (phase !== 'begin') machine.applyWrites(step.writes);
    if (phase === 'commit' || phase === 'abort') this.reset();
    else if (isOwn) this.timer.start(0);
    if (phase !== 'commit') return undefined;
    for (const ended of machine.callers.sessions)
      if (source.callers.of(ended) === undefined) machine.callers.end(ended, step.now);
    machine.apply(step);
    return machine;
  }

  private slice(): void {
    const batch = new Batch(this.staging!.machine, this.runtime, this.ports.Clock, this.sender.now());
    let phase: 'writes' | 'commit' = 'writes';
    try {
      const finished = timeLimitOf(this.ports, SLICE_TIMEOUT_MS).runOnce(() => {
        for (batch.beginPhase(1); batch.hasRoom;) {
          const { done, value } = this.work!.next();
          if (done === true) phase = 'commit';
          if (value === undefined) return;
          value(batch);
        }
      });
      if (!finished) throw new RangeError(`it was stopped after ${SLICE_TIMEOUT_MS} ms`);
      this.send({ phase, writes: batch.record().writes });
    } catch (error) {
      this.runtime.environment.threw('the migration to tables', error, false);
      this.send({
        phase: 'abort',
        reason: `the state stays as it is: ${describe(error).message.slice(0, 1000)}`,
      });
    }
  }

  private *convert(source: Machine): Generator<Work, void> {
    const { schemas, version } = this.runtime;
    yield (batch) => new SchemaChanges(schemas, this.peers).declare(batch);
    // The author's function gets a copy, so that it cannot harm the state.
    const state = yield* unflatten(yield* flatten(source.state));
    const tables = synchronous(version.spec.upgrade!.migrate(state)) as Record<
      string,
      Iterable<[unknown, unknown]>
    >;
    if (tables?.constructor !== Object)
      throw new TypeError('"upgrade.migrate" must return an object with the rows of each table');
    for (const [name, rows] of Object.entries(tables)) {
      const schema = named(schemas, name);
      if (schema === undefined) throw new TypeError(`there is no table ${name}`);
      for (const pair of rows)
        yield (batch) => {
          const result = batch.transact('import', '', (transaction) => {
            if (!Array.isArray(pair) || pair.length !== 2)
              throw new TypeError(`the rows of ${name} must be pairs of a key and a row`);
            const table = transaction.open(schema);
            const key = encodeKey(pair[0]);
            if (table.stored(key) !== undefined)
              throw new TypeError(`two rows of ${name} have the key ${JSON.stringify(pair[0])}`);
            table.set(key, pair[1]);
            return '';
          });
          if (typeof result !== 'string') throw result.error;
        };
    }
    for (const [key, value] of source.timers.scan('')) yield ({ writes }) => writes.set(key, value);
    for (const [key, value] of callerRowsOf(source)) yield ({ writes }) => writes.put(key, value);
    if (source.isTimeProvisional) yield ({ writes }) => writes.put(Prefix.provisionalTime, '1');
    yield ({ writes }) => writes.put(Prefix.settings, JSON.stringify(source.settings));
  }

  private send(part: ImportPart): void {
    this.sender.send({ kind: 'import', ...part });
  }
}

function callerRowsOf({ callers }: Machine): ReturnType<PagedStore['scan']> {
  const store = new PagedStore();
  const rows = new CallerRows(store);
  rows.callers.restore(callers.save());
  store.apply(rows.flush());
  return store.scan('');
}
