/* Locates mistakes in the text of a JSON file. */
import { shown } from '@coterie/contract/internal';
import { failureOf } from './thrown.js';

/** Says why a text is no JSON object. The result continues a sentence that begins with the file's name. */
export function describeInvalid(source: string): string {
  if (/^\uFFFD{0,2}(\0[\s{]|[\s{]\0)/.test(source)) return 'is encoded in UTF-16: save it as UTF-8';
  const text = source.replace(/^\uFEFF/, '');
  if (text.trim() === '') return 'is empty';
  const message = failureOf(() => JSON.parse(text));
  if (message === undefined) return 'is not a JSON object';
  const at = (offset: number, what: string): string => `is not valid JSON: ${placeOf(text, offset)}: ${what}`;
  const offset = offsetOf(text, message);
  const [before, rest] = [text.slice(0, offset).trimEnd(), text.slice(offset)];
  if (rest === '') return at(before.length, 'unexpected end of the file');
  if (before.endsWith(',') && /^[\]}]/.test(rest)) return at(before.length - 1, 'remove the trailing comma');
  if (/^(\/[/*]|#)/.test(rest)) return at(offset, 'remove the comment');
  if (/^['‘“”]/.test(rest)) return at(offset, 'write straight double quotes');
  if (rest.startsWith('<<<<<<<')) return at(offset, 'resolve the merge conflict');
  const reason = /^([\w ',:\]}-]+?)(?: in JSON)? at position/.exec(message)?.[1];
  return at(offset, reason ?? `unexpected ${shown(rest[0]!)}`);
}

/** Yields the path of each key that an object of valid JSON has twice, in the three outermost levels. */
export function* duplicateKeys(text: string): Generator<readonly string[]> {
  const open: { keys: Set<string>; last: string }[] = [];
  for (const [token, key, colon] of text.matchAll(/"([^"\\]*(?:\\.[^"\\]*)*)"(\s*:)?|[{}]/gs)) {
    if (token === '{') open.push({ keys: new Set(), last: '' });
    else if (token === '}') open.pop();
    else if (colon !== undefined && open.length <= 3) {
      const object = open.at(-1)!;
      object.last = key!;
      if (object.keys.has(key!)) yield open.map(({ last }) => last);
      object.keys.add(key!);
    }
  }
}

/** V8 gives no position for an unexpected token. That token ends the shortest prefix which has the same error. */
function offsetOf(text: string, message: string): number {
  const position = / at position (\d+)( \(line.*\))?$/.exec(message)?.[1];
  if (position !== undefined) return Number(position);
  let [low, high] = [0, text.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (failureOf(() => JSON.parse(text.slice(0, middle + 1)))?.endsWith('is not valid JSON')) high = middle;
    else low = middle + 1;
  }
  return low;
}

function placeOf(text: string, offset: number): string {
  const lines = text.slice(0, offset).split('\n');
  return `line ${lines.length}, column ${lines.at(-1)!.length + 1}`;
}
