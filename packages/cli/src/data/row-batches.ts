import type { TableRow } from '@coterie/sdk/define';
import { jsonFault } from '@coterie/sdk/internal';
import { withTypes } from '@coterie/sdk/portable';
import { startOf } from '../graphemes.js';
import { Conversion, FieldError, type Source } from './conversion.js';
import { fromExtendedJson } from './extended-json.js';
import { COPY_ADVICE, PSQL_ADVICE, formatOf } from './file-kinds.js';
import { textOfFile, type FileText } from './file-text.js';
import { CopyError, LineError, jsonTexts, syntaxError, type JsonText } from './json-values.js';
import { parseMarked, withoutMarks } from './number-texts.js';
import { SeenValues } from './seen-values.js';
import { toRowJson } from './row-json.js';

/** A transaction of this size holds the ring for some milliseconds. */
const BATCH_ROWS = 500;
const BATCH_CHARS = 160 * 1024;
const DOUBLED_ESCAPE = /\\\\(?:[bfnrt/]|u[\da-f]{4}|\\\\)/g;

type Fields = Record<string, unknown>;

export interface NumberedRow extends TableRow {
  readonly line: number;
  /** The table from which the row was exported, if its line says so. */
  readonly table?: string;
  /** In a dry run: the faults that have been found so far. The node still looks for others. */
  readonly faults?: readonly LineError[];
}

export interface RowOptions {
  /** If set, each object is a row, and these of its fields form its key. */
  readonly keyFields?: readonly string[] | undefined;
  /** The key fields of the table. Without `keyFields`, they apply unless the file begins like an export. */
  readonly declaredKey?: readonly string[] | undefined;
  readonly conversion?: Conversion;
  readonly warn?: (line: number, message: string) => void;
  /** Called before a CSV file is read. */
  readonly onCsv?: () => void;
  /** Whether each row has the fields to merge into an existing row. It then loses the fields with its key. */
  readonly isMerge?: boolean | undefined;
  /**
   * If set, it receives the faults of a row that cannot be built, and the rows after that one are read too. A row in
   * which only some fields are at fault is yielded with its `faults`.
   */
  readonly onBadRow?: ((...errors: LineError[]) => void) | undefined;
}

/** A row whose extent in the file is known, but which may yet be invalid. */
interface Entry {
  readonly line: number;
  readonly chars: number;
  readonly read: (faults: Source['faults']) => NumberedRow;
}

/**
 * The rows of a file, in batches for one transaction each.
 * @throws LineError after the rows before that line. If a text is in doubt, its whole batch is withheld.
 */
export async function* rowBatches(
  chunks: AsyncIterable<Buffer>,
  options: RowOptions = {},
): AsyncGenerator<NumberedRow[], void> {
  const file = await textOfFile(chunks);
  const format = formatOf(file.head);
  if (format === 'psql') throw new LineError(1, PSQL_ADVICE);
  const keys = new SeenValues();
  const { onBadRow } = options;
  const rowOf = ({ line, read }: Entry): NumberedRow | undefined => {
    const faults: Source['faults'] = onBadRow && [];
    const numbered = (error: unknown): LineError => lineErrorOf(line, error);
    try {
      const row = read(faults);
      const key = toRowJson(row.key);
      const earlier = keys.add(key, line);
      if (earlier !== undefined)
        throw new LineError(line, `the key ${startOf(key, 200)} is also on line ${earlier}`, 'repeated key');
      return faults === undefined || faults.length === 0 ? row : { ...row, faults: faults.map(numbered) };
    } catch (error) {
      if (onBadRow === undefined) throw numbered(error);
      return void onBadRow(...[...faults!, error].map(numbered));
    }
  };
  let batch: NumberedRow[] = [];
  let chars = 0;
  try {
    for await (const entries of (format === 'csv' ? csvEntries : jsonEntries)(file, options))
      for (const entry of entries) {
        const row = rowOf(entry);
        if (row === undefined) continue;
        if (batch.length === BATCH_ROWS || (batch.length > 0 && chars + entry.chars > BATCH_CHARS)) {
          yield batch;
          [batch, chars] = [[], 0];
        }
        batch.push(row);
        chars += entry.chars;
      }
  } catch (error) {
    // An earlier row may have a fault too, and the first one is to be named.
    const isDoubt = error instanceof CopyError || (error as LineError).field !== undefined;
    if (batch.length > 0 && (onBadRow !== undefined || !isDoubt)) yield batch;
    throw error;
  }
  if (batch.length > 0) yield batch;
}

