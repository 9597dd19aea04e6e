import assert from 'node:assert/strict';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { actionsOf, type Action, type ActionOptions } from '../dist/definition/action.js';
import type { PoolListener } from '../dist/ring/actions/action-pool.js';
import { ActionRunner } from '../dist/ring/actions/action-runner.js';
import { ActionScheduler, type ActionPlan } from '../dist/ring/actions/action-scheduler.js';
import type { Attempt, Outcome } from '../dist/ring/actions/attempt.js';
import type { Batch } from '../dist/ring/tables/batch.js';
import { failureOf, leasesOf, setActionId, type ActionFailure } from '../dist/storage/action-rows.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { addTimer, timerWith } from '../dist/storage/timer-queue.js';
import { WriteSet } from '../dist/storage/write-set.js';
import { writeValue } from '../dist/wire/values.js';
import type { AttemptOrder } from '../dist/workers/actions/context.js';

export const COMPLETED: Outcome = { kind: 'completed' };
export const FAILED = { kind: 'failed', error: 'refused' } as const;
export const INTERRUPTED = { kind: 'interrupted', error: 'disturbed' } as const;

/** The stored jobs of an engine with the actions `work` and `other`, and two nodes that share them without a ring. */
export class JobQueue {
  readonly time = new ManualTime();
  readonly store = new PagedStore();
  readonly actions: ReadonlyMap<string, Action>;
  readonly maxAttempts = new Map<string, number>();
  readonly view = { members: [1, 2] };
  readonly peers: { codes: { names?: unknown }[] } = { codes: [{}, {}] };
  readonly quota = { hasRoomForErrors: true };
  readonly one: JobNode;
  readonly two: JobNode;

  constructor({ maxAttempts, ...work }: ActionOptions<'lost'> & { maxAttempts?: number } = {}) {
    this.time.advance(1_000_000);
    const run = (): void => undefined;
    this.actions = actionsOf({ work: run, other: run }, { work }, assert.ok, { lost: run });
    if (maxAttempts !== undefined) this.maxAttempts.set('work', maxAttempts);
    this.one = new JobNode(this, 1);
    this.two = new JobNode(this, 2);
  }

  /** Runs `work` on a batch, and commits it. The batch is full once it has `maxBytes` of writes. */
  commit<T>(work: (batch: Batch) => T, maxBytes = Infinity): T {
    const writes = new WriteSet(this.store);
    const result = work({
      writes,
      now: this.time.now(),
      quota: this.quota,
      runtime: { version: this, environment: { randomId: () => 'random' } },
      get hasRoom() {
        return writes.bytes < maxBytes;
      },
    } as unknown as Batch);
    this.store.apply(writes.lines());
    return result;
  }

  /** Schedules a job, and returns its number. */
  add(delay = 0, name = 'work', ...args: unknown[]): number {
    return this.commit(({ writes, now }) => {
      const timer = addTimer(writes, now + delay, name, writeValue([name, ...args]));
      setActionId(writes, timer, `job ${timer}`);
      return timer;
    });
  }

  /** Schedules a job, and lets node 1 start it. */
  start(): Attempt {
    this.add();
    return this.one.take();
  }

  /** Returns the milliseconds until a job is due, or undefined if it no longer exists. */
  dueIn(timer: number): number | undefined {
    const found = timerWith(this.store, timer);
    return found && found.due - this.time.now();
  }

  failure(timer: number): ActionFailure | undefined {
    return failureOf(this.store, timer);
  }

  /** The number of occupied slots of the action `work`. */
  get slots(): number {
    return leasesOf(this.store, 'work').length;
  }
}

/** A pool that runs no code, and records what it is asked to do. */
class RecordingPool {
  listener!: PoolListener;
  hasRoom = true;
  /** Whether submitted attempts have to wait for a process. */
  isBusy = false;
  isStopped = false;
  /** Resolves when the processes have exited. */
  exits: Promise<void> | undefined;
  readonly waiting: Attempt[] = [];
  readonly orders: (AttemptOrder | undefined)[] = [];
  readonly aborts: string[] = [];
  readonly evicted = new Set<Attempt>();

