import { withEffect } from '../client/effect.js';
import { CoterieError } from '../coterie-error.js';
import { readValue } from './values.js';
import { VALUE, type Failure } from './wire.js';

export interface Call {
  readonly name: string;
  readonly line: string;
  readonly deadline: number;
  /** For a query: the number of the last command before it. */
  readonly after: number;
  /** How often it was sent and not refused. Above 0, a command may have taken effect. */
  doubts: number;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** The commands or the queries of a client that wait for their answers, by consecutive numbers. */
export class Calls {
  /** The number of the first call that waits, of the next one to send, and of the latest one. */
  floor = 1;
  unsent = 1;
  last = 0;
  private readonly waiting = new Map<number, Call>();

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
  }

  answer(number: number, line: string): void {
    const call = this.take(number);
    if (call === undefined) return;
    try {
      if (line[0] === VALUE) return call.resolve(readValue(line.slice(1)));
      const { kind, message, ...thrown } = JSON.parse(line.slice(1)) as Failure;
      const cause =
        thrown.name === undefined ? undefined : { cause: Object.assign(new Error(message), thrown) };
      const error = new CoterieError(`COTERIE_E_CALL_${kind}`, message, cause);
      call.reject(withEffect(error, kind !== 'INVALID' && call.doubts > 0));
    } catch (cause) {
      call.reject(
        new CoterieError('COTERIE_E_CLIENT_PROTOCOL', `${call.name}: an invalid answer`, { cause }),
      );
    }
  }

  /** Rejects calls from the first on, as long as `reason` returns an error. */
  fail(reason: (call: Call) => Error | undefined): void {
    for (const [number, call] of this.waiting) {
      const error = reason(call);
      if (error === undefined) return;
      this.take(number)!.reject(withEffect(error, call.doubts > 0));
    }
  }

  private take(number: number): Call | undefined {
    const call = this.waiting.get(number);
    this.waiting.delete(number);
    while (this.floor <= this.last && !this.waiting.has(this.floor)) this.floor++;
    this.unsent = Math.max(this.unsent, this.floor);
    return call;
  }
}
