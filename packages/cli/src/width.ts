import wrapAnsi from 'wrap-ansi';

/** Wraps a text between its words into lines of `width` columns, with the indentation of the first. */
export function wrap(text: string, width: number): string[] {
  const [indent = ''] = /^ */.exec(text) ?? [];
  return wrapAnsi(text.trim(), width - indent.length)
    .split('\n')
    .map((line) => indent + line);
}
