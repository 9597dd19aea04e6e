import type { ErrorCode } from './errors.js';

const BRAND = Symbol.for('@coterie/sdk/CoterieError@1');

/**
 * An error with a code of {@link errors} or of a package's own table. The message names the file, line, package or
 * node at fault.
 */
export class CoterieError extends Error {
  override readonly name = 'CoterieError';
  readonly [BRAND] = true;
  /**
   * Set on the error of a request: whether the daemon may have carried it out, or still may. If false, nothing has
   * changed.
   */
  declare readonly mayHaveTakenEffect?: boolean;

  constructor(
    readonly code: ErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }

  /** Makes `instanceof` accept a CoterieError from any copy of the SDK. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}
