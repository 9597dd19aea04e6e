import { paint, printable } from '@coterie/cli-kit';
import stringWidth from 'string-width';
import { rowsText } from '../data/progress.js';
import type { CopiedTable } from './engine-copy.js';
import type { Answer } from './question.js';
import type { SqlValue } from './sqlite.js';

/** A longer cell does not widen its column. */
const MAX_PADDING = 50;

export function answerText({ columns, rows }: Answer): string {
  const cells = [columns.map(printable), ...rows.map((row) => row.map(cellOf))];
  const widths = columns.map((_, at) =>
    cells.reduce((width, row) => Math.max(width, Math.min(MAX_PADDING, widthOf(row[at]!))), 0),
  );
  const padded = (cell: string, at: number): string =>
    at === columns.length - 1 ? cell : cell + ' '.repeat(Math.max(0, widths[at]! - widthOf(cell)));
  const lines = cells.map((row) => row.map(padded).join('  '));
  lines[0] = paint.quiet(lines[0]!);
  return rows.length === 0 ? `${lines[0]}\nThere are no rows.` : lines.join('\n');
}

/** The rows as objects, with bigints and bytes as "coterie call" prints them. */
export function answerJson({ columns, rows }: Answer): object[] {
  const plain = (value: SqlValue): unknown => {
    if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
    // JSON would turn an infinite number into null.
    return typeof value === 'bigint' || value === Infinity || value === -Infinity ? `${value}` : value;
  };
  return rows.map((row) => Object.fromEntries(row.map((value, at) => [columns[at]!, plain(value)])));
}

export function tablesJson(tables: readonly CopiedTable[]): object[] {
  return tables.map((table) => ({
    ...table,
    columns: table.columns.map(({ name, type, field }) => ({ name, type, field })),
  }));
}

export function tablesText(tables: readonly CopiedTable[]): string {
  const blocks = tables.map(({ name, rows, columns }) => {
    const width = Math.min(MAX_PADDING, Math.max(...columns.map((column) => column.name.length)));
    const lines = columns.map((column) =>
      `  ${printable(column.name).padEnd(width)}  ${column.type}`.trimEnd(),
    );
    return [`${printable(name)} (${rowsText(rows)})`, ...lines].join('\n');
  });
  return blocks.join('\n\n') || 'There are no tables.';
}

function cellOf(value: SqlValue): string {
  if (value instanceof Uint8Array) return `x'${Buffer.from(value).toString('hex')}'`;
  return value === null ? 'NULL' : printable(`${value}`);
}

/** Measuring is slow, and most cells are ASCII. */
function widthOf(cell: string): number {
  return /^[ -~]*$/.test(cell) ? cell.length : stringWidth(cell);
}
