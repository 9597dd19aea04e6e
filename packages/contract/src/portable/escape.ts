/** Control characters, line separators, and what changes the direction of text. */
const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** For a log. Messages quote peers and callers, whose text must not begin a line or control a terminal. */
export function oneLine(text: string): string {
  return text.replace(UNPRINTABLE, (character) => {
    const hex = character.charCodeAt(0).toString(16).padStart(2, '0');
    return character === '\n' ? '\\n' : hex.length === 2 ? `\\x${hex}` : `\\u${hex}`;
  });
}
