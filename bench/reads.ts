/*
 * Reads and durable transfers beside Redis and PostgreSQL, each with three copies of the accounts on this machine. The
 * products take turns for each row of the result.
 *
 * usage: npm run bench -- reads [--seconds 1 --rounds 3 --accounts 100000 --only transfer --folder /var/tmp]
 */
import { cpus, loadavg } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startCoterie } from './reads/coterie.js';
import { startPostgres } from './reads/postgres.js';
import { startRedis } from './reads/redis.js';
import type { Session, Store } from './reads/store.js';
import { printTable } from './report.js';
import { nameOf } from './transactions/banks.js';

const CALLERS = 64;
const WARM_UP_ROUNDS = 2;
/** The time for which each product has served one caller when its transfers count as warm. */
const WARM_MS = 30_000;
/** The most accounts after whose load a member still counts as fresh. */
const FRESH_ACCOUNTS = 200;

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '3' },
    accounts: { type: 'string', default: '100000' },
    only: { type: 'string', default: '' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const accounts = Number(values.accounts);
const roundMs = 1000 * Number(values.seconds);
const rounds = Number(values.rounds);

const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1]!;
const anyNumber = (): number => Math.floor(Math.random() * accounts);
const anyName = (): string => nameOf(anyNumber());

function transfer(session: Session): Promise<unknown> {
  const from = anyNumber();
  return session.transfer(nameOf(from), nameOf((from + 1 + (anyNumber() % (accounts - 1))) % accounts));
}

/** The median in microseconds. Between two calls the event loop turns, as in a server. */
async function latency(call: () => Promise<unknown>): Promise<number> {
  const samples: number[] = [];
  for (const end = performance.now() + roundMs; performance.now() < end; await setImmediate()) {
    const start = performance.now();
    await call();
    samples.push(1000 * (performance.now() - start));
  }
  return median(samples);
}

/** Transfers a second. */
async function rate(writers: readonly Session[]): Promise<number> {
  const start = performance.now();
  let count = 0;
  await Promise.all(
    writers.map(async (writer) => {
      for (; performance.now() < start + roundMs; count++) await transfer(writer);
    }),
  );
  return (1000 * count) / (performance.now() - start);
}

async function beside(load: () => Promise<unknown>, measure: () => Promise<number>): Promise<number> {
  const state = { isMeasuring: true };
  const loop = (async () => {
    while (state.isMeasuring) await load();
  })();
  const figure = await measure();
  state.isMeasuring = false;
  await loop;
  return figure;
}

/** Undefined: the column has no such figure. */
type Row = (reader: Session, store: Store, column: string) => Promise<number> | undefined;
/** All ways to read Coterie have the same writes. */
const hasOwnWrites = (column: string): boolean => !column.startsWith('independent') && column !== 'socket';

/** The row that comes before any load. Loading many accounts warms a member up too, so it is then left out. */
const FIRST_TITLE = 'a lone transfer, µs';
const loneTransfer: Row = (_, store, column) =>
  hasOwnWrites(column) ? store.writers(1).then(([writer]) => latency(() => transfer(writer!))) : undefined;

const ROWS: Readonly<Record<string, Row>> = {
  'read one row, µs': (reader) => latency(() => reader.read(anyName())),
  'the same beside one writer, µs': async (reader, store) => {
    const [writer] = await store.writers(1);
    return beside(
      () => transfer(writer!),
      () => latency(() => reader.read(anyName())),
    );
  },
  'a range of 50 rows, µs': (reader) => latency(() => reader.range(anyName())),
  'the sum of all rows, µs': (reader) => latency(() => reader.sum()),
  'the sum of all rows with fields, µs': ({ sum, sumOfField = sum }) => latency(sumOfField),
  'transfers a second, 1 caller beside repeated sums': (reader, store, column) =>
    column.endsWith('inline')
      ? undefined
      : beside(
          () => reader.sum(),
          () => store.writers(1).then(rate),
        ),
  [`transfers a second, ${CALLERS} callers on one node`]: (_, store, column) =>
    hasOwnWrites(column) ? store.writers(CALLERS).then(rate) : undefined,
  [`transfers a second, ${CALLERS} callers on all nodes`]: (_, store, column) =>
    hasOwnWrites(column) ? store.writers(CALLERS, { onAllNodes: true }).then(rate) : undefined,
  'one transfer after that load, µs': loneTransfer,
};

await using coterie = await startCoterie(values.folder, accounts);
await using redis = await startRedis(values.folder, accounts);
await using postgres = await startPostgres(values.folder, accounts);
const columns = [coterie, redis, postgres].flatMap((store) =>
  Object.entries(store.readers).map(([name, reader]) => ({ name, reader, store })),
);
console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}; medians of ${rounds} rounds`);

/** For each column, the figure of each round. */
async function measure(row: Row, count: number): Promise<number[][]> {
  const figures = columns.map((): number[] => []);
  for (let round = 0; round < count; round++)
    for (const [at, { name, reader, store }] of columns.entries()) {
      const figure = await row(reader, store, name);
      if (figure !== undefined) figures[at]!.push(figure);
    }
  return figures;
}

/** The medians of the rounds from `first` on, by column. */
function medians(figures: readonly number[][], first: number): Record<string, number> {
  return Object.fromEntries(
    columns.flatMap(({ name }, at) => {
      const counted = figures[at]!.slice(first, first + rounds);
      return counted.length === 0 ? [] : [[name, Number(median(counted).toPrecision(3))]];
    }),
  );
}

const table: Record<string, Record<string, number>> = {};
if (accounts <= FRESH_ACCOUNTS && FIRST_TITLE.includes(values.only)) {
  const firstWarm = Math.ceil(WARM_MS / roundMs);
  const figures = await measure(loneTransfer, firstWarm + rounds);
  table[`${FIRST_TITLE}, fresh`] = medians(figures, 0);
  table[`${FIRST_TITLE}, warm`] = medians(figures, firstWarm);
}
for (const [title, row] of Object.entries(ROWS).filter(([each]) => each.includes(values.only)))
  table[title] = medians(await measure(row, WARM_UP_ROUNDS + rounds), WARM_UP_ROUNDS);
printTable(
  'Reads and transfers',
  '',
  columns.map(({ name }) => name),
  new Map(Object.entries(table).map(([title, row]) => [title, (name: string) => row[name]])),
);
console.log(`load average ${loadavg()[0]!.toFixed(1)}`);
