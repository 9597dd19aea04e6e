import { createHash } from 'node:crypto';
import { LatestValue } from '@coterie/contract/portable';
import { errorOf } from './calls.js';
import type { ContextLink } from './context-link.js';
import { readValue } from '../wire/values.js';
import { EventId, RequestId, WatchRequest, WatchResult, decodeAnswer } from '../wire/index.js';

/** A longer result is remembered by its digest, so that many watchers do not hold a copy each. */
const MAX_REMEMBERED_CHARS = 256;

/** The results of one live query. */
class Results extends LatestValue<unknown> {
  constructor(
    readonly line: string,
    readonly context: string,
    onEnd: () => void,
  ) {
    super(onEnd);
  }

  put(line: string): void {
    const answer = decodeAnswer(line);
    if (answer.kind === 'failure') return this.end(errorOf(answer.failure));
    const key = line.length > MAX_REMEMBERED_CHARS ? createHash('sha256').update(line).digest('hex') : line;
    this.set(key, () => readValue(answer.value));
  }
}

/** The live queries of a client, which are restarted on each new connection. */
export class LiveQueries {
  private readonly all = new Map<number, Results>();
  private last = 0;
  private link: ContextLink | undefined;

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
      if (this.all.size === 0) this.changed();
    });
    signal?.addEventListener('abort', abort);
    this.all.set(number, results);
    this.send({ kind: 'begin', watch: number, call: line }, context);
    if (this.all.size === 1) this.changed();
    return results;
  }

  /** @param link undefined if the connection has ended */
  connected(link: ContextLink | undefined): void {
    this.link = link;
    link?.on(EventId.watched, WatchResult, ({ watch, answer }) => this.all.get(watch)?.put(answer));
    for (const [number, { line, context }] of this.all)
      this.send({ kind: 'begin', watch: number, call: line }, context);
  }

  end(reason: Error | undefined): void {
    for (const results of this.all.values()) results.end(reason);
  }

  private send(request: WatchRequest, context = ''): void {
    this.link?.send(RequestId.watch, WatchRequest, request, [context]);
  }
}
