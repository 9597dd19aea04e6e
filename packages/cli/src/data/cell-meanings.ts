/* Tools disagree on how CSV spells null, and on whether backslashes and quotes are special. The user has to say. */
import { usage } from '../engines/defined-engine.js';
import { CSV_COMMAND } from './file-kinds.js';

/** MySQL escapes a line break or a tab by putting a backslash before it, which is then the end of the cell. */
const ESCAPE = /\\(?:[\\bfnrtv0Z]|$)/g;
const ESCAPED_NULL = '\\N';
const EXPORT_ADVICE = `Write real CSV with ${CSV_COMMAND}, or see "coterie import --help" for MySQL`;

export interface Cell {
  readonly text: string;
  readonly isQuoted: boolean;
}

/** What is known about the file and the field of a cell. */
export interface CellPlace {
  readonly hasTabs: boolean;
  readonly mayBeNull: boolean;
  readonly takesText: boolean;
}

/** What the user has declared with `--treat`. */
export class CellMeanings {
  /** In such a file, an empty cell is an empty string. */
  readonly hasNullWord: boolean;
  readonly hasLiteralQuotes: boolean;
  private readonly hasLiteralBackslashes: boolean;
  private readonly words = new Map<string, string>();

  /** @throws CoterieError COTERIE_E_USAGE */
  constructor(flags: readonly string[] = []) {
    for (const flag of flags) {
      const [, word, meaning = ''] = /^(.+)=(null|text)$/s.exec(flag) ?? [];
      if (word === undefined || /^(quotes|backslashes)=null$/.test(flag))
        throw usage(`--treat takes WORD=null, WORD=text, backslashes=text or quotes=text, not "${flag}"`);
      if (word === 'N') throw usage(`the shell has removed a backslash: write --treat '\\N=${meaning}'`);
      if ((this.words.get(word) ?? meaning) !== meaning) throw usage(`--treat gives ${word} two meanings`);
      this.words.set(word, meaning);
    }
    this.hasLiteralQuotes = this.words.delete('quotes');
    this.hasLiteralBackslashes = this.words.delete('backslashes');
    this.hasNullWord = [...this.words.values()].includes('null');
  }

  /** Whether the cell is a word that stands for null. */
  isNullWord({ text, isQuoted }: Cell): boolean {
    return this.hasNullWord && !isQuoted && this.words.get(text.trim()) === 'null';
  }

  /** Returns undefined if the cell has one meaning. The result continues a sentence that quotes the cell. */
  doubtOf({ text, isQuoted }: Cell, { hasTabs, mayBeNull, takesText }: CellPlace): string | undefined {
    const word = text.trim();
    if (!isQuoted && !this.words.has(word)) {
      if (word === ESCAPED_NULL)
        return `is null in the text formats of PostgreSQL and MySQL. ${EXPORT_ADVICE}. Or add --treat '\\N=null', or --treat '\\N=text'`;
      if (mayBeNull && (word === 'NULL' || (word === 'null' && takesText)))
        return `may be null or a text. Add --treat ${word}=null, or --treat ${word}=text`;
    }
    // The tools that write \N also escape in files with commas.
    const mayEscape = !this.hasLiteralBackslashes && (hasTabs || this.words.get(ESCAPED_NULL) === 'null');
    if (mayEscape && text.includes('\\') && !text.replaceAll(ESCAPE, '').includes('\\'))
      return `looks escaped, as in the text formats of PostgreSQL and MySQL. ${EXPORT_ADVICE}. If the backslashes are part of the text, add --treat backslashes=text`;
    return undefined;
  }
}
