/*
 * Measures how long an author waits after saving a file under `coterie dev --watch`, in a generated engine on three
 * nodes. The floor is the compiler alone, for the same kind of edit. The CPU time is that of all processes during the
 * wait.
 *
 * usage: npm run bench -- saves [--saves 3] [--pause 4000] [--before CHECKOUT]
 */
import { execFileSync, spawn } from 'node:child_process';
import { appendFileSync, rmSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { ROOT, until } from '@coterie/test-support';
import { MemberProgram, PATIENCE } from '@coterie/test-support/members/member-program';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { descendantsTime } from './processor-time.js';
import { median, printTable } from './report.js';

type Times = { readonly clock: number; readonly cpu: number };

const { values } = parseArgs({
  options: {
    saves: { type: 'string', default: '3' },
    // The milliseconds for which the author edits between two saves.
    pause: { type: 'string', default: '4000' },
    before: { type: 'string' },
  },
});
const checkouts: Record<string, string> = {
  ...(values.before !== undefined && { before: resolve(values.before) }),
  now: ROOT,
};

async function timed(work: () => unknown): Promise<Times> {
  const [clock, cpu] = [performance.now(), descendantsTime()];
  await work();
  return { clock: performance.now() - clock, cpu: descendantsTime() - cpu };
}

async function measure(checkout: string): Promise<Record<string, Times[]>> {
  const workshop = new Workshop();
  const modules = join(workshop.folder, 'node_modules');
  rmSync(modules);
  symlinkSync(join(checkout, 'node_modules'), modules);
  const cwd = workshop.generate('engine', 'limiter');
  let edits = 0;
  const edit = (): void => appendFileSync(join(cwd, 'src/engine.ts'), `export const edit${++edits} = 0;\n`);
  const { COTERIE_RUN_DIR: _, ...env } = process.env;
  const program = join(checkout, 'packages/cli/bin/coterie.js');
  const dev = new MemberProgram(spawn(process.execPath, [program, 'dev', '--watch'], { cwd, env }));
  const ready = (): Promise<void> =>
    until(
      () => dev.all(/^(Ready in) /gm).length > edits,
      () => dev.said,
      PATIENCE,
    );
  try {
    const first = await timed(ready);
    const saves: Times[] = [];
    while (saves.length < Number(values.saves)) {
      await sleep(Number(values.pause));
      saves.push(await timed(() => (edit(), ready())));
    }
    dev.child.kill('SIGINT');
    await dev.ended();
    edit();
    const floor = await timed(() => execFileSync(join(modules, '.bin/tsc'), ['-b'], { cwd }));
    return { 'the first start': [first], 'a save': saves, 'the compiler alone': [floor] };
  } finally {
    dev.child.kill('SIGINT');
    await dev.ended();
    workshop.remove();
  }
}

const results: Record<string, Record<string, Times[]>> = {};
for (const [column, checkout] of Object.entries(checkouts)) results[column] = await measure(checkout);
for (const [kind, title] of [
  ['clock', 'milliseconds on the clock'],
  ['cpu', 'milliseconds of CPU time during that wait'],
] as const) {
  const medianOf = (row: string) => (column: string) =>
    median(results[column]![row]!.map((times) => times[kind]));
  const rows = new Map(Object.keys(results['now']!).map((row) => [row, medianOf(row)]));
  printTable(`Node.js ${process.version}: ${title}`, 'wait for', Object.keys(checkouts), rows);
}
