import { withTypes } from '@coterie/sdk/portable';
import { usage } from '../engines/defined-engine.js';
import { startOf } from '../graphemes.js';

export const VALUES_HELP =
  'Each key or value that you pass on the command line is parsed as JSON if it is valid JSON, and is otherwise treated as a string. For the string 7, write \'"7"\'. For a Date, use the notation of "coterie export": \'{"$":"Date","v":"2030-01-31T12:00Z"}\'.';

/** A key, a row or a field that a user has typed. @throws CoterieError COTERIE_E_USAGE */
export async function valueOfWord(word: string): Promise<unknown> {
  const { parsePlainJson } = await import('@coterie/sdk/define');
  try {
    return withTypes(parsePlainJson(word, { exact: true }));
  } catch (error) {
    const { message } = error as Error;
    if (!(error instanceof SyntaxError)) throw usage(message);
    // A row with a missing quote must not be stored as a string.
    if (/^\s*[[{]/.test(word))
      throw usage(`${startOf(word, 80)} is no JSON (${message}): put a string in double quotes`);
    return word;
  }
}

/** Like {@link valueOfWord}, for a search. No row has a number that would be rounded. */
export async function soughtValue(word: string): Promise<unknown> {
  return /^-?\d{16,}$/.test(word) && !Number.isSafeInteger(Number(word)) ? word : valueOfWord(word);
}

/** The message for a key that a table lacks. */
export function noSuchRow(table: string, word: string, key: unknown): string {
  return `${table} has no row ${word}${keyHint(word, key)}`;
}

/** Says how to write a key of another type that looks the same. Returns an empty text if there is no such key. */
export function keyHint(word: string, key: unknown): string {
  if (typeof key === 'number' || typeof key === 'boolean') return ` (for the string, write '"${word}"')`;
  return key === word && /^\d{4}-\d\d-\d\d(T[\d:.]+(Z|[+-][\d:]+))?$/.test(word)
    ? ` (for the Date, write '{"$":"Date","v":"${word}"}')`
    : '';
}
