import { CsError, csErrorName } from '../diagnostics/cs-error.js';
import { CoterieError } from '../diagnostics/coterie-error.js';

const BRAND = Symbol.for('@coterie/sdk/ServiceError@1');

/** The daemon has refused a connection or a request. `csError` is the cs_error_t of its answer. */
export class ServiceError extends CoterieError {
  readonly [BRAND] = true;
  /**
   * True only for TIMEOUT, which a service answers if it does not know the outcome. Any other refusal has changed
   * nothing.
   */
  override readonly mayHaveTakenEffect: boolean;

  constructor(
    code: 'COTERIE_E_CLIENT_REFUSED' | 'COTERIE_E_CLIENT_REQUEST',
    readonly csError: number,
    what: string,
  ) {
    super(code, `${what}: ${csErrorName(csError)}`);
    this.mayHaveTakenEffect = csError === CsError.TIMEOUT;
  }

  /** Makes `instanceof` accept a ServiceError from any copy of the SDK. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}

/** Whether the error is an answer of the daemon with one of these codes. */
export function isAnswer(error: unknown, ...codes: readonly number[]): boolean {
  return error instanceof ServiceError && codes.includes(error.csError);
}

/** Returns the result of a request, or `value` if the daemon refuses it with one of `codes`. */
export async function unless<T, U>(value: U, codes: readonly number[], answer: Promise<T>): Promise<T | U> {
  try {
    return await answer;
  } catch (error) {
    if (isAnswer(error, ...codes)) return value;
    throw error;
  }
}
