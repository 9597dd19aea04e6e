import { printable } from '@coterie/cli-kit';
import type { TableRow } from '@coterie/sdk/define';
import type { EngineData } from '../../page/update.js';
import { textOf } from '../engines/defined-engine.js';

/** Rows with more fields than this, such as those that are used as maps, are easier to read whole. */
const MAX_FIELDS = 24;

type Fields = Readonly<Record<string, unknown>>;

/** Gives each field of a page of rows its own column, if all rows are plain objects. */
export function rowColumns(items: readonly TableRow[]): Pick<EngineData, 'columns' | 'cells'> {
  const rows = items.map(({ row }) => row);
  const fields = rows.every(isPlainObject) ? [...new Set(rows.flatMap(Object.keys))] : [];
  const isWhole = fields.length === 0 || fields.length > MAX_FIELDS;
  const fieldsOf = (row: Fields): string[] =>
    fields.map((field) => (Object.hasOwn(row, field) ? textOf(row[field], true) : ''));
  return {
    columns: ['Key', ...(isWhole ? ['Row'] : fields.map(printable))],
    cells: items.map(({ key, row }) => [
      textOf(key, true),
      ...(isWhole ? [textOf(row, true)] : fieldsOf(row as Fields)),
    ]),
  };
}

function isPlainObject(value: unknown): value is Fields {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype;
}