function lineErrorOf(line: number, error: unknown): LineError {
  if (error instanceof LineError) return error;
  if (!(error instanceof FieldError)) return new LineError(line, (error as Error).message);
  return new (error.concernsFile ? CopyError : LineError)(line, error.message, error.kind, error.field);
}

async function* csvEntries(
  { head, texts }: FileText,
  { declaredKey, keyFields = declaredKey, conversion = new Conversion(), onCsv, isMerge }: RowOptions,
): AsyncGenerator<Iterable<Entry>, void> {
  if (keyFields === undefined)
    throw new LineError(
      1,
      'it is CSV, or at least no JSON object: name the column with the key, as in --key FIELD',
    );
  onCsv?.();
  const key = keyFields.map((column) => conversion.pathOf(column).join('.'));
  const { csvRecords, HEADER_ADVICE } = await import('./csv-records.js');
  const headerFault = (columns: readonly string[]): string | undefined => {
    const absent = key.find((field) => !columns.some((column) => conversion.pathOf(column)[0] === field));
    if (absent === undefined) return undefined;
    const names = columns.flatMap((column) => (column === '' ? [] : JSON.stringify(column))).join(', ');
    return `it has no column "${absent}" for the key, only ${startOf(names, 300)}. ${HEADER_ADVICE}`;
  };
  const { hasLiteralQuotes } = conversion.meanings;
  for await (const { line, chars, separator, cells } of csvRecords(head, texts, {
    hasLiteralQuotes,
    headerFault,
  })) {
    const read: Entry['read'] = (faults) => {
      const row = conversion.ofCells(cells(), { separator, isForeign: true, isMerge, faults });
      return flatRow(line, row, key, ['', null], isMerge);
    };
    yield [{ line, chars, read }];
  }
}

async function* jsonEntries(
  { texts }: FileText,
  { keyFields, declaredKey, conversion = new Conversion(), warn, isMerge }: RowOptions,
): AsyncGenerator<Iterable<Entry>, void> {
  let form: Pick<RowOptions, 'keyFields'> | undefined;
  const keyFieldsFor = (first: object): RowOptions['keyFields'] =>
    (form ??= { keyFields: keyFields ?? (isExported(first) ? undefined : declaredKey) }).keyFields;
  /** The first line with a backslash. `mayBeCopied` holds while all backslashes look like doubled escapes. */
  let doubledFrom: number | undefined;
  let mayBeCopied = true;
  function* entriesOf(objects: Iterable<JsonText>): Generator<Entry, void> {
    for (const json of objects) {
      const { line, text } = json;
      const read: Entry['read'] = (faults) => jsonRow(json, keyFieldsFor, conversion, { isMerge, faults });
      yield { line, chars: text.length, read };
      if (mayBeCopied && text.includes('\\')) {
        doubledFrom ??= line;
        mayBeCopied = !text.replaceAll(DOUBLED_ESCAPE, '').includes('\\');
      }
    }
  }
  for await (const objects of jsonTexts(texts)) yield entriesOf(objects);
  if (mayBeCopied && doubledFrom !== undefined) warn?.(doubledFrom, `check this row. ${COPY_ADVICE}`);
}

