/* Converts the options of the stores, which often come from environment variables. */

/** Takes a number also as the string of an environment variable. Returns NaN for anything else. */
export function numberOf(value: unknown): number {
  return typeof value === 'number' || (typeof value === 'string' && value.trim() !== '')
    ? Number(value)
    : NaN;
}

/** An option from an environment variable is a string. */
export function isSet(option: unknown): boolean {
  return Boolean(option) && option !== 'false';
}
