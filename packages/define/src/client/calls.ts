import { attempt, CoterieError, type TraceContext } from '@coterie/contract';
import { withEffect } from '@coterie/contract/client';
import type { Identity } from '../definition/identity.js';
import { inProgramRealm } from '../wire/prototype.js';
import { parseAnswer } from '../wire/dated-json.js';
import { readValue } from '../wire/values.js';
import { decodeAnswer, encodeContext, type Failure } from '../wire/index.js';

/** The options that a client's `withOptions` method accepts. */
export interface CallOptions<U = Identity> {
  /**
   * The end user on whose behalf the client makes calls, watches queries and listens to events. The client can then use
   * only the calls and events that the engine exposes. Handlers receive the identity as `auth`. Passing `undefined`
   * explicitly is an error.
   */
  readonly auth?: U;
  /**
   * How long a call waits, in milliseconds, before it fails with `COTERIE_E_CALL_TIMEOUT`. Default: the client's
   * timeout.
   */
  readonly timeout?: number | undefined;
  /**
   * When this signal aborts, the call stops waiting and fails with `COTERIE_E_CALL_ABORTED`. A command that has already
   * been sent may still take effect.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * A key of 1 to 255 characters that prevents a command from running twice. For 24 hours after a call with this key
   * has succeeded, any client that repeats the call receives the stored result, and the command does not run again.
   * Only engines with tables support this option.
   */
  readonly idempotencyKey?: string | undefined;
  /**
   * The time at which the `idempotencyKey` expires, in whole milliseconds since 1970 according to the engine's clock.
   * The engine never keeps a key for more than 24 hours.
   *
   * With this option, the engine also remembers a failure: until the key expires, a retry receives the same error as
   * the first call. After the key has expired, the engine refuses the call, and the error's `now` property contains the
   * engine's time.
   */
  readonly idempotencyExpires?: number | undefined;
  /**
   * If true, a query waits for a message through the ring, instead of relying on its node's lease. It then sees every
   * command that has been answered even if the node's monotonic clock has stopped or jumped. Default: false, but
   * true for a `remote` client.
   */
  readonly linearizable?: boolean | undefined;
  /**
   * If true, a query on a member runs in the calling thread, which is the fastest way to run it. No time limit applies
   * in that thread, so a query that never returns blocks the program. The option has no effect if another process holds
   * the tables. Default: false.
   */
  readonly inline?: boolean | undefined;
  /**
   * If true, a query does not wait for this client's pending commands. This suits a server that uses one client for
   * unrelated requests. The query still sees every command that has been answered. Default: false.
   */
  readonly independent?: boolean | undefined;
  /**
   * If true, a query accepts old data. It waits neither for writes that are in flight, nor for a node whose lease has
   * ended, for example after a pause. The query may therefore miss commands that other nodes have answered. It still
   * waits while its node knows that it has no quorum. The option has no effect together with `linearizable`. Default:
   * false.
   */
  readonly stale?: boolean | undefined;
  /**
   * The W3C trace context to pass to call hooks, or a function that returns the current trace context for each call. An
   * invalid trace context is ignored.
   */
  readonly trace?: TraceContext | (() => TraceContext | undefined) | undefined;
  /**
   * The name of the operator on whose behalf a gateway makes the call, which is passed to hooks and commands. The name
   * consists of 1 to 100 printable ASCII characters and contains no spaces.
   */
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
  readonly options: CallOptions;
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
      // The node has checked the answer before writing it.
      if (answer.kind === 'value') return call.resolve(parseAnswer(answer.value));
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