function jsonRow(
  { line, text, fields }: JsonText,
  keyFieldsFor: (json: object) => RowOptions['keyFields'],
  conversion: Conversion,
  { isMerge, faults }: Source,
): NumberedRow {
  const { json, isMarked } = parsed(line, text, conversion.keepsDigits);
  const keyFields = keyFieldsFor(json);
  let row: NumberedRow;
  if (keyFields === undefined) {
    row = exportedRow(line, json);
    const isExport = row.shape !== undefined;
    if (isMerge === true && (isExport || Object.getPrototypeOf(row.row ?? 0) !== Object.prototype))
      throw new TypeError(
        `--merge takes an object with the fields to change, and this is ${isExport ? 'a whole row of an export' : 'another value'}. Use --replace for whole rows`,
      );
    // A key has its type already. So has an exported row, perhaps from a time when its fields had other types.
    if (isMarked)
      row = { ...row, key: withoutMarks(row.key), row: isExport ? withoutMarks(row.row) : row.row };
    if (!isExport) row = { ...row, row: conversion.ofJson(row.row, { isMarked, isMerge, faults }) };
  } else {
    // Extended JSON may mark further numbers.
    const source = { isForeign: true, isMarked: true, isMerge, faults };
    const flat = conversion.ofJson(withTypes(fromExtendedJson(json)), source) as Fields;
    const key = keyFields.map((name) =>
      Object.hasOwn(flat, name) ? name : conversion.pathOf(name).join('.'),
    );
    row = flatRow(line, flat, key, [null], isMerge);
  }
  if (fieldsIn(json) !== fields)
    throw new TypeError('an object has two fields of one name, and would lose one');
  return row;
}

function parsed(line: number, text: string, keepsDigits: boolean): { json: Fields; isMarked: boolean } {
  try {
    return parseMarked(text, keepsDigits) as { json: Fields; isMarked: boolean };
  } catch (error) {
    throw error instanceof SyntaxError
      ? syntaxError(line, text, `it is no JSON: ${jsonFault(error)}`)
      : error;
  }
}

function isExported(json: object): boolean {
  return /^key,row(,shape(,table)?)?$/.test(Object.keys(json).sort().join());
}

function exportedRow(line: number, { key, row, shape, table, ...others }: Fields): NumberedRow {
  const [unknown = shape === undefined && table !== undefined ? 'table' : undefined] = Object.keys(others);
  if (key === undefined || row === undefined || unknown !== undefined)
    throw new TypeError(
      `it ${unknown === undefined ? 'lacks a field' : `has the field "${unknown}"`}: write {"key": KEY, "row": ROW}, or if each object is a row, name the field with its key: --key FIELD`,
    );
  const migrations = withoutMarks(shape) as number | undefined;
  if (migrations !== undefined && !Number.isInteger(migrations))
    throw new TypeError('"shape" is the number of migrations that the row has had');
  const numbered = { line, key: withTypes(key), row: withTypes(row), shape: migrations };
  if (table === undefined) return numbered;
  if (typeof table !== 'string') throw new TypeError('"table" is the name of the table that was exported');
  return { ...numbered, table };
}

/** @param absent the values that stand for a missing key */
function flatRow(
  line: number,
  row: Fields,
  keyFields: readonly string[],
  absent: readonly unknown[],
  isMerge = false,
): NumberedRow {
  const parts = keyFields.map((field) => {
    if (Object.hasOwn(row, field) && row[field] !== undefined && !absent.includes(row[field]))
      return row[field];
    throw new TypeError(
      `it has no key in the field "${field}". Its fields: ${startOf(Object.keys(row).join(', '), 300)}`,
    );
  });
  // These fields only find the row. The column _key of "coterie sql" must not become a field of it.
  if (isMerge) for (const field of keyFields) delete row[field];
  return { line, key: parts.length === 1 ? parts[0] : parts, row, shape: undefined };
}

function fieldsIn(json: unknown): number {
  if (typeof json !== 'object' || json === null) return 0;
  let fields = 0;
  if (Array.isArray(json)) for (const item of json) fields += fieldsIn(item);
  else for (const name in json) fields += 1 + fieldsIn((json as Fields)[name]);
  return fields;
}