  submit(attempt: Attempt): void {
    if (this.isBusy || !this.listener.hasSlot(attempt.action)) this.waiting.push(attempt);
    else this.orders.push(this.listener.begin(attempt));
  }

  abort({ timer }: Attempt, reason: string, isTimeout: boolean): void {
    this.aborts.push(`${timer}${isTimeout ? ' times out' : ''}: ${reason}`);
  }

  evict(attempt: Attempt): void {
    this.evicted.add(attempt);
  }

  endProcesses(): Promise<void> | undefined {
    return this.exits;
  }

  handBack(): void {
    for (const attempt of this.waiting.splice(0)) this.listener.ended(attempt, { kind: 'unstarted' });
  }

  stop(): void {
    this.isStopped = true;
  }
}

/** The real scheduler and runner of one node. */
export class JobNode {
  readonly pool = new RecordingPool();
  readonly log = new RecordedLog();
  readonly config: { redact?: (text: string) => string } = {};
  readonly cluster: { nodeId: number; view: object; quorate: boolean };
  readonly runner: ActionRunner;
  readonly statistics: unknown[][] = [];
  stopTimeout: number | undefined;
  /** How often the runner has asked for a record. */
  reports = 0;
  private readonly scheduler: ActionScheduler;

  constructor(
    private readonly queue: JobQueue,
    nodeId: number,
  ) {
    const { time, store, view, peers } = queue;
    this.cluster = { nodeId, view, quorate: true };
    const Database = { get: () => this.stopTimeout && { value: this.stopTimeout } };
    const ports = { Clock: time, Timers: time, Logger: this.log, Config: this.config, Database };
    this.runner = new ActionRunner({ ...ports, Cluster: this.cluster } as never, {
      pool: (listener) => Object.assign(this.pool, { listener }) as never,
      statistics: { add: (...call: unknown[]) => this.statistics.push(call) } as never,
      settings: () => ({ colour: 'red' }),
      keyspace: () => store,
      report: () => void this.reports++,
    });
    this.scheduler = new ActionScheduler(queue, this.runner, this.cluster as never, peers as never);
  }

  /** Returns the milliseconds until this node wants to write a record. */
  wakesIn(): number {
    const now = this.queue.time.now();
    return Math.max(0, this.scheduler.due(this.queue.store, now) - now);
  }

  /** Commits one record, and returns the callback for whether that record is safe. */
  propose(maxBytes?: number): [ActionPlan, (safe: boolean) => void] {
    const plan = this.queue.commit((batch) => this.scheduler.run(batch), maxBytes);
    return [plan, this.runner.committed(plan)];
  }

  /** Commits one record, which becomes safe at once. */
  step(maxBytes?: number): ActionPlan {
    const [plan, settle] = this.propose(maxBytes);
    settle(true);
    return plan;
  }

  /** Waits until this node takes exactly one job, and returns the attempt. */
  take(): Attempt {
    this.queue.time.advance(this.wakesIn());
    const { leased } = this.step();
    assert.equal(leased.length, 1);
    return leased[0]!;
  }

  /** Writes each of this node's next `count` records when it is due. Returns the milliseconds that have passed. */
  checkLeases(count: number): number {
    const { time } = this.queue;
    const began = time.now();
    for (let left = count; left > 0; left--) {
      time.advance(this.wakesIn());
      this.step();
    }
    return time.now() - began;
  }

  end(attempt: Attempt, outcome: Outcome): void {
    this.pool.listener.ended(attempt, outcome);
  }

  /** Ends an attempt, and records its outcome without taking a further job. */
  report(attempt: Attempt, outcome: Outcome): void {
    this.end(attempt, outcome);
    this.pool.hasRoom = false;
    this.step();
    this.pool.hasRoom = true;
  }
}
