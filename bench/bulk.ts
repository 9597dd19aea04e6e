/*
 * Times the tasks that visit every row of a table, on one durable member and on one PostgreSQL server. The table holds
 * orders and has two indexes. The CPU time is the sum for the server and its command-line client.
 *
 * usage: npm run bench -- bulk [--rows 100000 --rounds 1 --times text,dates --before CHECKOUT]
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '@coterie/test-support';
import { timesOfCoterie } from './bulk/coterie.js';
import { timesOfPostgres } from './bulk/postgres.js';
import { TASKS, type Times } from './bulk/tasks.js';
import { median, printTable } from './report.js';
import { entryOf, type Entry } from './rows/orders.js';

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '1' },
    // How Coterie's rows hold their two times. PostgreSQL's documents always hold them as text.
    times: { type: 'string', default: 'text,dates' },
    before: { type: 'string' },
  },
});
const rows = Number(values.rows);
const entriesOf = (hasDates: boolean): Entry[] =>
  Array.from({ length: rows }, (_, number) => entryOf(number, rows, hasDates));

const products = new Map([['PostgreSQL', () => timesOfPostgres(entriesOf(false))]]);
for (const times of values.times.split(','))
  for (const [name, checkout] of Object.entries({ Before: values.before, Coterie: ROOT }))
    if (checkout !== undefined)
      products.set(`${name}, ${times}`, () =>
        timesOfCoterie(entriesOf(times === 'dates'), resolve(checkout)),
      );

const results = new Map<string, Times[]>();
for (let round = 0; round < Number(values.rounds); round++)
  for (const [name, measure] of products) results.set(name, [...(results.get(name) ?? []), await measure()]);
printTable(
  `${rows} rows: microseconds of CPU time for each row`,
  'Task',
  [...products.keys()],
  new Map(
    TASKS.map((task) => [task, (name) => median(results.get(name)!.map((ms) => (1000 * ms[task]) / rows))]),
  ),
);
