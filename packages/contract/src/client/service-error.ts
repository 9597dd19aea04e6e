import { CsError, csErrorName } from '../diagnostics/cs-error.js';
import { CoterieError } from '../diagnostics/coterie-error.js';

const BRAND = Symbol.for('@coterie/sdk/ServiceError@1');

/**
 * The error that is thrown when the daemon refuses a connection or a request. `csError` contains the status code
 * (`cs_error_t`) of the daemon's response.
 */
export class ServiceError extends CoterieError {
  readonly [BRAND] = true;
  /**
   * True only if the code is TIMEOUT, which a service returns when it does not know the outcome of the request. Any
   * other code means that the request changed nothing.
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

/** Returns whether the error is a response from the daemon with one of the given `CsError` codes. */
export function isAnswer(error: unknown, ...codes: readonly number[]): boolean {
  return error instanceof ServiceError && codes.includes(error.csError);
}

/** Returns the result of a request. If the daemon refuses the request with one of `codes`, returns `value` instead. */
export async function unless<T, U>(value: U, codes: readonly number[], answer: Promise<T>): Promise<T | U> {
  try {
    return await answer;
  } catch (error) {
    if (isAnswer(error, ...codes)) return value;
    throw error;
  }
}
