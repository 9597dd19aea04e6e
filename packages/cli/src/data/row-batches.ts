import { parsePlainJson, type TableRow } from '@coterie/sdk/define';
import { jsonFault } from '@coterie/sdk/internal';
import { withTypes } from '@coterie/sdk/portable';
import { fromExtendedJson } from './extended-json.js';
import { COPY_ADVICE } from './file-kinds.js';
import { CopyError, LineError, jsonTexts, syntaxError, type JsonText } from './json-values.js';
import { SeenValues } from './seen-values.js';
import { toRowJson } from './row-json.js';

/** A transaction of this size holds the ring for some milliseconds. */
const BATCH_ROWS = 500;
const BATCH_CHARS = 48 * 1024;
const DOUBLED_ESCAPE = /\\\\(?:[bfnrt/]|u[\da-f]{4}|\\\\)/g;

export interface NumberedRow extends TableRow {
  readonly line: number;
}

export interface RowOptions {
  /** If set, each object is a row, and these of its fields form its key. */
  readonly keyFields?: readonly string[] | undefined;
  /** The key fields of the table. Without `keyFields`, they apply unless the file begins like an export. */
  readonly declaredKey?: readonly string[] | undefined;
  readonly warn?: (line: number, message: string) => void;
}

/** The rows of a file, in batches for one transaction each. @throws LineError after the rows before that line */
export async function* rowBatches(
  chunks: AsyncIterable<Buffer>,
  { keyFields, declaredKey, warn }: RowOptions = {},
): AsyncGenerator<NumberedRow[], void> {
  const keys = new SeenValues();
  let form: Pick<RowOptions, 'keyFields'> | undefined;
  const keyFieldsFor = (first: object): RowOptions['keyFields'] =>
    (form ??= { keyFields: keyFields ?? (isExported(first) ? undefined : declaredKey) }).keyFields;
  let batch: NumberedRow[] = [];
  let chars = 0;
  /** The first line with a backslash. `mayBeCopied` holds while all backslashes look like doubled escapes. */
  let doubledFrom: number | undefined;
  let mayBeCopied = true;
  try {
    for await (const json of jsonTexts(chunks)) {
      const { line, text } = json;
      const row = rowOf(json, keyFieldsFor);
      if (mayBeCopied && text.includes('\\')) {
        doubledFrom ??= line;
        mayBeCopied = !text.replaceAll(DOUBLED_ESCAPE, '').includes('\\');
      }
      const key = toRowJson(row.key);
      const earlier = keys.add(key, line);
      if (earlier !== undefined)
        throw new LineError(line, `the key ${key.slice(0, 200)} is also on line ${earlier}`);
      if (batch.length === BATCH_ROWS || (batch.length > 0 && chars + text.length > BATCH_CHARS)) {
        yield batch;
        [batch, chars] = [[], 0];
      }
      batch.push(row);
      chars += text.length;
    }
  } catch (error) {
    // An earlier row may have a fault too, and the first one is to be named.
    if (batch.length > 0 && !(error instanceof CopyError)) yield batch;
    throw error;
  }
  if (mayBeCopied && doubledFrom !== undefined) warn?.(doubledFrom, `check this row. ${COPY_ADVICE}`);
  if (batch.length > 0) yield batch;
}

function rowOf(
  { line, text, fields }: JsonText,
  keyFieldsFor: (json: object) => RowOptions['keyFields'],
): NumberedRow {
  try {
    const json = parsePlainJson(text, { exact: true }) as Record<string, unknown>;
    const keyFields = keyFieldsFor(json);
    const row = keyFields === undefined ? exportedRow(line, json) : flatRow(line, json, keyFields);
    if (fieldsIn(json) !== fields)
      throw new TypeError('an object has two fields of one name, and would lose one');
    return row;
  } catch (error) {
    const { message } = error as Error;
    throw error instanceof SyntaxError
      ? syntaxError(line, text, `it is no JSON: ${jsonFault(error)}`)
      : new LineError(line, message);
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

function flatRow(line: number, json: object, keyFields: readonly string[]): NumberedRow {
  const row = withTypes(fromExtendedJson(json)) as Record<string, unknown>;
  const parts = keyFields.map((field) => {
    if (Object.hasOwn(row, field) && row[field] !== null) return row[field];
    throw new TypeError(
      `it has no key in the field "${field}". Its fields: ${Object.keys(row).join(', ').slice(0, 300)}`,
    );
  });
  return { line, key: parts.length === 1 ? parts[0] : parts, row, shape: undefined };
}

function fieldsIn(json: unknown): number {
  if (typeof json !== 'object' || json === null) return 0;
  const values = Object.values(json) as unknown[];
  return values.reduce<number>(
    (sum, value) => sum + fieldsIn(value),
    Array.isArray(json) ? 0 : values.length,
  );
}
