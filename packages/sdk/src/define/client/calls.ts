import { withEffect } from '../../client/effect.js';
import { CoterieError } from '../../diagnostics/coterie-error.js';
import type { Identity } from '../definition/identity.js';
import { readValue } from '../wire/values.js';
import { decodeAnswer, type Failure } from '../wire/index.js';

export interface CallOptions<U = Identity> {
  /** Calls, watches and listens for this end user, who reaches only what the engine exposes. Handlers get it as `auth`. */
  readonly auth?: U;
  /** Milliseconds, in place of the client's. */
  readonly timeout?: number | undefined;
  /** Ends the wait. A command that was sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /**
   * For commands of an engine with tables: 1 to 255 characters. For 24 hours after a call with this key has succeeded, the same
   * call from any client gets its answer and does not run.
   */
  readonly idempotencyKey?: string | undefined;
  /**
   * With `idempotencyKey`: the key is kept only until this time, in milliseconds since 1970 by the engine's clock. Until then a
   * repeated call also gets the first one's error. Afterwards it is refused, and the error has the field `now`.
   */
  readonly idempotencyExpires?: number | undefined;
  /** For queries: it sees every command that any client has had an answer to. That costs a message through the ring. */
  readonly linearizable?: boolean | undefined;
  /**
   * For queries of a member's program: runs the handler in the calling thread, which is fastest. It has no time limit there, so
   * an endless query blocks the program. Where the tables are in another process, the option has no effect.
   */
  readonly inline?: boolean | undefined;
}

/** The options of a client, with `auth` serialised once. */
export interface ClientOptions extends CallOptions {
  readonly identity?: string;
}

export interface Call {
  readonly name: string;
  readonly line: string;
  /** Only counts for a query. */
  readonly linearizable: boolean;
  readonly inline: boolean;
  readonly timeout: number;
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
  /** Has the stack of the program that has called. */
  readonly site: Error;
  /** For a query: the number of the last command before it. */
  readonly after: number;
  /** How often it was sent and not refused. Above 0, a command may have taken effect. */
  unresolvedSends: number;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** The commands or the queries of a client that wait for their answers, by consecutive numbers. */
export class Calls {
  /** The number of the first call that waits, of the next one to send, and of the latest one. */
  floor = 1;
  unsent = 1;
  last = 0;
  /** Characters of the commands that were sent and wait. */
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

  /** All that waits has to be sent again. */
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

  /** The call waits no longer. */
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

/** The error has the data fields of the thrown one, except those that it has itself. Its `cause` has all. */
export function errorOf({ kind, message, name, code, data = '' }: Failure): CoterieError {
  const fields = { ...(readValue(data) as object | undefined), ...(name && { name }), ...(code && { code }) };
  const cause =
    name === undefined && data === '' ? undefined : { cause: Object.assign(new Error(message), fields) };
  const error = new CoterieError(`COTERIE_E_CALL_${kind}`, message, cause);
  return Object.assign(error, Object.fromEntries(Object.entries(fields).filter(([key]) => !(key in error))));
}

function reject(call: Call, error: Error, mayHaveRun = true): void {
  if (error instanceof CoterieError)
    error.stack = `${error.name}: ${error.message}${String(call.site.stack).replace(/^.*/, '')}`;
  call.reject(withEffect(error, mayHaveRun && call.unresolvedSends > 0));
}
