import type { LineError } from './json-values.js';
import { rowsText } from './progress.js';

const MAX_KINDS = 50;
const MAX_LINES = 10;

interface Kind {
  first: LineError;
  count: number;
  /** The lowest lines, in order. */
  lines: number[];
}

/** Collects the faults of a dry run by kind, in bounded memory. */
export class BadRows {
  count = 0;
  private readonly kinds = new Map<string, Kind>();

  add(error: LineError): void {
    this.count++;
    const name = error.kind ?? kindOf(error.message);
    const kind = this.kinds.get(name) ?? { first: error, count: 0, lines: [] };
    if (kind.count++ === 0 && this.kinds.size < MAX_KINDS) this.kinds.set(name, kind);
    if (error.line < kind.first.line) kind.first = error;
    kind.lines = [...kind.lines, error.line].sort((a, b) => a - b).slice(0, MAX_LINES);
  }

  /** Describes each kind by its first row, followed by the lines of the others. */
  report(file: string): string[] {
    const kinds = [...this.kinds.values()].sort((a, b) => a.first.line - b.first.line);
    const others = this.count - kinds.reduce((sum, { count }) => sum + count, 0);
    return [
      ...kinds.flatMap(({ first, count, lines }) => [
        `${file}, line ${first.line}: ${first.message}`,
        ...(count === 1
          ? []
          : [
              `  ${rowsText(count)} of this kind, on lines ${lines.join(', ')}${count > MAX_LINES ? ' and later' : ''}`,
            ]),
      ]),
      ...(others > 0 ? [`${rowsText(others)} with other faults`] : []),
    ];
  }
}

/** Messages are of one kind if they differ only in keys, values and positions. The path of a field counts. */
function kindOf(message: string): string {
  return message.replaceAll(/(?<!field )"(?:[^"\\]|\\.)*"|'[^']*'|(?<![a-z_])-?\d[\d.]*/gi, '');
}
