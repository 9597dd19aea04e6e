/*
 * The CPU time of every method of tables and indexes, through each interface and beside SQLite. The time includes the
 * client, and all threads of the node. The fixed cost of a call is listed by itself, and subtracted from the other rows.
 *
 * usage: npm run bench -- methods [--rows 1000,1000000 --seconds 0.5 --columns SQLite,member --folder /var/tmp]
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { startMember, withDaemon, type Product } from './methods/products.js';
import { startSqlite } from './methods/sqlite.js';
import * as tickets from './methods/tickets.js';
import { print, printTable } from './report.js';

const BATCH = 100;
const PAGE = 50;

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '1000,1000000' },
    seconds: { type: 'string', default: '0.5' },
    columns: { type: 'string', default: 'SQLite,member,socket,HTTP' },
    folder: { type: 'string', default: '/var/tmp' },
    only: { type: 'string' },
  },
});

interface Result {
  /** The microseconds of each method, for each row that it handles. */
  readonly times: Record<string, number>;
  /** A digest of each query's first answer, which must be the same in all products. */
  readonly answers: Record<string, string>;
}

/** The name of a call, and its arguments. */
type Call = [name: string, ...args: unknown[]];

/** For each method, the rows that one call handles, and the call with a given number. */
function queriesOf(count: number): Record<string, [rows: number, call: (at: number) => Call]> {
  const { keyOf, queueOf, stateOf, timeOf, TICKETS_OF_AGENT, TICKETS_OF_QUEUE } = tickets;
  const any = (at: number): number => tickets.mix(at) % count;
  const early = (at: number): number => any(at) >> 1;
  const some = (at: number, length = BATCH): number[] =>
    Array.from({ length }, (_, n) => any(at * length + n));
  const agents = (at: number): string[] =>
    some(at, BATCH / TICKETS_OF_AGENT).map((number) => tickets.agentOf(number, count));
  return {
    size: [1, () => ['size']],
    get: [BATCH, (at) => ['get', some(at).map(keyOf)]],
    has: [BATCH, (at) => ['has', some(at).map(keyOf)]],
    keys: [TICKETS_OF_QUEUE, (at) => ['keys', queueOf(any(at))]],
    values: [TICKETS_OF_QUEUE, (at) => ['values', queueOf(any(at))]],
    entries: [TICKETS_OF_QUEUE, (at) => ['entries', queueOf(any(at))]],
    'entries in reverse': [TICKETS_OF_QUEUE, (at) => ['reversed', queueOf(any(at))]],
    page: [PAGE, (at) => ['page', keyOf(early(at))]],
    'count of a range': [count / 2, () => ['count', keyOf(count / 2)]],
    'for...of': [count, () => ['iterate']],
    forEach: [count, () => ['forEach']],
    'sum of a field': [count, () => ['sum']],
    'index: get': [BATCH, (at) => ['indexGet', some(at).map(tickets.referenceOf)]],
    'index: all': [BATCH, (at) => ['indexAll', agents(at)]],
    'index: range': [BATCH, (at) => ['indexRange', stateOf(at), timeOf(early(at)), BATCH]],
    'index: page': [PAGE, (at) => ['indexPage', stateOf(at), timeOf(early(at))]],
    'index: count': [count / 4, (at) => ['indexCount', stateOf(at)]],
  };
}

/** HTTP returns a Date as text, and so does `JSON.stringify`. */
const digestOf = (answer: unknown): string =>
  createHash('sha256').update(JSON.stringify(answer)).digest('hex');

async function measure(product: Product, count: number): Promise<Result> {
  const result: Result = { times: {}, answers: {} };
  const usedUs = (): number => {
    const { user, system } = process.cpuUsage();
    return user + system + 1000 * product.otherMs();
  };
  /** Returns the microseconds of one call, from a given number of calls or from as many as fit into the time. */
  const time = async (call: (at: number) => Call, calls?: number): Promise<number> => {
    const [before, end] = [usedUs(), performance.now() + 1000 * Number(values.seconds)];
    let at = 0;
    do await product.call(...call(at++));
    while (calls === undefined ? performance.now() < end : at < calls);
    return (usedUs() - before) / at;
  };
  const warm = async (call: (at: number) => Call): Promise<number> => (await time(call), time(call));
  const batch = (at: number): number[] => Array.from({ length: BATCH }, (_, n) => at * BATCH + n);
  const scattered = (at: number): number[] => batch(at).map((number) => (number * 7919) % count);
  const set = (numbers: number[], minutes = 0): Call => [
    'set',
    numbers.map((number) => {
      const row = tickets.ticketOf(number, count);
      return [tickets.keyOf(number), { ...row, minutes: row.minutes + minutes }];
    }),
  ];

  // Without this work, the figures of a small table would be those of V8's compiler.
  let marks = 0;
  await warm((at) => set(batch(at % 10), marks++));
  await product.call('clear');
  await warm(() => ['nothing']);
  const query = (result.times['fixed cost of a query'] = await warm(() => ['nothing']));
  const command = (result.times['fixed cost of a command'] = await warm(() => ['mark', marks++]));
  const write = (name: string, us: number): void => void (result.times[name] = (us - command) / BATCH);
  write('set a new row', await time((at) => set(batch(at)), count / BATCH));
  for (const [name, [rows, call]] of Object.entries(queriesOf(count))) {
    result.answers[name] = digestOf(await product.call(...call(0)));
    result.times[name] = Math.max(0, (await warm(call)) - query) / rows;
  }
  write('set an existing row', await time((at) => set(scattered(at), ++marks)));
  write('change a row', await time((at) => ['change', scattered(at).map(tickets.keyOf)]));
  const deleted = Math.min(count / 2, 20_000);
  write('delete', await time((at) => ['delete', scattered(at).map(tickets.keyOf)], deleted / BATCH));
  const before = usedUs();
  await product.call('clear');
  assert.equal(await product.call('size'), 0);
  result.times['clear'] = Math.max(0, usedUs() - before - command - query) / (count - deleted);
  return result;
}

async function report(product: Product): Promise<void> {
  print(JSON.stringify(await measure(product, Number(values.rows))));
  await product.close();
}

if (values.only === undefined) {
  const columns = values.columns.split(',');
  for (const rows of values.rows.split(',')) {
    const args = [fileURLToPath(import.meta.url), ...process.argv.slice(2), '--rows', rows, '--only'];
    const results = columns.map(
      (column) =>
        JSON.parse(execFileSync(process.execPath, [...args, column], { encoding: 'utf8' })) as Result,
    );
    for (const { answers } of results) assert.deepEqual(answers, results[0]!.answers);
    const lines = Object.keys(results[0]!.times).map(
      (name) => [name, (column: string) => results[columns.indexOf(column)]!.times[name]] as const,
    );
    printTable(
      `Microseconds of CPU time for each row, among ${rows} rows`,
      'method',
      columns,
      new Map(lines),
    );
  }
} else if (values.only === 'socket' || values.only === 'HTTP') {
  await withDaemon(values.only === 'HTTP', report);
} else {
  const folder = mkdtempSync(join(values.folder, 'coterie-methods-'));
  try {
    await report(values.only === 'SQLite' ? startSqlite(folder) : await startMember(folder));
  } finally {
    rmSync(folder, { recursive: true });
  }
}
