import type { ErrorCode } from './errors.js';

const BRAND = Symbol.for('@coterie/sdk/CoterieError@1');

/**
 * An error with a code of {@link errors} or of a package's own table. The message names the file, line, package or
 * node at fault.
 */
export class CoterieError extends Error {
  override readonly name = 'CoterieError';
  readonly [BRAND] = true;
  /** On the error of a request. False: nothing has changed. True: the daemon may have carried it out, or still may. */
  declare readonly mayHaveTakenEffect?: boolean;

  constructor(
    readonly code: ErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }

  /** True for a CoterieError of any copy of the SDK. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}
