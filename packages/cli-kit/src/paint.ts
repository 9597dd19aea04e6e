import { styleText } from 'node:util';
import stringWidth from 'string-width';

/** Files and programs that read the output get no colours. */
const coloured = process.stdout.isTTY && process.stderr.isTTY && !process.env['NO_COLOR'];

type Style = Parameters<typeof styleText>[0];

function painter(style: Style): (text: string) => string {
  return coloured ? (text) => styleText(style, text) : (text) => text;
}

export const paint = {
  good: painter('green'),
  bad: painter('red'),
  warn: painter('yellow'),
  title: painter('bold'),
  quiet: painter('gray'),
};

/**
 * Formats rows of cells as the lines of a table. Each column is as wide as its widest cell, and no padding follows the
 * last column.
 * @param numbers the index of the first right-aligned column. All later columns are right-aligned too.
 */
export function columns(rows: readonly (readonly string[])[], indent = '  ', numbers = Infinity): string[] {
  const widths: number[] = [];
  for (const row of rows) row.forEach((cell, i) => (widths[i] = Math.max(widths[i] ?? 0, stringWidth(cell))));
  return rows.map((row) => {
    const cells = row.map((cell, i) => {
      const width = widths[i] ?? 0;
      if (i >= numbers) return cell.padStart(width);
      return i === row.length - 1 ? cell : cell + ' '.repeat(width - stringWidth(cell));
    });
    return `${indent}${cells.join('  ')}`.trimEnd();
  });
}
