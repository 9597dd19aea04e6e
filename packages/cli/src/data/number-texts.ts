/*
 * Keeps the digits of a JSON number until its wanted type is known. Meanwhile the number is a string with a prefix that
 * no file can guess, because a string passes unchanged through `JSON.parse` and `withTypes`.
 */
import { randomUUID } from 'node:crypto';
import { parsePlainJson } from '@coterie/sdk/define';

const MARK = `${randomUUID()}:`;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Returns the number if it prints as this text, and otherwise the text with a mark. */
export function numberOrMarked(text: string): number | string {
  const number = Number(text);
  return String(number) === text && Math.abs(number) <= Number.MAX_SAFE_INTEGER ? number : MARK + text;
}

/** Returns undefined unless the value is a marked number. */
export function digitsOf(value: unknown): string | undefined {
  return typeof value === 'string' && value.startsWith(MARK) ? value.slice(MARK.length) : undefined;
}

/**
 * Parses JSON. If a number would be rounded, each number that a double would print differently is marked.
 * @param keepsDigits whether to mark these numbers in any case, so that `19.90` keeps its last digit
 * @throws SyntaxError
 */
export function parseMarked(text: string, keepsDigits: boolean): { json: unknown; isMarked: boolean } {
  try {
    // This also refuses a malformed number, which would pass as a string.
    const json = parsePlainJson(text, { exact: true });
    if (!keepsDigits) return { json, isMarked: false };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  const marked = (token: string): string =>
    token[0] === '"' ? token : JSON.stringify(numberOrMarked(token));
  return { json: JSON.parse(text.replaceAll(STRING_OR_NUMBER, marked)), isMarked: true };
}

/** Turns the marked numbers in a value that is never converted into numbers. @throws RangeError if one would be rounded */
export function withoutMarks(value: unknown): unknown {
  const digits = digitsOf(value);
  if (digits !== undefined) return parsePlainJson(digits, { exact: true });
  if (Array.isArray(value)) return value.map(withoutMarks);
  if (value instanceof Set) return new Set(Array.from(value, withoutMarks));
  if (value instanceof Map) return new Map(withoutMarks([...value]) as [unknown, unknown][]);
  if (Object.getPrototypeOf(value ?? 0) !== Object.prototype) return value;
  return Object.fromEntries(withoutMarks(Object.entries(value as object)) as [string, unknown][]);
}
