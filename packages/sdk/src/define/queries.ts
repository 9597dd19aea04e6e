import type { Client } from '../ports/clients.js';
import type { Timer } from '../ports/runtime.js';
import type { KeyInterval } from './live/read-set.js';
import type { Ports } from './ports.js';
import { EventId, QueryResult, type QueryOutcome, type QueryRequest } from './wire.js';

/** Of the queries that wait on a node. A query counts somewhat more than its text. */
const MAX_QUEUED_CHARS = 32 * 1024 * 1024;
const QUERY_OVERHEAD_CHARS = 200;
const UNAVAILABLE: QueryOutcome = { kind: 'unavailable' };

export interface Query {
  readonly client: Client;
  readonly number: number;
  readonly line: string;
  readonly watcher: Watcher | undefined;
}

/** Takes the answer of a live query, in place of its client. */
export interface Watcher {
  /** The query has just read these keys. */
  read(intervals: readonly KeyInterval[]): void;
  answer(outcome: QueryOutcome): void;
}

export interface QuerySource {
  /** The outcomes of the first of these queries. Undefined: this node cannot answer now. */
  evaluate(queries: readonly Query[]): QueryOutcome[] | undefined;
  /** Tells whether the present state is safe. */
  whenSafe(listener: (safe: boolean) => void): void;
  /** False: this node cannot send now. */
  sendBarrier(): boolean;
}

/**
 * The queries of this node's clients. A linearizable one first waits for a barrier through the ring, sent after it has arrived: by
 * then this node has every command that was answered before (Raft's read index).
 */
export class Queries {
  private ready: Query[] = [];
  /** Those whose barrier is underway, and those that need the next one. */
  private fenced: Query[] = [];
  private unfenced: Query[] = [];
  private chars = 0;
  private readonly timer: Timer;

  constructor(
    ports: Ports,
    private readonly source: QuerySource,
  ) {
    this.timer = ports.Timers.timer(() => this.run());
  }

  /** @param batched it may wait for other queries of this turn of the event loop */
  add(
    client: Client,
    { query: number, call, linearizable }: QueryRequest,
    batched: boolean,
    watcher?: Watcher,
  ): void {
    const query = { client, number, line: call, watcher };
    this.chars += query.line.length + QUERY_OVERHEAD_CHARS;
    if (this.chars > MAX_QUEUED_CHARS) return this.answer(query, UNAVAILABLE);
    if (linearizable) {
      this.unfenced.push(query);
      return this.fence();
    }
    if (this.ready.push(query) > 1) return;
    if (batched) void Promise.resolve().then(() => this.run());
    else this.run();
  }

  barrierDelivered(): void {
    if (this.ready.length === 0) void Promise.resolve().then(() => this.run());
    this.ready = this.ready.concat(this.fenced.splice(0));
    this.fence();
  }

  /** The ring has changed. */
  reset(): void {
    for (const list of [this.ready, this.fenced, this.unfenced]) this.refuse(list);
  }

  private fence(): void {
    if (this.fenced.length > 0 || this.unfenced.length === 0) return;
    if (this.source.sendBarrier()) this.fenced = this.unfenced.splice(0);
    else this.refuse(this.unfenced);
  }

  private run(): void {
    if (this.ready.length === 0) return;
    const answers = this.source.evaluate(this.ready);
    if (answers === undefined) return this.refuse(this.ready);
    const done = this.ready.splice(0, answers.length);
    this.source.whenSafe((safe) =>
      done.forEach((query, at) => this.answer(query, safe ? answers[at]! : UNAVAILABLE)),
    );
    if (this.ready.length > 0) this.timer.start(1);
  }

  private refuse(list: Query[]): void {
    for (const query of list.splice(0)) this.answer(query, UNAVAILABLE);
  }

  private answer({ client, number, line, watcher }: Query, outcome: QueryOutcome): void {
    this.chars -= line.length + QUERY_OVERHEAD_CHARS;
    if (watcher !== undefined) return watcher.answer(outcome);
    client.dispatch(EventId.result, QueryResult, { query: number, outcome });
  }
}
