import { invalidArgument } from './invalid-argument.js';

/** What an argument has to be. A list contains the allowed strings. */
export type ArgumentKind = keyof typeof KINDS | readonly string[];

export type OptionKinds<T> = { readonly [Name in keyof T]?: ArgumentKind };

/** For each kind: its name in a message, and its test. */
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
 * Checks an argument that a program in JavaScript may have got wrong. Returns the argument, with a numeric string
 * converted if the kind is `number`.
 * @throws TypeError COTERIE_E_ARGUMENT, which names the argument and what was expected
 */
export function checkArgument<T>(name: string, value: T, kind: ArgumentKind): T {
  const isKnown = typeof kind === 'string';
  if (isKnown ? KINDS[kind][1](value) : kind.includes(value as string))
    return kind === 'number' ? (Number(value) as T) : value;
  throw wrongArgument(name, isKnown ? KINDS[kind][0] : `one of "${kind.join('", "')}"`, value);
}

/**
 * Checks an object of options, its `signal`, and the options in `kinds` unless they are undefined or null. Other
 * properties are allowed, because programs pass one object to several methods.
 *
 * @param isCallback whether the caller is `map` or `forEach`, which pass an index in place of the options
 * @returns the options, with numeric strings converted
 * @throws TypeError like {@link checkArgument}
 */
export function checkOptions<T extends object>(
  options: T,
  kinds: OptionKinds<T> = {},
  isCallback = false,
): T {
  if (isCallback && typeof options !== 'object') return {} as T;
  checkArgument('options', options, 'object');
  checkArgument('signal', (options as { signal?: unknown }).signal, 'signal');
  for (const name in kinds) {
    const value = options[name] ?? undefined;
    if (value !== undefined && !Object.is(checkArgument(name, value, kinds[name]!), value))
      options = { ...options, [name]: Number(value) };
  }
  return options;
}

/** The error for an argument that a client refuses before it sends anything. */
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
