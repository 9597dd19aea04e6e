import type { ErrorCode } from './errors.js';

const BRAND = Symbol.for('@coterie/sdk/CoterieError@1');

/**
 * An error whose `code` is listed in {@link errors} or in a package's own table of codes. The message names the file,
 * line, package or node that caused the error.
 */
export class CoterieError extends Error {
  override readonly name = 'CoterieError';
  readonly [BRAND] = true;
  /**
   * Whether the daemon may have carried out the failed request, or may still do so. If false, the request has changed
   * nothing. Only errors of requests have this property.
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
