/*
 * Runs the benchmarks whose tables the manual and the README show, and saves their figures in bench/figures.json.
 * `npm run docs` then writes the tables. After an interruption, `--resume` skips the benchmarks that have finished.
 *
 * usage: npm run bench -- manual [--resume]
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '@coterie/test-support';
import { command } from './reads/postgres.js';
import { print } from './report.js';
import { run } from './run.js';

/** The arguments of `npm run bench`, by the names under which scripts/docs/performance.mjs reads the figures. */
const RUNS: Readonly<Record<string, string>> = {
  reads: 'reads --seconds 0.7',
  latency: 'reads --only lone --accounts 200',
  rows: 'rows --rounds 3',
  bulk: 'bulk --rounds 3',
  web: 'web --only Redis,adapters,Redis-durable,durable --rounds 3 --seconds 5',
  jobs: 'jobs',
  http: 'http --parts etcd --loads writes,reads,leased,lone --seconds 1.5 --rounds 7 --warm-up 5',
  killed: 'side-by-side --parts failover --nodes 3,5 --rounds 1',
  unplugged: 'sick --faults dead --seconds 15',
  unpluggedLeader: 'sick --faults dead --seconds 15 --leader',
  messages:
    'side-by-side --parts throughput --networks knet,knet-aes256 --nodes 3 --sizes 64,1600,8000,200000 --only corosync,native,native-c --seconds 1 --rounds 3',
};
const FOLDER = join(ROOT, 'build/bench/manual');

const versionOf = (...[program, ...args]: [string, ...string[]]): string =>
  /\d+(\.\d+)+/.exec(run(program, ...args))![0];
const rounded = (_key: string, value: unknown): unknown =>
  typeof value === 'number' ? Number(value.toPrecision(3)) : value;

/** Returns the figures by table, row and column. */
function measure(name: string, line: string): Record<string, unknown> {
  const [file, unfinished] = [join(FOLDER, name), join(FOLDER, 'unfinished')];
  if (!existsSync(file)) {
    print(`\n${line}`);
    const [benchmark, ...args] = line.split(' ');
    rmSync(unfinished, { force: true });
    execFileSync(process.execPath, [join(ROOT, `bench/dist/${benchmark}.js`), ...args], {
      stdio: 'inherit',
      env: { ...process.env, BENCH_FIGURES: unfinished },
    });
    renameSync(unfinished, file);
  }
  const tables = readFileSync(file, 'utf8').trim().split('\n');
  return Object.fromEntries(tables.map((table) => JSON.parse(table, rounded) as [string, unknown]));
}

const { values } = parseArgs({ options: { resume: { type: 'boolean' } } });
// These commands come first, so that a missing product fails the run before it has measured anything.
const versions = {
  'Node.js': process.versions.node,
  corosync: versionOf('corosync', '-v'),
  etcd: versionOf('etcd', '--version'),
  Redis: versionOf('redis-server', '--version'),
  PostgreSQL: versionOf(...command('postgres', '--version')),
};
if (!values.resume) rmSync(FOLDER, { recursive: true, force: true });
mkdirSync(FOLDER, { recursive: true });
const runs = Object.entries(RUNS).map(([name, line]) => [name, { line, tables: measure(name, line) }]);
const figures = {
  cores: cpus().length,
  processor: cpus()[0]!.model,
  versions,
  runs: Object.fromEntries(runs),
};
writeFileSync(join(ROOT, 'bench/figures.json'), `${JSON.stringify(figures, null, 2)}\n`);
print('\nThe figures are in bench/figures.json. Run `npm run format` and `npm run docs`.');
