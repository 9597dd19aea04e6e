/* The action's half of the rule for callbacks: it knows which callbacks have returned a value. */
import { CoterieError } from '@coterie/contract';
import { REMEDY } from './packed.js';

/**
 * Matches the source of a function that only reads a field, such as `(user) => user.deletedAt` or
 * `({ deletedAt }) => deletedAt`. Such a function exists for its result, so even `undefined` is an answer.
 */
const READS_FIELD =
  /^(?:[\w$ ]*\([^()]*\)|[\w$]+)\s*(?:=>\s*)?(?:\{\s*return\s)?(?<==>\s*|return\s)(?!\s|void\b|undefined\b)[\w$.?[\]&| ]+[\s;}]*$/;

/** What a callback has given to a service, which has received only a promise for it. */
export interface Answer {
  readonly number: number;
  /** Set if the callback has thrown. */
  readonly thrown?: { readonly error: unknown };
}

export class CallbackAnswers {
  /** The number of the latest answer. */
  count = 0;
  private readonly latest = new WeakMap<object, Answer>();

  /** A promise is no answer, because a service in the same process would have received a promise too. */
  returned(callback: object, result: unknown): void {
    if (result instanceof Promise) return;
    if (result !== undefined || READS_FIELD.test(Function.prototype.toString.call(callback)))
      this.latest.set(callback, { number: ++this.count });
  }

  threw(callback: object, error: unknown): void {
    this.latest.set(callback, { number: ++this.count, thrown: { error } });
  }

  /** Returns an answer that one of the callbacks has given since {@link count} was `start`. */
  since(start: number, callbacks: readonly object[]): Answer | undefined {
    return callbacks.map((each) => this.latest.get(each)).find((answer) => answer && answer.number > start);
  }

  /** Returns whether the latest answer of a callback is a value, and forgets that answer. */
  takeValue(callback: object): boolean {
    const answer = this.latest.get(callback);
    return answer !== undefined && answer.thrown === undefined && this.latest.delete(callback);
  }
}

export function resultNotAwaited(options?: ErrorOptions): Error {
  return new CoterieError(
    'COTERIE_E_SERVICE_VALUE',
    `a callback has returned a value that a service in the node has not awaited, so the service has received a promise in its place. If the callback is a listener, add braces so that it returns nothing, as in "(row) => { rows.push(row); }". If the service needs the value: ${REMEDY}`,
    options,
  );
}
