/*
 * Measures the round trip of 64 bytes by the time since three daemons have formed their ring, at 2 and at 200 messages
 * a second. `--warm-up` adds a column whose ring has carried so many messages first, which shows what a warm-up could
 * gain.
 *
 * usage: npm run bench -- fresh [--seconds 35] [--rates 2,200] [--warm-up 3000] [--before CHECKOUT]
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';
import { percentiles, printTable } from './report.js';
import { Ring, type Kind } from './ring.js';
import { run } from './run.js';
import { whileRunning } from './running.js';

/** The mode of the client for each rate. */
const MODES: Readonly<Record<string, string>> = { 2: 'sparse', 200: 'paced' };
/** The seconds at which the rows begin. */
const WINDOWS = [0, 5, 10, 20, 40];

type Column = Kind | 'warmed up';

interface Sample {
  readonly second: number;
  readonly microseconds: number;
}

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '35' },
    rates: { type: 'string', default: '2,200' },
    'warm-up': { type: 'string' },
    before: { type: 'string' },
  },
});
const seconds = Number(values.seconds);
const rates = values.rates.split(',').map(Number);
if (!rates.every((rate) => rate in MODES)) throw new Error('--rates takes 2 and 200');
const columns: Column[] = ['corosync', 'native-c'];
if (values.before !== undefined) columns.push('before');
if (values['warm-up'] !== undefined) columns.push('warmed up');
const folder = temporaryFolder('coterie-fresh-');
const programs = { client: join(folder, 'cpg-bench'), before: values.before };

function measure(column: Column, rate: number): Promise<Sample[]> {
  return whileRunning(new Ring(column === 'warmed up' ? 'native-c' : column, 'knet', 3, programs), (ring) => {
    if (column === 'warmed up') ring.measure('latency', '64', values['warm-up']!);
    let next = 0;
    return ring.measure(MODES[rate]!, '64', `${seconds * rate}`).microseconds.map((microseconds) => {
      const second = next;
      next += microseconds / 1e6 + 1 / rate;
      return { second, microseconds };
    });
  });
}

try {
  const source = fileURLToPath(new URL('../clients/cpg-bench.c', import.meta.url));
  run('cc', '-O2', '-o', programs.client, source, '-lcpg');
  for (const rate of rates) {
    const samples = new Map<Column, Sample[]>();
    for (const column of columns) samples.set(column, await measure(column, rate));
    const rows = new Map<string, (column: Column) => number>();
    for (const share of ['p50', 'p99'] as const) {
      for (const [i, from] of WINDOWS.filter((second) => second < seconds).entries()) {
        const to = Math.min(WINDOWS[i + 1] ?? seconds, seconds);
        // Of 100 samples or fewer, p99 is the largest.
        const name = share === 'p99' && (to - from) * rate <= 100 ? 'maximum' : share;
        rows.set(`${from} to ${to}, ${name}`, (column) => {
          const within = samples.get(column)!.filter(({ second }) => second >= from && second < to);
          return percentiles(within.map(({ microseconds }) => microseconds))[share];
        });
      }
    }
    printTable(`microseconds of a round trip at ${rate} messages a second`, 'seconds', columns, rows);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
