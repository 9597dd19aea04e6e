import type { LineError } from './json-values.js';
import { rowsText } from './progress.js';

const MAX_KINDS = 100;
const MAX_LINES = 10;

interface Kind {
  first: LineError;
  count: number;
  /** The lowest lines, in order. */
  lines: number[];
}

/** Collects the faults of a dry run by kind, in bounded memory. */
export class BadRows {
  /** The number of rows. */
  count = 0;
  private readonly kinds = new Map<string, Kind>();
  /** The number of faults whose kinds are not listed. */
  private others = 0;

  /** Adds the faults of one row. */
  add(...errors: readonly LineError[]): void {
    this.count++;
    const counted = new Set<string>();
    for (const error of errors) {
      const name = error.kind ?? kindOf(error.message);
      if (!counted.has(name)) this.addKind(name, error);
      counted.add(name);
    }
  }

  /** Describes each kind by its first row, followed by the lines of the others. */
  report(file: string): string[] {
    const kinds = [...this.kinds.values()].sort((a, b) => a.first.line - b.first.line);
    return [
      ...kinds.flatMap(({ first, count, lines }) => [
        `${file}, line ${first.line}: ${first.message}`,
        ...(count === 1
          ? []
          : [
              `  ${rowsText(count)} of this kind, on lines ${lines.join(', ')}${count > MAX_LINES ? ' and later' : ''}`,
            ]),
      ]),
      ...(this.others > 0 ? [`Faults of other kinds: ${this.others}`] : []),
    ];
  }

  private addKind(name: string, error: LineError): void {
    if (!this.kinds.has(name) && this.kinds.size === MAX_KINDS) return void this.others++;
    const kind = this.kinds.get(name) ?? { first: error, count: 0, lines: [] };
    this.kinds.set(name, kind);
    kind.count++;
    if (error.line < kind.first.line) kind.first = error;
    kind.lines = [...kind.lines, error.line].sort((a, b) => a - b).slice(0, MAX_LINES);
  }
}

/** Messages are of one kind if they differ only in keys, values and positions. The path of a field counts. */
function kindOf(message: string): string {
  return message.replaceAll(/(?<!field )"(?:[^"\\]|\\.)*"|'[^']*'|(?<![a-z_])-?\d[\d.]*/gi, '');
}
