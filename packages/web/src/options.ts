/* Checks and converts the options of the stores, which often come from environment variables. */
import { invalidArgument } from '@coterie/sdk/portable';

/** Refuses an option of another store, which would otherwise have no effect. */
export function checkOptions(options: object, known: readonly string[]): void {
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw invalidArgument(`the option "${unknown}" is not one of ${known.join(', ')}`);
}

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
