/* Values as programs in other languages write and read them. */

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const MAYBE_INEXACT = /\d{16}|[eE]\+?\d{3}/;

/**
 * Like `JSON.parse`, but refuses numbers that would lose their value.
 * @throws SyntaxError for invalid JSON
 * @throws RangeError for an integer beyond the safe range, or a number that overflows
 */
export function parsePlainJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (MAYBE_INEXACT.test(text))
    for (const [token] of text.matchAll(TOKEN)) {
      if (token[0] === '"') continue;
      if (/^-?\d+$/.test(token) ? !Number.isSafeInteger(Number(token)) : !Number.isFinite(Number(token)))
        throw new RangeError(`the number ${token.slice(0, 40)} would be rounded: send it as a string`);
    }
  return value;
}

/**
 * Like `JSON.stringify`, but a Map becomes a list of pairs, a Set a list, a bigint a string, bytes base64,
 * and a top-level `undefined` becomes `null`.
 */
export function toPlainJson(value: unknown): string {
  return JSON.stringify(value ?? null, replace);
}

function replace(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // A Buffer has been through its toJSON already.
  const original = this[key];
  if (original instanceof Uint8Array) return Buffer.from(original).toString('base64');
  if (value instanceof Map || value instanceof Set) return [...(value as Iterable<unknown>)];
  return typeof value === 'bigint' ? `${value}` : value;
}
