import type { Failure } from './wire.js';

/** A call has run into a limit, which has an error code of its own: `COTERIE_E_CALL_` and the `kind`. */
export class LimitError extends RangeError {
  readonly #kind: Failure['kind'];

  constructor(kind: Failure['kind'], message: string) {
    super(message);
    this.#kind = kind;
  }

  get kind(): Failure['kind'] {
    return this.#kind;
  }
}
