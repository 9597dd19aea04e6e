import { parsePlainJson, type TableRow } from '@coterie/sdk/define';
import { jsonFault } from '@coterie/sdk/internal';
import { withTypes } from '@coterie/sdk/portable';
import { startOf } from '../graphemes.js';
import { Conversion, type FieldError } from './conversion.js';
import { fromExtendedJson } from './extended-json.js';
import { COPY_ADVICE, PSQL_ADVICE, formatOf } from './file-kinds.js';
import { textOfFile, type FileText } from './file-text.js';
import { CopyError, LineError, jsonTexts, syntaxError, type JsonText } from './json-values.js';
import { SeenValues } from './seen-values.js';
import { toRowJson } from './row-json.js';

/** A transaction of this size holds the ring for some milliseconds. */
const BATCH_ROWS = 500;
const BATCH_CHARS = 160 * 1024;
const DOUBLED_ESCAPE = /\\\\(?:[bfnrt/]|u[\da-f]{4}|\\\\)/g;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

type Fields = Record<string, unknown>;

export interface NumberedRow extends TableRow {
  readonly line: number;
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
  /** If set, it receives the fault of a single row, and the rows after that one are read too. */
  readonly onBadRow?: ((error: LineError) => void) | undefined;
}

/** A row whose extent in the file is known, but which may yet be invalid. */
interface Entry {
  readonly line: number;
  readonly chars: number;
  readonly read: () => NumberedRow;
}

/** The rows of a file, in batches for one transaction each. @throws LineError after the rows before that line */
export async function* rowBatches(
  chunks: AsyncIterable<Buffer>,
  options: RowOptions = {},
): AsyncGenerator<NumberedRow[], void> {
  const file = await textOfFile(chunks);
  const format = formatOf(file.head);
  if (format === 'psql') throw new LineError(1, PSQL_ADVICE);
  const keys = new SeenValues();
  const rowOf = ({ line, read }: Entry): NumberedRow | undefined => {
    try {
      const row = read();
      const key = toRowJson(row.key);
      const earlier = keys.add(key, line);
      if (earlier === undefined) return row;
      throw new LineError(line, `the key ${startOf(key, 200)} is also on line ${earlier}`, 'repeated key');
    } catch (cause) {
      const error =
        cause instanceof LineError
          ? cause
          : new LineError(line, (cause as Error).message, (cause as FieldError).kind);
      if (options.onBadRow === undefined) throw error;
      return void options.onBadRow(error);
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
    if (batch.length > 0 && !(error instanceof CopyError)) yield batch;
    throw error;
  }
  if (batch.length > 0) yield batch;
}

async function* csvEntries(
  { head, texts }: FileText,
  { declaredKey, keyFields = declaredKey, conversion = new Conversion(), onCsv }: RowOptions,
): AsyncGenerator<Iterable<Entry>, void> {
  if (keyFields === undefined)
    throw new LineError(
      1,
      'it is CSV, or at least no JSON object: name the column with the key, as in --key FIELD',
    );
  onCsv?.();
  const key = keyFields.map((column) => conversion.pathOf(column).join('.'));
  const { csvRecords } = await import('./csv-records.js');
  for await (const { line, chars, separator, cells } of csvRecords(head, texts)) {
    // Spreadsheets avoid the comma as a separator in the countries in which it marks decimals.
    const source = { isCsv: true, isForeign: true, mayGroup: separator !== ',' };
    yield [{ line, chars, read: () => flatRow(line, conversion.ofCells(cells(), source), key, ['', null]) }];
  }
}

async function* jsonEntries(
  { texts }: FileText,
  { keyFields, declaredKey, conversion = new Conversion(), warn }: RowOptions,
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
      yield { line, chars: text.length, read: () => jsonRow(json, keyFieldsFor, conversion) };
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
): NumberedRow {
  const { json, longIntegers } = parsed(line, text);
  const keyFields = keyFieldsFor(json);
  const source = { isForeign: true, hasLongIntegers: longIntegers > 0 };
  let row: NumberedRow;
  if (keyFields === undefined) {
    // A key and an exported row have their types already, so a long integer in them is a mistake.
    if (longIntegers > 0) parsePlainJson(text, { exact: true });
    row = exportedRow(line, json);
    // A row with a shape comes from an export, perhaps of a time when its fields had other types.
    if (row.shape === undefined) row = { ...row, row: conversion.ofJson(row.row) };
  } else {
    const flat = conversion.ofJson(withTypes(fromExtendedJson(json)), source) as Fields;
    const key = keyFields.map((name) =>
      Object.hasOwn(flat, name) ? name : conversion.pathOf(name).join('.'),
    );
    row = flatRow(line, flat, key, [null]);
  }
  if (fieldsIn(json) !== fields + 2 * longIntegers)
    throw new TypeError('an object has two fields of one name, and would lose one');
  return row;
}

/** Databases write a 64-bit integer as a plain number. It becomes a bigint, in the notation with two fields. */
function parsed(line: number, text: string): { json: Fields; longIntegers: number } {
  let longIntegers = 0;
  const typed = (token: string): string => {
    if (!/^-?\d+$/.test(token) || Number.isSafeInteger(Number(token))) return token;
    longIntegers++;
    return `{"$":"bigint","v":"${token}"}`;
  };
  try {
    try {
      return { json: parsePlainJson(text, { exact: true }) as Fields, longIntegers };
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      return {
        json: parsePlainJson(text.replaceAll(STRING_OR_NUMBER, typed), { exact: true }) as Fields,
        longIntegers,
      };
    }
  } catch (error) {
    throw error instanceof SyntaxError
      ? syntaxError(line, text, `it is no JSON: ${jsonFault(error)}`)
      : error;
  }
}

function isExported(json: object): boolean {
  return /^key,row(,shape)?$/.test(Object.keys(json).sort().join());
}

function exportedRow(line: number, { key, row, shape, ...others }: Record<string, unknown>): NumberedRow {
  const [unknown] = Object.keys(others);
  if (key === undefined || row === undefined || unknown !== undefined)
    throw new TypeError(
      `it ${unknown === undefined ? 'lacks a field' : `has the field "${unknown}"`}: write {"key": KEY, "row": ROW}, or if each object is a row, name the field with its key: --key FIELD`,
    );
  if (shape !== undefined && !Number.isInteger(shape))
    throw new TypeError('"shape" is the number of migrations that the row has had');
  return { line, key: withTypes(key), row: withTypes(row), shape: shape as number | undefined };
}

/** @param absent the values that stand for a missing key */
function flatRow(
  line: number,
  row: Fields,
  keyFields: readonly string[],
  absent: readonly unknown[],
): NumberedRow {
  const parts = keyFields.map((field) => {
    if (Object.hasOwn(row, field) && !absent.includes(row[field])) return row[field];
    throw new TypeError(
      `it has no key in the field "${field}". Its fields: ${startOf(Object.keys(row).join(', '), 300)}`,
    );
  });
  return { line, key: parts.length === 1 ? parts[0] : parts, row, shape: undefined };
}

function fieldsIn(json: unknown): number {
  if (typeof json !== 'object' || json === null) return 0;
  let fields = 0;
  if (Array.isArray(json)) for (const item of json) fields += fieldsIn(item);
  else for (const name in json) fields += 1 + fieldsIn((json as Fields)[name]);
  return fields;
}
