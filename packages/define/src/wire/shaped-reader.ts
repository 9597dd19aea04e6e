/*
 * Reads values as `values.ts` writes them: JSON without spaces, plain or in the notation of `flat.ts`. `JSON.parse` looks
 * up each name and each short string in V8's table of strings. Rows repeat a few lists of names, so this reader only
 * compares the text with the names that it expects. It gives up on whatever is rare, and on whatever is not JSON.
 *
 * This reader is frozen: add no case to it, and no further parser of stored text. See CONTRIBUTING.md.
 */
import { readLeaf } from './leaf.js';
import {
  MAX_WORD_CHARS,
  USES_BEFORE_GENERATING,
  addBranch,
  buildSlowly,
  pathOf,
  rootOf,
  wordOf,
  type Shape,
  type Word,
} from './shapes.js';

/** The result for a text that `JSON.parse` has to read. */
const MISS: unique symbol = Symbol('miss');
/** V8 treats only a binding that is not exported as a constant. */
export const UNREAD: typeof MISS = MISS;
/** V8 copies a slice up to this length. A longer one would keep its whole text in memory. */
const MAX_COPIED_CHARS = 12;
/** A number with this many digits is exact, and so is its division by a power of ten. */
const MAX_EXACT_DIGITS = 15;
const MAX_CHARS = 1_000_000;
const MAX_DEPTH = 100;
const POWERS_OF_TEN = Array.from({ length: MAX_EXACT_DIGITS }, (_, power) => Number(`1e${power}`));
const LEAF = wordOf('["Leaf",');
const CONSTANTS = [null, true, false].map((value) => ({ value, word: wordOf(`${value}`) }));

const QUOTE = 0x22;
const PLUS = 0x2b;
const COMMA = 0x2c;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
const COLON = 0x3a;
const CAPITAL_D = 0x44;
const OPEN_BRACKET = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_BRACKET = 0x5d;
const SMALL_E = 0x65;
const SMALL_J = 0x6a;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

/** The text and a zero, which is several times faster to read here. Only the part that has been used takes memory. */
const chars = new Uint16Array(MAX_CHARS + 2 * MAX_WORD_CHARS);
const bytes = Buffer.from(chars.buffer);
const view = new DataView(chars.buffer);

/** The reading of one text. Each method that reads a value begins at {@link at}, and leaves it behind the value. */
export class ShapedReader {
  /** How many values have taken a slow path. */
  slowValues = 0;
  private at = 0;
  /** The values of the unfinished objects and arrays. */
  private readonly stack: unknown[] = [];
  /** Where each part of a text in the flat notation begins. */
  private readonly parts: number[] = [];
  /** How many characters may be read a second time, for parts that are used again. */
  private rereadable = 0;

  constructor(private readonly text: string) {}

  /** Returns the value, or {@link MISS}. */
  read(): unknown {
    const { text } = this;
    if (text.length > MAX_CHARS) return MISS;
    chars[bytes.write(text, 0, 'utf16le') / 2] = 0;
    this.at = 1;
    this.rereadable = text.length;
    let value: unknown = MISS;
    if (chars[0] === SMALL_J) value = this.value(rootOf(''), 0, 0, false);
    else if (chars[0] === OPEN_BRACKET) {
      this.parts.push(1);
      value = this.value(rootOf(''), 0, 0, true);
      if (chars[this.at++] !== CLOSE_BRACKET) return MISS;
    }
    return this.at === text.length ? value : MISS;
  }

  /** @param top the first free place of the stack */
  private value(root: Shape, top: number, depth: number, isFlat: boolean): unknown {
    const first = chars[this.at];
    if (first === QUOTE) return this.string();
    if (first !== OPEN_BRACE && first !== OPEN_BRACKET) return this.scalar();
    if (depth > MAX_DEPTH) return MISS;
    if (first === OPEN_BRACE) return this.object(root, top, depth + 1, isFlat);
    return isFlat && this.skips(LEAF) ? this.leaf() : this.array(root, top, depth + 1, isFlat);
  }

  private object(root: Shape, base: number, depth: number, isFlat: boolean): unknown {
    if (chars[this.at + 1] === CLOSE_BRACE) return ((this.at += 2), {});
    const { stack } = this;
    let shape: Shape | undefined = root;
    let top = base;
    do {
      if ((shape = this.branch(shape, top - base)) === undefined) return MISS;
      const value = isFlat ? this.scalar() : this.value(shape.inner!, top, depth, false);
      if (value === MISS) return MISS;
      stack[top++] = value;
    } while (chars[this.at] === COMMA);
    if (chars[this.at++] !== CLOSE_BRACE) return MISS;
    if (isFlat)
      for (let at = base, path = pathOf(shape); at < top; at++)
        if ((stack[at] = this.part(stack[at], path[at - base]!.inner!, top, depth)) === MISS) return MISS;
    if (shape.Constructor !== undefined) return new shape.Constructor(stack, base);
    if (shape.uses > USES_BEFORE_GENERATING) this.slowValues += top - base;
    return buildSlowly(shape, stack, base);
  }

  /** Reads the next name, and learns it if it is new. */
  private branch(shape: Shape, fields: number): Shape | undefined {
    const { branches } = shape;
    for (let at = 0; at < branches.length; at++) if (this.skips(branches[at]!.label)) return branches[at];
    return this.learn(shape, fields);
  }

