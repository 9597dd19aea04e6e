import { parsePlainJson, type TableRow } from '@coterie/sdk/define';
import { withTypes } from '@coterie/sdk/portable';
import { LineError, jsonTexts } from './json-values.js';
import { SeenValues } from './seen-values.js';
import { toRowJson } from './row-json.js';

/** A transaction of this size holds the ring for some milliseconds. */
const BATCH_ROWS = 500;
const BATCH_CHARS = 48 * 1024;

export interface NumberedRow extends TableRow {
  readonly line: number;
}

/** The rows of a file, in batches for one transaction each. @throws LineError after the rows before that line */
export async function* rowBatches(chunks: AsyncIterable<Buffer>): AsyncGenerator<NumberedRow[], void> {
  const keys = new SeenValues();
  let batch: NumberedRow[] = [];
  let chars = 0;
  try {
    for await (const { line, text } of jsonTexts(chunks)) {
      const row = rowOf(line, text);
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
    if (batch.length > 0) yield batch;
    throw error;
  }
  if (batch.length > 0) yield batch;
}

function rowOf(line: number, text: string): NumberedRow {
  try {
    const { key, row, shape, ...others } = parsePlainJson(text) as Record<string, unknown>;
    const [unknown] = Object.keys(others);
    if (key === undefined || row === undefined || unknown !== undefined)
      throw new TypeError(
        `it ${unknown === undefined ? 'lacks a field' : `has the field "${unknown}"`}: write {"key": KEY, "row": ROW}`,
      );
    if (shape !== undefined && !Number.isInteger(shape))
      throw new TypeError('"shape" is the number of migrations that the row has had');
    return { line, key: withTypes(key), row: withTypes(row), shape: shape as number | undefined };
  } catch (error) {
    const { message } = error as Error;
    throw new LineError(line, error instanceof SyntaxError ? `it is no JSON: ${message}` : message);
  }
}
