import type { Counter } from '../../ports/runtime.js';
import type { NodeId } from '../../ring.js';
import type { StepSender } from '../form.js';
import { failed, nameOf, resolve } from '../invocation.js';
import type { Peers } from '../peers.js';
import type { Ports } from '../ports.js';
import { MIGRATE_LINE, NO_LINES, StepKind } from '../wire.js';
import { Batch } from './batch.js';
import { CallQueue, type RunCall, type Taken } from './call-queue.js';
import { once } from './idempotency.js';
import type { TableMachine } from './machine.js';
import { EMPTY_RECORD, encodeRecord } from './record.js';
import type { Runtime } from './runtime.js';
import { Scheduled } from './scheduled.js';
import { SchemaChanges } from './schema-changes.js';

/**
 * Runs this node's transactions, with optimistic concurrency control. A record names the revision that it has read, and all members
 * reject it if there is a later one: that alone makes transactions serialisable.
 *
 * The rest is for progress. A node runs its batch when the token arrives, so it has usually seen all earlier records. If its record
 * is stale nevertheless, as a large one that takes several rotations would always be, the node joins a queue that all members
 * follow. While there is one, only its first node sends records, and the others send a claim to join it.
 */
export class Executor {
  readonly calls = new CallQueue();
  private readonly scheduled: Scheduled;
  private readonly schemaChanges: SchemaChanges;
  private readonly conflicts: Counter;
  private turns: NodeId[] = [];
  /** True: a record or a claim of this node is underway. */
  private underway = false;
  private errors: Batch['errors'] = [];
  /** After a timeout, the next batch ends before the transaction that was stopped. */
  private maxCount = Infinity;

  constructor(
    private readonly runtime: Runtime,
    private readonly machine: () => TableMachine,
    peers: Peers,
    private readonly ports: Ports,
    private readonly sender: StepSender,
  ) {
    this.scheduled = new Scheduled(runtime.version, peers);
    this.schemaChanges = new SchemaChanges(runtime.schemas, peers);
    this.conflicts = ports.Counters.counter('conflicts');
  }

  /** When there is something to do without any call. */
  get due(): number {
    const { started, callers, store, catalog } = this.machine();
    if (!started) return Infinity;
    return callers.gone.length > 0 ? 0 : Math.min(this.scheduled.due(store), this.schemaChanges.due(catalog));
  }

  /** The ring has changed, so all members ignore what is underway. */
  reset(): void {
    this.calls.refuseAll();
    this.calls.settled(false);
    this.turns = [];
    this.errors = [];
    this.underway = false;
  }

  atToken(): void {
    const { sender, turns } = this;
    const place = turns.indexOf(this.ports.Cluster.nodeId);
    if (this.underway || place > 0) return;
    if (!sender.writable()) {
      this.calls.refuseAll();
      if (place === 0) this.send(StepKind.commit, encodeRecord(EMPTY_RECORD));
    } else if (place < 0 && this.calls.isEmpty && this.due > sender.now()) return;
    else if (place < 0 && turns.length > 0) this.send(StepKind.claim, '');
    else this.execute();
  }

  /** A record or a claim was delivered. */
  delivered(kind: number, from: NodeId, committed: boolean): void {
    const { nodeId } = this.ports.Cluster;
    const place = this.turns.indexOf(from);
    if (committed && place >= 0) this.turns.splice(place, 1);
    if (!committed && place < 0) this.turns.push(from);
    if (from === nodeId) {
      this.underway = false;
      this.calls.settled(committed);
      for (const error of this.errors.splice(0)) if (committed) this.runtime.surroundings.threw(...error);
      if (!committed && kind === StepKind.commit) this.conflicts.value++;
    }
    if (!this.calls.isEmpty || this.turns[0] === nodeId) this.sender.requestToken();
  }

  private execute(): void {
    const { runtime, calls, schemaChanges } = this;
    const batch = new Batch(this.machine(), runtime, this.ports.Clock, this.sender.now(), this.maxCount);
    let taken: Taken[] = [];
    const finished = runtime.limited(() => {
      schemaChanges.declare(batch);
      batch.beginPhase(1 / 2);
      this.scheduled.run(batch);
      batch.beginPhase(calls.isEmpty ? 1 : 2 / 3);
      schemaChanges.run(batch);
      batch.beginPhase(1);
      taken = calls.fill(batch, (line, caller, number) => this.call(batch, line, caller, number));
    });
    this.maxCount = finished ? Infinity : Math.max(1, batch.count);
    // The token has waited long enough: the next attempt comes at its next visit.
    if (!finished) return this.send(StepKind.claim, '');
    this.errors = batch.errors;
    this.send(StepKind.commit, encodeRecord(batch.record()));
    calls.sent(taken);
  }

  private call(batch: Batch, keyed: string, caller: string, number: number): ReturnType<RunCall> {
    const { runtime } = this;
    if (keyed === MIGRATE_LINE) return this.schemaChanges.migrate(batch);
    const result = batch.transact(`call ${caller} ${number}`, caller, (transaction) =>
      once(transaction, keyed, (line) => {
        const invocation = resolve(line, runtime.version, 'command', 'lossless');
        return typeof invocation === 'string' ? invocation : runtime.answer(invocation);
      }),
    );
    if (typeof result === 'string') return result;
    if (result.blocked !== undefined) return { blocked: result.blocked };
    batch.errors.push([`command ${nameOf(keyed)}`, result.error, true]);
    return failed(result.error, true);
  }

  private send(kind: number, text: string): void {
    this.underway = true;
    this.sender.send(kind, { ...NO_LINES, first: this.machine().revision, text });
  }
}
