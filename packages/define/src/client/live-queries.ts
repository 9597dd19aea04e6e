import { createHash } from 'node:crypto';
import { withEffect } from '@coterie/contract/client';
import { LatestValue } from '@coterie/contract/portable';
import type { Admission } from './admission.js';
import { errorOf } from './calls.js';
import type { ContextLink } from './context-link.js';
import { readValue } from '../wire/values.js';
import {
  EventId,
  REPEATED_ANSWER,
  RequestId,
  WatchRequest,
  WatchResult,
  decodeAnswer,
} from '../wire/index.js';

/** A longer result is remembered by its digest, so that many watchers do not hold a copy each. */
const MAX_REMEMBERED_CHARS = 256;

/**
 * The HTTP gateway sets this property of a loop to true, because it changes no result. Such loops receive the same
 * object for a repeated result, whereas each loop of a program receives its own copy.
 */
const SHARES_RESULTS: unique symbol = Symbol.for('@coterie/sdk/sharesResults@1');

/** A successful result, which the node may repeat for further live queries. */
class Result {
  readonly key: string;
  private parsed: { readonly value: unknown } | undefined;

  constructor(
    readonly line: string,
    private readonly text: string,
  ) {
    this.key = line.length > MAX_REMEMBERED_CHARS ? createHash('sha256').update(line).digest('hex') : line;
  }

  readonly copy = (): unknown => readValue(this.text);
  readonly shared = (): unknown => (this.parsed ??= { value: this.copy() }).value;
}

/** The results of one live query. */
class Results extends LatestValue<unknown> {
  declare [SHARES_RESULTS]?: boolean;

  constructor(
    readonly line: string,
    readonly context: string,
    onEnd: () => void,
  ) {
    super(onEnd);
  }

  put({ key, copy, shared }: Result): void {
    this.set(key, this[SHARES_RESULTS] === true ? shared : copy);
  }
}

/** A live query, or the admission of an end user's listener. */
interface Watcher {
  readonly line: string;
  readonly context: string;
  /** Called before the query is sent to a node. */
  began?(): void;
  put(result: Result): void;
  end(reason: Error): void;
}

/** The live queries of a client, which are restarted on each new connection. */
export class LiveQueries {
  private readonly all = new Map<number, Watcher>();
  private last = 0;
  private link: ContextLink | undefined;
  /** What `REPEATED_ANSWER` stands for. */
  private latest: Result | undefined;

  /** @param changed called when the first live query begins, and when the last one ends */
  constructor(private readonly changed: () => void) {}

  get size(): number {
    return this.all.size;
  }

  /** @param aborted makes the error for an abort of the signal */
  watch(
    line: string,
    signal: AbortSignal | undefined,
    aborted: () => Error,
    context = '',
  ): AsyncIterableIterator<unknown, undefined> {
    const number = ++this.last;
    const abort = (): void => results.end(aborted());
    const results: Results = new Results(line, context, () => {
      signal?.removeEventListener('abort', abort);
      this.remove(number);
    });
    signal?.addEventListener('abort', abort);
    this.add(number, results);
    return results;
  }

  /**
   * Passes the results of `LISTEN` on without delay, because their place among the events matters. Returns the function
   * that ends the query.
   */
  follow(line: string, admission: Admission): () => void {
    const number = ++this.last;
    this.add(number, {
      line,
      context: '',
      began: () => admission.restart(),
      put: (result) => admission.receive(result.line),
      end: (reason) => admission.refuse(reason),
    });
    return () => this.remove(number);
  }

  /** @param link undefined if the connection has ended */
  connected(link: ContextLink | undefined): void {
    this.link = link;
    link?.on(EventId.watched, WatchResult, (result) => void (link === this.link && this.receive(result)));
    for (const [number, results] of this.all) this.begin(number, results);
  }

  /** Ends the loops. An admission lasts as long as its listener. */
  end(reason: Error | undefined): void {
    for (const results of this.all.values()) if (results instanceof Results) results.end(reason);
  }

  private add(number: number, watcher: Watcher): void {
    this.all.set(number, watcher);
    this.begin(number, watcher);
    if (this.all.size === 1) this.changed();
  }

  private remove(number: number): void {
    if (!this.all.delete(number)) return;
    this.send({ kind: 'end', watch: number });
    if (this.all.size > 0) return;
    this.latest = undefined;
    this.changed();
  }

  private receive({ watch, answer: line }: WatchResult): void {
    if (this.all.size === 0) return;
    const results = this.all.get(watch);
    if (line !== REPEATED_ANSWER) {
      const answer = decodeAnswer(line);
      if (answer.kind === 'failure') return results?.end(withEffect(errorOf(answer.failure), false));
      this.latest = new Result(line, answer.value);
    }
    results?.put(this.latest!);
  }

  private begin(watch: number, watcher: Watcher): void {
    watcher.began?.();
    this.send({ kind: 'begin', watch, call: watcher.line, readsRepeats: true }, watcher.context);
  }

  private send(request: WatchRequest, context = ''): void {
    this.link?.send(RequestId.watch, WatchRequest, request, [context]);
  }
}
