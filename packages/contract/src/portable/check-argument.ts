import { invalidArgument } from './invalid-argument.js';

/** The kind of value that an argument must be: either the name of a kind, or an array of the allowed strings. */
export type ArgumentKind = keyof typeof KINDS | readonly string[];

export type OptionKinds<T> = { readonly [Name in keyof T]?: ArgumentKind };

/** Maps each kind of argument to its description in error messages and to the function that tests a value. */
const KINDS = {
  string: ['a string', (value) => typeof value === 'string'],
  function: ['a function', (value) => typeof value === 'function'],
  object: ['an object', (value) => typeof value === 'object' && value !== null && !isPromise(value)],
  // `Number` turns null, false and an empty string into 0.
  number: ['a number', (value) => !Number.isNaN(Number(value) + parseFloat(String(value?.valueOf())))],
  // Every other value counts as it does in a condition.
  flag: ['true or false', (value) => !isPromise(value) && !NEGATIVE_WORDS.includes(value)],
  signal: ['an AbortSignal', (value) => !value || 'aborted' in Object(value)],
} satisfies Record<string, [string, (value: unknown) => boolean]>;

const NEGATIVE_WORDS: readonly unknown[] = ['false', '0', 'no', 'off'];

/**
 * Validates an argument at run time, for callers that use JavaScript without type checks. Returns the argument. If the
 * kind is `number`, a numeric string is converted to a number.
 * @throws TypeError COTERIE_E_ARGUMENT if the argument is invalid. The message names the argument and the expected
 * kind.
 */
export function checkArgument<T>(name: string, value: T, kind: ArgumentKind): T {
  const isKnown = typeof kind === 'string';
  if (isKnown ? KINDS[kind][1](value) : kind.includes(value as string))
    return kind === 'number' ? (Number(value) as T) : value;
  throw wrongArgument(name, isKnown ? KINDS[kind][0] : `one of "${kind.join('", "')}"`, value);
}

/**
 * Validates an options object, and each option in `kinds` that is not undefined or null.
 * @param isCallback whether the method may be used as a callback of `map` or `forEach`, which pass an index instead of
 * the options
 * @param others the method's options that are not in `kinds`, and that the method validates itself
 * @returns the options, with numeric strings converted to numbers
 * @throws TypeError under the same conditions as {@link checkArgument} and {@link refuseUnknownOptions}
 */
export function checkOptions<T extends object>(
  options: T,
  kinds: OptionKinds<T> = {},
  isCallback = false,
  others: readonly string[] = [],
): T {
  if (isCallback && typeof options !== 'object') return {} as T;
  for (const name in checkArgument('options', options, 'object'))
    if (!Object.hasOwn(kinds, name)) refuseUnknownOptions(options, [...Object.keys(kinds), ...others]);
  for (const name in kinds) {
    const value = options[name] ?? undefined;
    if (value !== undefined && !Object.is(checkArgument(name, value, kinds[name]!), value))
      options = { ...options, [name]: Number(value) };
  }
  return options;
}

/**
 * Refuses an option that is not in `known`, even if its value is undefined. If such an option were ignored, a misspelt
 * or misplaced one would silently lose its guarantee.
 * @param advice a sentence that the error message ends with
 * @throws TypeError COTERIE_E_ARGUMENT, with a message that names the option and the known options
 */
export function refuseUnknownOptions(options: object, known: readonly string[], advice?: string): void {
  for (const name in checkArgument('options', options, 'object')) {
    if (known.includes(name)) continue;
    const message = `the option ${JSON.stringify(name)} is not one of ${known.join(', ')}`;
    const error = invalidArgument(advice === undefined ? message : `${message}. ${advice}`);
    throw Object.assign(error, { mayHaveTakenEffect: false });
  }
}

/**
 * Creates the error for an argument that a client rejects before it sends anything. The error's `mayHaveTakenEffect` is
 * false.
 */
export function wrongArgument(name: string, expected: string, value: unknown): TypeError {
  const error = invalidArgument(`${name}: expected ${expected}, got ${described(value)}`);
  return Object.assign(error, { mayHaveTakenEffect: false });
}

/** Describes a value for a message. It never quotes a string, which may be a secret. */
export function described(value: unknown): string {
  if (isPromise(value)) return 'a promise (is an "await" missing?)';
  const isShown = ['number', 'bigint', 'undefined'].includes(typeof value) || value === null;
  return isShown ? String(value) : `a value of type ${typeof value}`;
}

function isPromise(value: unknown): boolean {
  return typeof (value as PromiseLike<unknown> | undefined)?.then === 'function';
}
