/* The action's half of the rule for callbacks: it knows which callbacks have returned a value. */
import { CoterieError } from '@coterie/contract';
import { REMEDY } from './packed.js';

/**
 * Matches the source of a function that only reads a field, such as `(user) => user.deletedAt` or
 * `({ deletedAt }) => deletedAt`.
 */
const READS_FIELD =
  /^(?:[\w$ ]*\([^()]*\)|[\w$]+)\s*(?:=>\s*)?(?:\{\s*return\s)?(?<==>\s*|return\s)(?!\s|void\b|undefined\b)[\w$.?[\]&| ]+[\s;}]*$/;

/** Captures the parameters of a function that consists of one expression, and the name with which it begins. */
const FIRST_NAME = /^(?:[\w$\s]*\(([^()]*)\)|([\w$]+))\s*(?:=>|(?:=>\s*)?\{\s*return\b)[\s(]*([\w$]+)/;
const COMMENT = /\/\/.*|\/\*[^]*?\*\//g;
const DEFAULT_VALUE = /=[^,}]*/g;

/**
 * Returns whether `undefined` is an answer of this callback. It is if the callback only reads fields, or if its
 * expression begins with its own parameter, as in `(user) => user.email?.endsWith('.org')`. The expression of a
 * listener usually begins with something else, as in `(progress) => console.log(progress)`.
 */
function existsForResult(callback: object): boolean {
  const source = Function.prototype.toString.call(callback).replace(COMMENT, '');
  const [, list, single = '', first] = FIRST_NAME.exec(source) ?? [];
  const parameters = (list ?? single).replace(DEFAULT_VALUE, '').split(/[^\w$]+/);
  return (first !== undefined && parameters.includes(first)) || READS_FIELD.test(source);
}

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
    if (result !== undefined || existsForResult(callback))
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
