import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { median, printTable } from '../report.js';
import { Members } from './members.js';

const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
const STATEMENT = 'SELECT status, count(*), sum(total) FROM orders GROUP BY status';
const REPORT_USAGE = `data:text/javascript,import { writeSync } from 'node:fs';
  process.on('exit', () => writeSync(3, JSON.stringify(process.resourceUsage())));`;
const CALLERS = 256;
/** The short log has this share of the changes. By then nearly all rows have changed, and each takes its memory. */
const SHORT = 0.3;
const COLUMNS = ['--backup', '--at', '--at, first backup only'] as const;
type Column = (typeof COLUMNS)[number];

interface Run {
  readonly milliseconds: number;
  readonly mebibytes: number;
  readonly output: string;
}

/** Without its later backups, the archive has to replay its whole log, which is the worst case. */
export async function measureReading(
  folder: string,
  rounds: number,
  rows: number,
  changes: number,
): Promise<void> {
  const sources = new Map<string, Record<Column, string[]>>();
  {
    await using members = new Members();
    await members.start(folder, 1);
    await members.write({ command: 'place', rows, writes: rows, callers: CALLERS });
    let written = 0;
    for (const total of [Math.round(SHORT * changes), changes]) {
      written += await members.write({ command: 'pay', rows, writes: total - written, callers: CALLERS });
      sources.set(`${total}`, saveSources(folder, join(folder, `after-${total}`)));
    }
  }
  const results = new Map<string, Record<Column, Run>[]>();
  for (const [row, flags] of sources) {
    const round = (): Record<Column, Run> => {
      const runs = COLUMNS.map((column) => [column, query(flags[column])] as const);
      if (new Set(runs.map(([, { output }]) => output)).size > 1) throw new Error('the answers differ');
      return Object.fromEntries(runs) as Record<Column, Run>;
    };
    results.set(row, Array.from({ length: rounds }, round));
  }
  const print = (what: string, field: 'milliseconds' | 'mebibytes'): void => {
    const figures = [...results].map(
      ([row, runs]) => [row, (column: Column) => median(runs.map((run) => run[column][field]))] as const,
    );
    printTable(`${what} of coterie sql with ${rows} rows`, 'changes', COLUMNS, new Map(figures));
  };
  print('milliseconds of CPU time', 'milliseconds');
  print('MiB of peak memory', 'mebibytes');
}

/** Writes a backup and two copies of the archive, and returns the flags that read them. */
function saveSources(folder: string, prefix: string): Record<Column, string[]> {
  const [backup, whole, bare] = [`${prefix}.backup`, `${prefix}-whole`, `${prefix}-bare`];
  // With --at, the node first completes its archive.
  for (const args of [[backup], [`${prefix}.unused`, '--at', 'latest']])
    execFileSync(process.execPath, [CLI, 'backup', ...args, '--run-dir', join(folder, 'run-0')], {
      stdio: 'pipe',
    });
  for (const copy of [whole, bare]) cpSync(join(folder, '0/archive'), copy, { recursive: true });
  const names = readdirSync(bare, { recursive: true, encoding: 'utf8' }).sort();
  for (const name of names.filter((each) => /^shop\/.*\.backup$/.test(each)).slice(1))
    rmSync(join(bare, name));
  const at = ['--at', 'latest', '--archive'];
  return {
    '--backup': ['--backup', backup],
    '--at': [...at, whole],
    '--at, first backup only': [...at, bare],
  };
}

function query(flags: readonly string[]): Run {
  const args = ['--import', REPORT_USAGE, CLI, 'sql', 'shop', STATEMENT, ...flags];
  const { status, stdout, stderr, output } = spawnSync(process.execPath, args, {
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`coterie sql has failed: ${stderr}`);
  const { userCPUTime, systemCPUTime, maxRSS } = JSON.parse(output[3]!) as NodeJS.ResourceUsage;
  return { milliseconds: (userCPUTime + systemCPUTime) / 1000, mebibytes: maxRSS / 1024, output: stdout };
}
