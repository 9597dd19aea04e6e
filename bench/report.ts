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

export const LOADS = ['200/s, fresh daemons', '200/s', 'back to back'] as const;
export type Load = (typeof LOADS)[number];

/** The round trip of a message in microseconds. */
export interface Latency extends Case {
  readonly load: Load;
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
}

/** Prints the medians of all rounds, with their ratios to corosync's. */
export function printTables(
  contests: readonly Contest[],
  results: readonly Result[],
  latencies: readonly Latency[],
): void {
  for (const { network, nodes: counts, kinds: compared, sizes } of contests) {
    for (const nodes of counts) {
      const where = `${network}, ${nodes} node${nodes > 1 ? 's' : ''}`;
      const here = <T extends Case>(of: readonly T[], kind: Kind): T[] =>
        of.filter((one) => one.network === network && one.nodes === nodes && one.kind === kind);
      const bare: readonly Kind[] = here(results, 'bare').length > 0 ? ['bare'] : [];
      const kinds = [...compared, ...bare];
      const table = (
        title: string,
        head: string,
        lines: ReadonlyMap<string, (kind: Kind) => number | undefined>,
      ): void => {
        print(`\n${where}: ${title} (ratio to corosync)`);
        print(row([head, ...kinds]));
        print(row(['---', ...kinds.map(() => '---')]));
        for (const [name, of] of lines) print(row([name, ...kinds.map((kind) => cell(kind, of))]));
      };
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
      for (const load of LOADS) {
        const some = latencies.filter((one) => one.load === load);
        if (some.length === 0) continue;
        const shares = ['p50', 'p90', 'p99'] as const;
        table(
          `microseconds of a round trip of 64 bytes, ${load}`,
          'percentile',
          new Map(
            shares.map((share) => [share, (kind) => median(here(some, kind).map((one) => one[share]))]),
          ),
        );
      }
    }
  }
}

function cell(kind: Kind, of: (kind: Kind) => number | undefined): string {
  const own = of(kind);
  const theirs = of('corosync');
  if (own === undefined) return '';
  const text = own < 100 ? `${Number(own.toPrecision(3))}` : `${Math.round(own)}`;
  return kind === 'corosync' || theirs === undefined ? text : `${text} (${(own / theirs).toFixed(2)})`;
}

function median(list: readonly number[]): number | undefined {
  const sorted = [...list].sort((a, b) => a - b);
  const middle = sorted.length / 2;
  if (sorted.length === 0) return undefined;
  return Number.isInteger(middle) ? (sorted[middle - 1]! + sorted[middle]!) / 2 : sorted[Math.floor(middle)];
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function row(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`;
}
