/*
 * Measures what query threads cost a member, and what engines cost each other there. Each program is a new process
 * with one member, and the checkouts take turns.
 *
 * usage: npm run bench -- query-threads [--before CHECKOUT] [--parts start,load,runaway] [--rounds 3]
 */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import * as programs from './query-threads/programs.js';
import { median, printTable } from './report.js';
import { run } from './run.js';

interface Part {
  readonly title: string;
  readonly sources: readonly string[];
  readonly flags?: readonly string[];
}

const PARTS: Readonly<Record<string, Part>> = {
  start: {
    title: 'a ready member with ten rows in each engine',
    sources: [
      programs.importOf(import.meta.resolve('fastify')),
      programs.EMPTY_THREAD,
      programs.FIRST_QUERIES,
      programs.FURTHER_ENGINES,
    ],
  },
  load: { title: "the queries of a member's program", sources: [programs.LOAD] },
  runaway: {
    title: "milliseconds of the slowest query or watch beside another engine's mistake",
    sources: programs.MISTAKES.map(programs.runaway),
    // The default heap would not fill up in time.
    flags: ['--max-old-space-size=128'],
  },
};

const { values } = parseArgs({
  options: {
    before: { type: 'string' },
    parts: { type: 'string', default: 'start' },
    rounds: { type: 'string', default: '3' },
  },
});
const checkouts = { ...(values.before !== undefined && { before: resolve(values.before) }), now: ROOT };
const columns = Object.keys(checkouts);
const folder = temporaryFolder('coterie-query-threads-');

function measure({ title, sources, flags = [] }: Part): void {
  const samples: { row: string; column: string; value: number }[] = [];
  for (let round = 0; round < Number(values.rounds); round++)
    for (const source of sources)
      for (const column of columns) {
        const file = join(folder, column, 'program.mjs');
        writeFileSync(file, source);
        const figures = JSON.parse(run(process.execPath, ...flags, file)) as Record<string, number>;
        for (const [row, value] of Object.entries(figures)) samples.push({ row, column, value });
      }
  const medianOf = (row: string) => (column: string) =>
    median(samples.filter((each) => each.row === row && each.column === column).map(({ value }) => value));
  const rows = new Map(samples.map(({ row }) => [row, medianOf(row)]));
  printTable(`Node.js ${process.version}: ${title}`, '', columns, rows);
}

try {
  for (const [column, checkout] of Object.entries(checkouts)) {
    mkdirSync(join(folder, column, 'node_modules'), { recursive: true });
    symlinkSync(checkout, join(folder, column, 'node_modules/coterie'));
    for (let number = 0; number < programs.ENGINES; number++)
      writeFileSync(join(folder, column, `engine-${number}.mjs`), programs.engineSource(number));
  }
  for (const name of values.parts.split(',')) {
    const part = PARTS[name];
    if (part === undefined) throw new Error(`--parts takes ${Object.keys(PARTS).join(', ')}`);
    measure(part);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
