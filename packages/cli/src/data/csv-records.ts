/* Reads CSV as spreadsheets and databases save it. Only this module loads the parser. */
import { CsvError, parse, type Parser } from 'csv-parse';
import { startOf } from '../graphemes.js';
import type { Cell } from './cell-meanings.js';
import { CopyError, LineError } from './json-values.js';

const MAX_RECORD_CHARS = 16 * 1024 * 1024;
const SEPARATOR_LINE = /^"?sep=(.)"?(?=[\r\n])/i;
const FAULTS: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: 'a cell lacks its closing quote',
  CSV_MAX_RECORD_SIZE: `it has more than ${MAX_RECORD_CHARS} characters, or a cell lacks its closing quote`,
};
const STRAY_QUOTE =
  'a cell has a quote in the wrong place. Begin and end the whole cell with a quote, and double each quote inside it';
const QUOTES_ADVICE = 'If the quotes in this file are part of the text, add --treat quotes=text';
const JOINED_LINES = `a quote joins this line with others that look like rows. ${QUOTES_ADVICE}. If the cell really contains tabs and line breaks, save the file with commas`;
export const HEADER_ADVICE = 'The first line must be the header, so remove any title above it';

export interface CsvOptions {
  readonly hasLiteralQuotes: boolean;
  /** Returns the fault of the header, if it has one. */
  readonly headerFault: (columns: readonly string[]) => string | undefined;
}

export interface CsvRecord {
  /** Where it begins, from 1. */
  readonly line: number;
  /** The length of its text. */
  readonly chars: number;
  readonly separator: string;
  /** @throws TypeError if the cells do not fit the header */
  readonly cells: () => (readonly [column: string, cell: Cell])[];
}

/**
 * Yields the records below the header, except for empty ones.
 * @param head the beginning of the text, from which the separator is found
 * @throws LineError
 */
export async function* csvRecords(
  head: string,
  texts: AsyncIterable<string>,
  { hasLiteralQuotes, headerFault }: CsvOptions,
): AsyncGenerator<CsvRecord, void> {
  const declared = SEPARATOR_LINE.exec(head)?.[1];
  const separator = declared ?? separatorOf(hasLiteralQuotes ? head : head.replaceAll(/"[^"]*"/g, '_'));
  // Text is kept as it is, unless even the header has a space after each separator.
  const [, ...names] = head
    .trimStart()
    .split(/[\r\n]/, 1)[0]!
    .split(separator);
  const ltrim = separator !== '\t' && names.length > 0 && names.every((name) => name.startsWith(' '));
  let columns: readonly string[] | undefined;
  for await (const [line, cells] of recordsOf(texts, separator, ltrim, hasLiteralQuotes)) {
    // Many programs write tabs and never quote, so two cells that begin with a quote would swallow the rows between them.
    if (separator === '\t' && cells.some(({ text }) => text.includes('\t') && /[\r\n]/.test(text)))
      throw new CopyError(line, JOINED_LINES);
    if ((declared !== undefined && line === 1) || cells.every(isBlank)) continue;
    if (columns === undefined) {
      const fault = headerFault((columns = columnsOf(line, cells)));
      if (fault !== undefined) throw new LineError(line, fault);
    } else {
      const header = columns;
      const chars = cells.reduce(
        (sum, cell, at) => sum + cell.text.length + (header[at]?.length ?? 0) + 6,
        0,
      );
      yield { line, chars, separator, cells: () => paired(header, cells) };
    }
  }
}

async function* recordsOf(
  texts: AsyncIterable<string>,
  delimiter: string,
  ltrim: boolean,
  hasLiteralQuotes: boolean,
): AsyncGenerator<readonly [line: number, cells: Cell[]], void> {
  const records: (readonly [number, Cell[]])[] = [];
  let line = 1;
  const parser: Parser = parse({
    delimiter,
    ltrim,
    quote: hasLiteralQuotes ? null : '"',
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    max_record_size: MAX_RECORD_CHARS,
    cast: (text, { quoting }): Cell => ({ text, isQuoted: quoting }),
    // A stream would discard the records that it holds when it meets a fault.
    on_record(record: unknown[]) {
      const cells = record as Cell[];
      records.push([line, cells]);
      line += cells.reduce((sum, cell) => sum + (cell.text.match(/\r\n?|\n/g)?.length ?? 0), 1);
      return null;
    },
  });
  // The callbacks of `write` and `end` receive the same error.
  parser.on('error', () => undefined);
  async function* fed(feed: (done: (error?: Error | null) => void) => void): ReturnType<typeof recordsOf> {
    const error = await new Promise<Error | null | undefined>(feed);
    yield* records.splice(0);
    if (error instanceof CsvError) {
      const fault = FAULTS[error.code] ?? STRAY_QUOTE;
      throw delimiter === '\t' && !hasLiteralQuotes
        ? new CopyError(line, `${fault}. ${QUOTES_ADVICE}`)
        : new LineError(line, fault);
    }
    if (error) throw error;
  }
  for await (const text of texts) yield* fed((done) => parser.write(text, done));
  yield* fed((done) => parser.end(done));
}

function separatorOf(head: string): string {
  const lines = head.split(/\r\n?|\n/);
  const at = lines.findIndex((line) => /[^\s,;]/.test(line));
  const found = [',', ';', '\t'].filter((separator) => lines[at]?.includes(separator));
  if (found.length > 1)
    throw new LineError(
      at + 1,
      `the header may be separated by ${found.map((each) => JSON.stringify(each)).join(' or by ')}. Put quotes around the names that contain one of them. ${HEADER_ADVICE}`,
    );
  return found[0] ?? ',';
}

function columnsOf(line: number, cells: readonly Cell[]): string[] {
  const columns = cells.map(({ text }) => text.trim());
  const seen = new Set<string>();
  for (const name of columns) {
    if (name === '__proto__') throw new LineError(line, 'a field cannot have the name __proto__');
    if (name !== '' && seen.has(name))
      throw new LineError(
        line,
        `the header has two columns "${startOf(name, 100)}". The first line must name each field once`,
      );
    seen.add(name);
  }
  return columns;
}

function paired(columns: readonly string[], cells: readonly Cell[]): ReturnType<CsvRecord['cells']> {
  if (cells.length !== columns.length)
    throw new TypeError(
      `it has ${cells.length} cells, and the header has ${columns.length}. The header must be the first line, and a cell that contains the separator needs quotes`,
    );
  if (cells.every((cell, at) => cell.text.trim() === columns[at]))
    throw new TypeError('it repeats the header. Remove this line');
  const unnamed = cells.findIndex((cell, at) => columns[at] === '' && !isBlank(cell));
  if (unnamed >= 0)
    throw new TypeError(
      `it has a value in column ${unnamed + 1}, which has no name. The first line must name the fields, so remove any title above it`,
    );
  return columns.flatMap((column, at) => (column === '' ? [] : [[column, cells[at]!] as const]));
}

function isBlank({ text }: Cell): boolean {
  // DOS ends a file with Ctrl-Z.
  return text.trim() === '' || text === '\x1a';
}
