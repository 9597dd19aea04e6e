import type { Failure } from './answers.js';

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

/**
 * A caller's argument, such as a cursor, is invalid. That is no bug of the handler, and gives `COTERIE_E_CALL_INVALID`.
 */
export class InvalidCallError extends Error {}

/** Whether the error means that the engine is full. That is temporary, and not the handler's fault. */
export function isOutOfRoom(error: unknown): boolean {
  return error instanceof LimitError && ['FULL', 'KEYS_FULL', 'MEMORY'].includes(error.kind);
}
