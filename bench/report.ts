import { appendFileSync } from 'node:fs';
import type { Kind, Network } from './ring.js';

/** A comparison over one kind of network. */
export interface Contest {
  readonly network: Network;
  /** The sizes of the rings. */
  readonly nodes: readonly number[];
  readonly kinds: readonly Kind[];
  /** The sizes of the messages in bytes. */
  readonly sizes: readonly number[];
}

interface Case {
  readonly network: Network;
  readonly nodes: number;
  readonly kind: Kind;
}

export interface Result extends Case {
  readonly size: number;
  readonly messagesPerSecond: number;
  readonly megabytesPerSecond: number;
  /** The processor time in seconds that the sender's daemon needs for each GB of messages. */
  readonly cpuPerGigabyte: number;
}

export interface Percentiles {
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
}

/** The round trip of a message in microseconds, back to back. */
export interface Latency extends Case, Percentiles {}

export function percentiles(samples: readonly number[]): Percentiles {
  const sorted = [...samples].sort((a, b) => a - b);
  const at = (share: number): number => sorted[Math.floor(sorted.length * share)]!;
  return { p50: at(0.5), p90: at(0.9), p99: at(0.99) };
}

/** The figure of each column, by the names of the rows. */
export type Rows<Column> = ReadonlyMap<string, (column: Column) => number | undefined>;

/** Appends a table to the file `$BENCH_FIGURES`, from which `manual.ts` collects the figures of the manual. */
export function saveTable<Column extends string>(
  title: string,
  columns: readonly Column[],
  rows: Rows<Column>,
): void {
  const file = process.env['BENCH_FIGURES'];
  if (file === undefined) return;
  const figures = [...rows].map(([name, of]) => [
    name,
    Object.fromEntries(columns.map((column) => [column, of(column)])),
  ]);
  appendFileSync(file, `${JSON.stringify([title, Object.fromEntries(figures)])}\n`);
}

/** Prints a table in Markdown, with the ratios to the first column. */
export function printTable<Column extends string>(
  title: string,
  head: string,
  columns: readonly Column[],
  rows: Rows<Column>,
): void {
  saveTable(title, columns, rows);
  print(`\n${title} (ratio to ${columns[0]})`);
  print(row([head, ...columns]));
  print(row(['---', ...columns.map(() => '---')]));
  for (const [name, of] of rows)
    print(
      row([name, ...columns.map((column, i) => cell(of(column), i === 0 ? undefined : of(columns[0]!)))]),
    );
}

/** Prints the medians of all rounds. */
export function printTables(
  contests: readonly Contest[],
  results: readonly Result[],
  latencies: readonly Latency[],
): void {
  for (const { network, nodes: counts, kinds, sizes } of contests) {
    for (const nodes of counts) {
      const where = `${network}, ${nodes} node${nodes > 1 ? 's' : ''}`;
      const here = <T extends Case>(of: readonly T[], kind: Kind): T[] =>
        of.filter((one) => one.network === network && one.nodes === nodes && one.kind === kind);
      const table = (title: string, head: string, rows: Rows<Kind>): void =>
        printTable(`${where}: ${title}`, head, kinds, rows);
      const bySize = (of: (result: Result) => number) =>
        new Map(
          sizes.map((size) => [
            `${size}`,
            (kind: Kind) =>
              median(
                here(results, kind)
                  .filter((result) => result.size === size)
                  .map(of),
              ),
          ]),
        );
      table(
        'messages a second',
        'bytes',
        bySize((result) => result.messagesPerSecond),
      );
      table(
        'MB a second',
        'bytes',
        bySize((result) => result.megabytesPerSecond),
      );
      table(
        "processor seconds of the sender's daemon a GB",
        'bytes',
        bySize((result) => result.cpuPerGigabyte),
      );
      if (latencies.length === 0) continue;
      const shares = ['p50', 'p90', 'p99'] as const;
      table(
        'microseconds of a round trip of 64 bytes, back to back',
        'percentile',
        new Map(
          shares.map((share) => [share, (kind) => median(here(latencies, kind).map((one) => one[share]))]),
        ),
      );
    }
  }
}

function cell(own: number | undefined, base: number | undefined): string {
  if (own === undefined) return '';
  const text = own < 100 ? `${Number(own.toPrecision(3))}` : `${Math.round(own)}`;
  if (base === undefined) return text;
  const ratio = own / base;
  return `${text} (${ratio < 0.1 ? ratio.toPrecision(2) : ratio.toFixed(2)})`;
}

export function median(list: readonly number[]): number | undefined {
  const sorted = [...list].sort((a, b) => a - b);
  const middle = sorted.length / 2;
  if (sorted.length === 0) return undefined;
  return Number.isInteger(middle) ? (sorted[middle - 1]! + sorted[middle]!) / 2 : sorted[Math.floor(middle)];
}

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function row(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`;
}
