/* Untrusted text must not begin a line or control a terminal. */

/** Control characters, line separators, and what changes the direction of text. */
const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;
/** The characters of an error that a log keeps: as many as a caller gets of its message. */
const KEPT_CHARS = 10_000;

/**
 * Replaces unprintable characters with escape sequences such as `\x1b` or `\u202e`, so that the text is safe to print
 * on a terminal.
 */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (character) =>
    character > '\xff' ? `\\u${hexOf(character, 4)}` : `\\x${hexOf(character, 2)}`,
  );
}

/** Like {@link printable}, but writes a line break as `\n`. Use it for log messages. */
export function oneLine(text: string): string {
  return printable(text.replaceAll('\n', '\\n'));
}

/** Shortens a long error text for a log by removing its middle, so that the stack frames at the end are kept. */
export function abridged(text: string): string {
  if (text.length <= 2 * KEPT_CHARS) return text;
  const frames = /\n +at .*/s.exec(text.slice(-KEPT_CHARS))?.[0] ?? '';
  return `${text.slice(0, KEPT_CHARS)} ... (cut from ${text.length} characters)${frames}`;
}

/**
 * Escapes the unprintable characters that `JSON.stringify` leaves unescaped. The input must be JSON without
 * indentation. The result parses to the same value as the input.
 */
export function printableJson(json: string): string {
  return json.replace(UNPRINTABLE, (character) => `\\u${hexOf(character, 4)}`);
}

function hexOf(character: string, digits: number): string {
  return character.charCodeAt(0).toString(16).padStart(digits, '0');
}
