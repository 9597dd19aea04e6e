/*
 * The CPU time of each step of one caller's durable transfer, on three members, and the wake-ups of their threads. It
 * needs root and perf, and V8's symbols, for which it starts itself again.
 *
 * usage: npm run bench -- steps [--seconds 6 --warm-up 10000 --folder /var/tmp]
 */
import { execFile, execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { cpus } from 'node:os';
import { parseArgs, promisify } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';
import { startCoterie } from './reads/coterie.js';
import { readSamples, SAMPLES_PER_SECOND, symbolFile } from './steps/samples.js';
import { stepOf } from './steps/step-of.js';
import { nameOf } from './transactions/banks.js';

const ACCOUNTS = 10_000;
const SYMBOLS = '--perf-basic-prof --interpreted-frames-native-stack';
const COLUMNS = ["caller's node", 'the two others'] as const;

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '6' },
    'warm-up': { type: 'string', default: '10000' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});

type Table = Record<string, Record<string, number>>;

function add(table: Table, row: string, pid: number, amount: number): void {
  const column = COLUMNS[pid === process.pid ? 0 : 1];
  const cells = (table[row] ??= {});
  cells[column] = (cells[column] ?? 0) + amount;
}

function print(title: string, table: Table, calls: number, digits: number): void {
  const total = (cells: Table[string]): number => Object.values(cells).reduce((sum, each) => sum + each, 0);
  const rows = Object.entries(table).sort(([, a], [, b]) => total(b) - total(a));
  const perCall = (cells: Table[string]): object =>
    Object.fromEntries(COLUMNS.map((name) => [name, Number(((cells[name] ?? 0) / calls).toFixed(digits))]));
  console.log(title);
  console.table(Object.fromEntries(rows.map(([row, cells]) => [row, perCall(cells)])));
}

/** Adds how often each thread has been scheduled so far, times `sign`. */
function addWakeUps(table: Table, pids: readonly number[], sign: 1 | -1): void {
  for (const pid of pids)
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const read = (file: string): string => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8');
      add(table, read('comm').trim(), pid, sign * Number(read('schedstat').split(' ')[2]));
    }
}

async function measure(): Promise<void> {
  await using store = await startCoterie(values.folder, ACCOUNTS);
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8');
  const pids = [process.pid, ...children.trim().split(' ').map(Number)];
  const [writer] = await store.writers(1);
  const transfer = (): Promise<unknown> => {
    const from = Math.floor(Math.random() * ACCOUNTS);
    return writer!.transfer(nameOf(from), nameOf((from + ACCOUNTS / 2) % ACCOUNTS));
  };
  for (let done = 0; done < Number(values['warm-up']); done++) await transfer();

  const wakeUps: Table = {};
  addWakeUps(wakeUps, pids, -1);
  const perf = `record -q -a -g -e cpu-clock -F ${SAMPLES_PER_SECOND} -o perf.data -- sleep ${values.seconds}`;
  const state = { isRecording: true };
  const recording = promisify(execFile)('perf', perf.split(' ')).finally(() => (state.isRecording = false));
  const start = performance.now();
  let calls = 0;
  for (; state.isRecording; calls++) await transfer();
  const callMs = (performance.now() - start) / calls;
  addWakeUps(wakeUps, pids, 1);
  await recording;

  const steps: Table = {};
  for (const sample of readSamples('perf.data', pids))
    for (const row of [stepOf(sample), 'sum']) add(steps, row, sample.pid, 1e6 / SAMPLES_PER_SECOND);
  for (const pid of pids) rmSync(symbolFile(pid));
  console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}`);
  // perf samples only while `sleep` runs.
  const sampledCalls = (1000 * Number(values.seconds)) / callMs;
  print(
    `µs of CPU time for a transfer, which takes ${callMs.toFixed(1)} ms on average`,
    steps,
    sampledCalls,
    0,
  );
  print('wake-ups for a transfer', wakeUps, calls, 1);
}

if (process.env['NODE_OPTIONS'] === SYMBOLS) await measure();
else {
  // V8 and perf write their files to the working directory.
  const cwd = temporaryFolder('coterie-steps-');
  const env = { ...process.env, NODE_OPTIONS: SYMBOLS };
  execFileSync(process.execPath, process.argv.slice(1), { cwd, env, stdio: 'inherit' });
  rmSync(cwd, { recursive: true });
}
