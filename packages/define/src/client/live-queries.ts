import { createHash } from 'node:crypto';
import { LatestValue } from '@coterie/contract/portable';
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
    line: string,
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

/** The live queries of a client, which are restarted on each new connection. */
export class LiveQueries {
  private readonly all = new Map<number, Results>();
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
      this.all.delete(number);
      this.send({ kind: 'end', watch: number });
      if (this.all.size > 0) return;
      this.latest = undefined;
      this.changed();
    });
    signal?.addEventListener('abort', abort);
    this.all.set(number, results);
    this.begin(number, results);
    if (this.all.size === 1) this.changed();
    return results;
  }

  /** @param link undefined if the connection has ended */
  connected(link: ContextLink | undefined): void {
    this.link = link;
    link?.on(EventId.watched, WatchResult, (result) => void (link === this.link && this.receive(result)));
    for (const [number, results] of this.all) this.begin(number, results);
  }

  end(reason: Error | undefined): void {
    for (const results of this.all.values()) results.end(reason);
  }

  private receive({ watch, answer: line }: WatchResult): void {
    if (this.all.size === 0) return;
    const results = this.all.get(watch);
    if (line !== REPEATED_ANSWER) {
      const answer = decodeAnswer(line);
      if (answer.kind === 'failure') return results?.end(errorOf(answer.failure));
      this.latest = new Result(line, answer.value);
    }
    results?.put(this.latest!);
  }

  private begin(watch: number, { line, context }: Results): void {
    this.send({ kind: 'begin', watch, call: line, readsRepeats: true }, context);
  }

  private send(request: WatchRequest, context = ''): void {
    this.link?.send(RequestId.watch, WatchRequest, request, [context]);
  }
}