  private learn(shape: Shape, fields: number): Shape | undefined {
    const from = this.at++;
    const name = chars[this.at] === QUOTE ? this.string() : MISS;
    if (name === MISS || chars[this.at++] !== COLON) return undefined;
    return addBranch(shape, name, this.text.slice(from, this.at), fields + 1);
  }

  private array(root: Shape, base: number, depth: number, isFlat: boolean): unknown {
    if (chars[this.at + 1] === CLOSE_BRACKET) return ((this.at += 2), []);
    const { stack } = this;
    let top = base;
    do {
      this.at++;
      const item = isFlat ? this.scalar() : this.value(root, top, depth, false);
      if (item === MISS) return MISS;
      stack[top++] = item;
    } while (chars[this.at] === COMMA);
    if (chars[this.at++] !== CLOSE_BRACKET) return MISS;
    if (isFlat)
      for (let at = base; at < top; at++)
        if ((stack[at] = this.part(stack[at], root, top, depth)) === MISS) return MISS;
    return stack.slice(base, top);
  }

  /** The parts are in the order of their first use, so this one either comes next or has been read. */
  private part(position: unknown, root: Shape, top: number, depth: number): unknown {
    if (position === -1) return undefined;
    const next = this.seek(position);
    if (next < 0) return MISS;
    if (next === 0) return this.value(root, top, depth, true);
    // An object that is used twice has to stay one object, which `scalar` refuses.
    const from = this.at;
    return this.resume(next, from, chars[from] === QUOTE ? this.string() : this.scalar());
  }

  /** Goes to a part. Returns 0 if it is the next one, -1 if there is none, and otherwise the place to resume at. */
  private seek(position: unknown): number {
    const { parts, at } = this;
    if (position === parts.length && chars[at] === COMMA) return (parts.push(++this.at), 0);
    const from = typeof position === 'number' ? parts[position] : undefined;
    if (from === undefined) return -1;
    this.at = from;
    return at;
  }

  private resume(next: number, from: number, value: unknown): unknown {
    this.rereadable -= this.at - from;
    this.at = next;
    return this.rereadable < 0 ? MISS : value;
  }

  private leaf(): unknown {
    const position = this.scalar();
    const next = chars[this.at++] === CLOSE_BRACKET ? this.seek(position) : -1;
    const from = this.at;
    if (next < 0 || chars[from] !== QUOTE) return MISS;
    this.at += 2;
    const time = chars[from + 1] === CAPITAL_D ? this.scalar() : MISS;
    let value: unknown;
    if (typeof time === 'number' && chars[this.at++] === QUOTE) value = new Date(time);
    else {
      this.at = from;
      const leaf = this.string();
      value = leaf === MISS ? MISS : readLeaf(leaf);
    }
    return next === 0 ? value : this.resume(next, from, value);
  }

  private string(): string | typeof MISS {
    const { text } = this;
    const from = this.at + 1;
    for (let at = from; at <= from + 2 * MAX_COPIED_CHARS; at++) {
      const char = chars[at]!;
      if (char === BACKSLASH || char < 0x20) break;
      if (char !== QUOTE) continue;
      this.at = at + 1;
      const half = from + MAX_COPIED_CHARS;
      return at <= half ? text.slice(from, at) : text.slice(from, half) + text.slice(half, at);
    }
    return this.parsedUpTo(stringEnd(text, from - 1)) as string | typeof MISS;
  }

  /** Reads a number, a boolean or null. */
  private scalar(): unknown {
    const from = this.at;
    const start = chars[from] === MINUS ? from + 1 : from;
    let at = start;
    let point = 0;
    let digits = 0;
    let char: number;
    for (; ; at++) {
      char = chars[at]!;
      if (char >= ZERO && char <= NINE) digits = 10 * digits + (char - ZERO);
      else if (char === POINT && point === 0) point = at;
      else break;
    }
    if (at === from) return this.constant();
    const whole = (point === 0 ? at : point) - start;
    const isValid = (whole === 1 || (whole > 1 && chars[start] !== ZERO)) && point !== at - 1;
    if (!isValid || at - start > MAX_EXACT_DIGITS || char === SMALL_E) {
      while (char === SMALL_E || char === PLUS || (char >= MINUS && char <= NINE)) char = chars[++at]!;
      return this.parsedUpTo(at);
    }
    this.at = at;
    const size = point === 0 ? digits : digits / POWERS_OF_TEN[at - point - 1]!;
    return start === from ? size : -size;
  }

  /** Leaves a string or a number to `JSON.parse`. */
  private parsedUpTo(end: number): unknown {
    this.slowValues++;
    try {
      return JSON.parse(this.text.slice(this.at, (this.at = end)));
    } catch {
      return MISS;
    }
  }

  private constant(): unknown {
    for (const { value, word } of CONSTANTS) if (this.skips(word)) return value;
    return MISS;
  }

  /** Goes past this word if it comes next. */
  private skips({ length, quads }: Word): boolean {
    const end = this.at + length;
    const last = quads.length - 1;
    for (let at = 0; at < last; at++)
      if (view.getFloat64(2 * this.at + 8 * at, true) !== quads[at]) return false;
    if (view.getFloat64(2 * end - 8, true) !== quads[last]) return false;
    this.at = end;
    return true;
  }
}

/** The offset behind the string whose opening quote is at `from`, or the length of the text if it has no end. */
export function stringEnd(text: string, from: number): number {
  for (let at = from; (at = text.indexOf('"', at + 1)) >= 0;) {
    let before = at - 1;
    while (text.charCodeAt(before) === BACKSLASH) before--;
    if ((at - before) % 2 === 1) return at + 1;
  }
  return text.length;
}
