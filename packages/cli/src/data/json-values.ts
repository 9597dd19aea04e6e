/*
 * Splits a file into JSON values without holding it in memory: JSON Lines, values over several lines, or the items of
 * one array.
 */
import { COPY_ADVICE } from './file-kinds.js';

/** Above any row, even with its types and its indentation. */
const MAX_VALUE_CHARS = 16 * 1024 * 1024;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const NEWLINE = 0x0a;

/** The text of a JSON object, which may yet be invalid. */
export interface JsonText {
  /** Where it begins, from 1. */
  readonly line: number;
  readonly text: string;
  /** The number of its fields at all levels. `JSON.parse` drops one whose name is repeated. */
  readonly fields: number;
}

/** A fault of a file. */
export class LineError extends Error {
  constructor(
    readonly line: number,
    message: string,
    /** Equal for faults that have the same remedy. */
    readonly kind?: string,
    /** The path of the field at fault, with dots, and without the positions in arrays. */
    readonly field?: string,
  ) {
    super(message);
  }
}

/** A fault that shows that earlier rows may have been changed too. */
export class CopyError extends LineError {}

/** @param text the part of an object that has been read */
export function syntaxError(line: number, text: string, message: string): LineError {
  return text.includes('\\\\"')
    ? new CopyError(line, `${message}. ${COPY_ADVICE}`)
    : new LineError(line, message);
}

/**
 * Yields the objects that end in each chunk, because a promise for each object would cost as much as finding it. The
 * caller must read them before it asks for the next chunk.
 * @throws LineError
 */
export async function* jsonTexts(texts: AsyncIterable<string>): AsyncGenerator<Iterable<JsonText>, void> {
  const splitter = new Splitter();
  for await (const text of texts) yield splitter.split(text);
  splitter.end();
}

/** Returns the position of the next character that matters within a string, or else of the chunk's last one. */
function skipLetters(chunk: string, at: number): number {
  for (const last = chunk.length - 1; at < last; at++) {
    const code = chunk.charCodeAt(at);
    if (code === QUOTE || code === BACKSLASH || code === NEWLINE) break;
  }
  return at;
}

class Splitter {
  private line = 1;
  /** What may come next outside an object. */
  private expected: 'start' | 'object' | 'item' | 'comma' | 'nothing' = 'start';
  private depth = 0;
  private isInString = false;
  private isEscaped = false;
  private firstLine = 0;
  private fields = 0;
  /** The last character of the object that is no white space. */
  private last = '';
  private afterReturn = false;
  /** What earlier chunks have of the present object. */
  private begun = '';

  *split(chunk: string): Generator<JsonText, void> {
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      if (this.isInString && !this.isEscaped) at = skipLetters(chunk, at);
      const char = chunk[at]!;
      if (this.isInString && char === '\n')
        throw syntaxError(this.line, this.begun + chunk.slice(start, at), 'a string lacks its closing quote');
      if (this.isInString) this.inString(char);
      else if (char === ' ' || char === '\t') continue;
      else if (char === '\n' || char === '\r') {
        if (char === '\r' || !this.afterReturn) this.line++;
      } else if (this.depth === 0) {
        this.between(char);
        start = at;
      } else if (char === '{' && !':,['.includes(this.last)) {
        // Without this, one missing brace would swallow all further lines.
        const text = this.begun + chunk.slice(start, at);
        throw syntaxError(this.firstLine, text, 'it is no JSON: a brace or a comma is missing');
      } else if (this.closes(char)) {
        yield { line: this.firstLine, text: this.begun + chunk.slice(start, at + 1), fields: this.fields };
        this.begun = '';
        this.fields = 0;
      }
      this.afterReturn = char === '\r';
    }
    if (this.depth > 0) this.begun += chunk.slice(start);
    if (this.begun.length > MAX_VALUE_CHARS)
      throw new LineError(this.firstLine, `it has more than ${MAX_VALUE_CHARS} characters`);
  }

  end(): void {
    if (this.depth > 0)
      throw syntaxError(this.firstLine, this.begun, 'the file ends before this object does');
    if (this.isInArray) throw new LineError(this.line, 'the file ends before its array does');
  }

  private get isInArray(): boolean {
    return this.expected === 'item' || this.expected === 'comma';
  }

  private inString(char: string): void {
    this.isInString = this.isEscaped || char !== '"';
    this.isEscaped = !this.isEscaped && char === '\\';
  }

  /** Returns whether the character ends the object. */
  private closes(char: string): boolean {
    this.last = char;
    if (char === '"') this.isInString = true;
    else if (char === ':') this.fields++;
    else if (char === '{') this.depth++;
    else if (char === '}') this.depth--;
    return this.depth === 0;
  }

  private between(char: string): void {
    const { expected } = this;
    // Files that were joined have a byte order mark each, and DOS ends a file with Ctrl-Z.
    if (char === '\ufeff' || char === '\x1a') return;
    if (char === '{' && expected !== 'comma' && expected !== 'nothing') {
      this.expected = expected === 'start' || expected === 'object' ? 'object' : 'comma';
      [this.depth, this.firstLine, this.last] = [1, this.line, char];
    } else if (char === '[' && expected === 'start') this.expected = 'item';
    else if (char === ',' && expected === 'comma') this.expected = 'item';
    else if (char === ']' && this.isInArray) this.expected = 'nothing';
    else {
      const wanted = { comma: 'a comma', nothing: 'the end of the file' }[expected as string] ?? 'an object';
      throw new LineError(this.line, `it has ${JSON.stringify(char)} in place of ${wanted}`);
    }
  }
}
