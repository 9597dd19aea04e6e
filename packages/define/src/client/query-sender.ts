import { Calls, type Call } from './calls.js';
import type { ContextLink } from './context-link.js';
import type { ClientHost, LocalReads } from './host.js';
import { ListenBarrier } from './listen-barrier.js';
import { ParkedQueries } from './parked-queries.js';
import {
  Deferred,
  EventId,
  Fence,
  FenceResult,
  type QueryOutcome,
  QueryRequest,
  QueryResult,
  RequestId,
} from '../wire/index.js';

/** The maximum number of queries in flight: their answers have to fit into the daemon's queue. */
const QUERY_WINDOW = 32;
/** How many of them may wait on the node, which saves a round trip. Further ones are parked if they have to wait. */
const WAITING_WINDOW = 24;

/** What a {@link QuerySender} needs from its `Caller`. */
export interface QueryOwner {
  /** Called when a query has been answered or has failed. */
  ended(query: Call): void;
  /** These lead to {@link QuerySender.send}, immediately or after the program's current burst of calls. */
  flush(): void;
  flushSoon(): void;
  /** Pauses all calls, because the node has no quorum. */
  waitForQuorum(): void;
  /** Pauses all calls for a reason that the node has not named. The queries learn it when they are sent again. */
  pause(): void;
  /** Called for a query that has to wait until the disks have room. The other calls continue. */
  waitForDisks(): void;
  /** Called for a query that has to wait for an index. Returns false if the query has failed instead. */
  waitForIndex(query: number): boolean;
}

/** Sends the queries of a client to its node, or runs them on tables in this process. It limits the number in flight. */
export class QuerySender {
  readonly queries = new Calls((query, number) => {
    this.owner.ended(query);
    this.asked.delete(number);
    this.independent.delete(number);
    this.parked.delete(number);
  });
  readonly listenBarrier = new ListenBarrier();
  private readonly parked: ParkedQueries;
  private link: ContextLink | undefined;
  /** The queries in flight on this link. */
  private readonly asked = new Set<number>();
  /** The pending queries that may overtake those which wait for a command. */
  private readonly independent = new Set<number>();

  constructor(
    private readonly host: ClientHost,
    private readonly owner: QueryOwner,
  ) {
    this.parked = new ParkedQueries(host, WAITING_WINDOW, () => owner.flush());
  }

  /** Undefined if queries have to go to the node. */
  get reads(): LocalReads | undefined {
    return this.listenBarrier.hasPassed ? this.host.reads : undefined;
  }

  add(query: Call, isIndependent: boolean): void {
    this.queries.add(query);
    if (isIndependent) this.independent.add(this.queries.last);
  }

  /** @param link undefined if the connection has ended */
  connected(link: ContextLink | undefined): void {
    this.link = link;
    if (link === undefined) return;
    link.on(EventId.result, QueryResult, (result) => this.queried(result));
    link.on(EventId.deferred, Deferred, ({ query }) => {
      this.defer(query);
      this.owner.flushSoon();
    });
    link.on(EventId.fenced, FenceResult, ({ fence, hasPassed }) => {
      this.parked.fenceEnded(fence, hasPassed);
      if (hasPassed) this.owner.flushSoon();
      else this.owner.pause();
    });
    this.asked.clear();
    this.parked.reset();
    this.listenBarrier.reset();
    this.queries.rewind();
  }

  /** @param oldestCommand the number of the client's oldest pending command */
  send(link: ContextLink, oldestCommand: number): void {
    this.sendQueries(link, oldestCommand);
    const fence = this.parked.takeFence();
    if (fence !== undefined) link.send(RequestId.fence, Fence, fence);
  }

  private sendQueries(link: ContextLink, oldestCommand: number): void {
    const { queries, parked } = this;
    for (const [number, isFenced] of parked.ready) {
      if (this.asked.size >= QUERY_WINDOW) return;
      parked.ready.delete(number);
      this.ask(link, number, isFenced);
    }
    for (; queries.unsent <= queries.last && this.asked.size < QUERY_WINDOW; queries.unsent++) {
      const query = queries.get(queries.unsent);
      if (query === undefined || this.asked.has(queries.unsent) || parked.has(queries.unsent)) continue;
      // A query sees the commands that the program has made before it.
      if (query.after >= oldestCommand) return this.askIndependent(link);
      this.ask(link, queries.unsent);
    }
  }

  private askIndependent(link: ContextLink): void {
    for (const number of this.independent) {
      if (this.asked.size >= QUERY_WINDOW) return;
      if (!this.asked.has(number)) this.ask(link, number);
    }
  }

  /** @param isFenced whether the writes that the query must see are known to be safe */
  private ask(link: ContextLink, query: number, isFenced = false): void {
    const { line, context, options } = this.queries.get(query)!;
    const { inline = false, stale = false } = options;
    const linearizable = !isFenced && (options.linearizable ?? false);
    const { reads } = this;
    const mayWait = this.asked.size < WAITING_WINDOW;
    if (linearizable && !mayWait) return this.defer(query);
    const onUnsafe = isFenced || (stale && !linearizable) ? 'ignore' : mayWait ? undefined : 'defer';
    const send = (): void =>
      link.send(RequestId.query, QueryRequest, { query, call: line, linearizable, onUnsafe }, [context]);
    this.asked.add(query);
    this.listenBarrier.asked(query);
    if (reads === undefined || linearizable) return send();
    let isInFlush = true;
    const done = (outcome: QueryOutcome | undefined): void => {
      if (isInFlush) queueMicrotask(() => done(outcome));
      else if (this.link === link) return outcome === undefined ? send() : this.queried({ query, outcome });
    };
    reads.run(line, inline, done);
    isInFlush = false;
  }

  private defer(number: number): void {
    const query = this.queries.get(number);
    this.asked.delete(number);
    this.independent.delete(number);
    if (query !== undefined) this.parked.defer(number, query.options.linearizable ?? false);
  }

  private queried({ query, outcome }: QueryResult): void {
    const { queries, parked } = this;
    this.asked.delete(query);
    this.listenBarrier.answered(query);
    if (outcome.kind === 'answered') queries.answer(query, outcome.answer);
    else if (outcome.kind === 'unavailable') {
      if (parked.has(query)) parked.ready.set(query, false);
      queries.rewind();
      this.owner.waitForQuorum();
    } else if (
      queries.get(query) !== undefined &&
      (outcome.kind === 'waitsForDisks' || this.owner.waitForIndex(query))
    ) {
      if (outcome.kind === 'waitsForDisks') this.owner.waitForDisks();
      this.independent.delete(query);
      parked.block(query);
    }
    this.owner.flushSoon();
  }
}
