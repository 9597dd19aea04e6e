import { attempt, CoterieError, type TraceContext } from '@coterie/contract';
import { withEffect } from '@coterie/contract/client';
import type { Identity } from '../definition/identity.js';
import { inProgramRealm } from '../wire/prototype.js';
import { readValue } from '../wire/values.js';
import { decodeAnswer, encodeContext, type Failure } from '../wire/index.js';

/** The argument of a client's `withOptions`. */
export interface CallOptions<U = Identity> {
  /**
   * The end user for whom the client calls, watches and listens. Only what the engine exposes is allowed.
   * Handlers get the identity as `auth`. An explicit `undefined` is refused.
   */
  readonly auth?: U;
  /**
   * Milliseconds for which a call waits before it fails with `COTERIE_E_CALL_TIMEOUT`. Default: the client's
   * timeout.
   */
  readonly timeout?: number | undefined;
  /** Aborts the wait with `COTERIE_E_CALL_ABORTED`. A command that was sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Deduplicates a command of an engine with tables. 1 to 255 characters. For 24 hours after a call with this
   * key has succeeded, the same call from any client gets the stored answer and does not run.
   */
  readonly idempotencyKey?: string | undefined;
  /**
   * When the `idempotencyKey` expires, in whole milliseconds since 1970 by the engine's clock. A key is still
   * kept for 24 hours at most. Before the expiry, a retry also gets the first call's error. Afterwards the
   * call is refused, and the error has the engine's time in `now`.
   */
  readonly idempotencyExpires?: number | undefined;
  /**
   * Whether a query sees every command that was answered to any client. This costs a message through the
   * ring. Default false.
   */
  readonly linearizable?: boolean | undefined;
  /**
   * Whether a member's program runs a query in the calling thread, which is fastest. There is no time limit
   * there, so an endless query blocks the program. Has no effect if the tables are in another process.
   * Default false.
   */
  readonly inline?: boolean | undefined;
  /**
   * Whether a query runs without waiting for this client's unanswered commands, as the unrelated requests of a
   * server need it. It still sees every command that has been answered. Default false.
   */
  readonly independent?: boolean | undefined;
  /**
   * Whether a query of tables does not wait for writes in flight. It may miss a command that another node has just
   * answered, but is never older than an earlier query on this node. Has no effect with `linearizable`.
   * @internal for the HTTP gateway, which has passed a barrier for the query
   */
  readonly stale?: boolean | undefined;
  /**
   * The W3C trace context for call hooks, or a function that returns the current one at each call. An invalid one is
   * ignored.
   */
  readonly trace?: TraceContext | (() => TraceContext | undefined) | undefined;
  /** For call hooks, the operator for whom a gateway calls: 1 to 100 printable ASCII characters, without blanks. */
  readonly operator?: string | undefined;
}

/** The options of a client, with `auth` serialised once. */
export interface ClientOptions extends CallOptions {
  readonly identity?: string;
}

/** Tracing never fails a call. */
export function contextOf({ operator, trace }: CallOptions): string {
  return encodeContext(operator, typeof trace === 'function' ? attempt(trace) : trace);
}

export interface Call {
  readonly name: string;
  readonly line: string;
  /** For call hooks. Empty if there is none. */
  readonly context: string;
  /** Applies only to a query. */
  readonly linearizable: boolean;
  readonly inline: boolean;
  readonly stale: boolean;
  readonly timeout: number;
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
  /** Captures the stack of the call site. */
  readonly site: Error | undefined;
  /** The number of the last command that a query has to wait for. */
  readonly after: number;
  /** How often the call was sent and not refused. Above 0, a command may have taken effect. */
  unresolvedSends: number;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** The commands or the queries of a client that wait for their answers, by consecutive numbers. */
export class Calls {
  /** The numbers of the oldest pending call, of the next one to send, and of the latest one. */
  floor = 1;
  unsent = 1;
  last = 0;
  /** The characters of the pending commands that were sent. */
  sentChars = 0;
  private readonly waiting = new Map<number, Call>();

  constructor(private readonly ended: (call: Call, number: number) => void) {}

  get size(): number {
    return this.waiting.size;
  }

  get(number: number): Call | undefined {
    return this.waiting.get(number);
  }

  add(call: Call): void {
    this.waiting.set(++this.last, call);
  }

  /** Marks all pending calls as unsent. */
  rewind(): void {
    this.unsent = this.floor;
    this.sentChars = 0;
  }

  answer(number: number, line: string): void {
    const call = this.take(number);
    if (call === undefined) return;
    try {
      const answer = decodeAnswer(line);
      if (answer.kind === 'value') return call.resolve(readValue(answer.value));
      const { failure } = answer;
      reject(call, errorOf(failure), failure.kind !== 'INVALID' && failure.rolledBack !== true);
    } catch (cause) {
      reject(
        call,
        new CoterieError('COTERIE_E_CLIENT_PROTOCOL', `${call.name}: an invalid answer`, { cause }),
      );
    }
  }

  /** Rejects the calls for which `reason` returns an error. */
  fail(reason: (call: Call, number: number) => Error | undefined): void {
    for (const [number, call] of this.waiting) {
      const error = reason(call, number);
      if (error !== undefined) reject(this.take(number)!, error);
    }
  }

  /** Removes a pending call, and returns it. */
  take(number: number): Call | undefined {
    const call = this.waiting.get(number);
    if (call === undefined) return undefined;
    this.waiting.delete(number);
    this.ended(call, number);
    if (number < this.unsent) this.sentChars -= call.line.length;
    while (this.floor <= this.last && !this.waiting.has(this.floor)) this.floor++;
    this.unsent = Math.max(this.unsent, this.floor);
    return call;
  }
}

/**
 * Makes the client's error. It gets the data fields of the thrown error, except those that it has itself. Its
 * `cause` has all of them.
 */
export function errorOf({ kind, message, name, code, data = '' }: Failure): CoterieError {
  const fields = { ...(readValue(data) as object | undefined), ...(name && { name }), ...(code && { code }) };
  const cause =
    name === undefined && data === ''
      ? undefined
      : { cause: Object.assign(inProgramRealm(new Error(message)), fields) };
  const error = new CoterieError(`COTERIE_E_CALL_${kind}`, message, cause);
  return Object.assign(error, Object.fromEntries(Object.entries(fields).filter(([key]) => !(key in error))));
}

function reject(call: Call, error: Error, mayHaveRun = true): void {
  if (error instanceof CoterieError && call.site !== undefined)
    error.stack = `${error.name}: ${error.message}${String(call.site.stack).replace(/^.*/, '')}`;
  call.reject(withEffect(error, mayHaveRun && call.unresolvedSends > 0));
}
