/*
 * Reads some fields of an object from the text that `values.ts` has written, in either notation, and skips the others.
 */
import { readLeaf } from './leaf.js';
import { stringEnd } from './shaped-reader.js';

const QUOTE = 0x22;
const COMMA = 0x2c;
const ZERO = 0x30;
const OPEN_BRACKET = 0x5b;
/** With this bit, a bracket becomes a brace. */
const BRACE_BIT = 0x20;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const MAX_EXACT_DIGITS = 15;
const LEAF = '["Leaf",';
const UNDEFINED = -1;
const ABSENT = Symbol('absent');
const RARE = Symbol('rare');

export class FieldReader {
  /** Each name as the text has it, with its colon. */
  private readonly labels: readonly string[];
  private readonly values: unknown[];
  /** The offset behind the value that was read last. */
  private end = 0;

  /** @param names without duplicates, and without `__proto__` */
  constructor(private readonly names: readonly string[]) {
    this.labels = names.map((name) => `${JSON.stringify(name)}:`);
    this.values = names.map(() => ABSENT);
  }

  /**
   * Returns the named fields that the object has, in the order of the names. Returns undefined if the whole text has
   * to be parsed for that.
   * @param text trusted, with the value from `from` on
   */
  read(text: string, from: number): Record<string, unknown> | undefined {
    if (text.charCodeAt(from + 1) !== OPEN_BRACE) return undefined;
    const { names, values } = this;
    const isFlat = text.charCodeAt(from) === OPEN_BRACKET;
    for (let at = 0; at < values.length; at++) values[at] = ABSENT;
    let at = from + 2;
    for (let left = names.length; left > 0 && text.charCodeAt(at) === QUOTE; at++) {
      const field = this.fieldAt(text, at);
      if (field < 0) at = endOf(text, at);
      else {
        values[field] = this.valueAt(text, at + this.labels[field]!.length);
        at = this.end;
        left--;
      }
    }
    const parts = isFlat ? [from + 1] : undefined;
    const row: Record<string, unknown> = {};
    for (let field = 0; field < names.length; field++) {
      if (values[field] === ABSENT) continue;
      const value = parts === undefined ? values[field] : this.part(text, parts, values[field] as number);
      if (value === RARE) return undefined;
      row[names[field]!] = value;
    }
    return row;
  }

  /** Returns the index of the name at this offset, or -1. */
  private fieldAt(text: string, from: number): number {
    const { labels } = this;
    for (let field = 0; field < labels.length; field++) {
      const label = labels[field]!;
      let at = 1;
      while (at < label.length && label.charCodeAt(at) === text.charCodeAt(from + at)) at++;
      if (at === label.length) return field;
    }
    return -1;
  }

  /** @param parts the offsets of the first parts of the flat notation, which this method extends */
  private part(text: string, parts: number[], position: number): unknown {
    if (position < 0) return position === UNDEFINED ? undefined : RARE;
    while (parts.length <= position && parts.at(-1)! < text.length)
      parts.push(endOf(text, parts.at(-1)!) + 1);
    const from = parts[position] ?? text.length;
    if ((text.charCodeAt(from) | BRACE_BIT) !== OPEN_BRACE) return this.valueAt(text, from);
    if (!text.startsWith(LEAF, from)) return RARE;
    return readLeaf(this.part(text, parts, this.valueAt(text, from + LEAF.length) as number) as string);
  }

  private valueAt(text: string, from: number): unknown {
    let at = from;
    let number = 0;
    let char: number;
    for (; (char = text.charCodeAt(at)) >= ZERO && char <= ZERO + 9; at++)
      number = 10 * number + (char - ZERO);
    const isInteger = at - from <= MAX_EXACT_DIGITS && (char === COMMA || (char | BRACE_BIT) === CLOSE_BRACE);
    this.end = isInteger ? at : endOf(text, from);
    // `JSON.parse` copies a string, whereas a slice would keep its whole page in memory.
    return isInteger ? number : JSON.parse(text.slice(from, this.end));
  }
}

/** The offset of the comma, brace or bracket behind the field or item that begins at this offset. */
function endOf(text: string, at: number): number {
  for (let depth = 0; at < text.length; at++) {
    const char = text.charCodeAt(at);
    if (char === QUOTE) at = stringEnd(text, at) - 1;
    else if ((char | BRACE_BIT) === OPEN_BRACE) depth++;
    else if (char === COMMA ? depth === 0 : (char | BRACE_BIT) === CLOSE_BRACE && depth-- === 0) break;
  }
  return at;
}
