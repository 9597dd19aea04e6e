import stringWidth from 'string-width';
import wrapAnsi from 'wrap-ansi';

/** Fills `text` up with blanks. A wide character takes two columns of the terminal, and a colour none. */
export function pad(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - stringWidth(text)));
}

/** Wraps a text between its words into lines of `width` columns, with the indentation of the first. */
export function wrap(text: string, width: number): string[] {
  const [indent = ''] = /^ */.exec(text) ?? [];
  return wrapAnsi(text.trim(), width - indent.length)
    .split('\n')
    .map((line) => indent + line);
}
