/*
 * The CPU time of table operations on realistic rows, beside SQLite. Each product runs in a process of its own, and the
 * time includes all threads of that process. The lowest time of all rounds counts, because other work on the host of a
 * virtual machine can only add to it.
 *
 * usage: npm run bench -- rows [--rows 100000 --rounds 5 --folder /var/tmp]
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { print, printTable } from './report.js';
import { ORDERS_OF_CUSTOMER, TENANTS, entryOf, tenantOf, type Orders } from './rows/orders.js';
import { startCoterie, startSqlite } from './rows/products.js';

const ROWS_PER_CALL = 200;
const COLUMNS = ['SQLite', 'Coterie', 'SQLite with Dates', 'Coterie with Dates'];
type Times = Record<string, number>;

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '5' },
    folder: { type: 'string', default: '/var/tmp' },
    only: { type: 'string' },
  },
});
const count = Number(values.rows);

/** Returns the CPU time of each operation, in microseconds for each row. */
async function measure(orders: Orders, hasDates: boolean): Promise<Times> {
  const times: Times = {};
  const time = async (name: string, work: () => Promise<number>): Promise<void> => {
    const before = process.cpuUsage();
    assert.equal(await work(), count, name);
    const { user, system } = process.cpuUsage(before);
    times[name] = (user + system) / count;
  };
  const inCalls = async <T>(all: T[], call: (part: T[]) => Promise<unknown>): Promise<number> => {
    for (let at = 0; at < all.length; at += ROWS_PER_CALL) await call(all.slice(at, at + ROWS_PER_CALL));
    return all.length;
  };
  const entries = Array.from({ length: count }, (_, number) => entryOf(number, count, hasDates));
  const ids = entries.map(([id]) => id);
  const cents = entries.reduce((sum, [, order]) => sum + order.cents, 0);
  await time('insert', () => inCalls(entries, orders.insert));
  entries.length = 0;
  await time('update one field', () => inCalls(ids, orders.pay));
  await time(`${ORDERS_OF_CUSTOMER} rows by an index`, async () => {
    let rows = 0;
    for (let at = 0; at * ORDERS_OF_CUSTOMER < count; at++)
      rows += (await orders.ofCustomer(`customer-${at}`)).length;
    return rows;
  });
  await time('page through all rows', async () => {
    let rows = 0;
    for (let page = await orders.page(''); page.length > 0; page = await orders.page(page.at(-1)![0]))
      rows += page.length;
    return rows;
  });
  await time('sum of a field', async () => {
    let sum = 0;
    for (let tenant = 0; tenant < TENANTS; tenant++) sum += await orders.sum(tenantOf(tenant));
    assert.equal(sum, cents);
    return count;
  });
  await time('count by an index', async () => {
    let rows = 0;
    for (let tenant = 0; tenant < TENANTS; tenant++) rows += await orders.count(tenantOf(tenant));
    return rows;
  });
  await time('delete', () => inCalls(ids, orders.remove));
  return times;
}

if (values.only === undefined) {
  const args = [fileURLToPath(import.meta.url), ...process.argv.slice(2), '--only'];
  const rounds = Array.from({ length: Number(values.rounds) }, () =>
    COLUMNS.map(
      (column) =>
        JSON.parse(execFileSync(process.execPath, [...args, column], { encoding: 'utf8' })) as Times,
    ),
  );
  const rows = Object.keys(rounds[0]![0]!).map(
    (name) =>
      [
        name,
        (column: string) => Math.min(...rounds.map((round) => round[COLUMNS.indexOf(column)]![name]!)),
      ] as const,
  );
  printTable(`Microseconds of CPU time for each of ${count} rows`, 'operation', COLUMNS, new Map(rows));
} else {
  const folder = mkdtempSync(join(values.folder, 'coterie-rows-'));
  const hasDates = values.only.endsWith('Dates');
  try {
    await using orders = await (values.only.startsWith('SQLite') ? startSqlite : startCoterie)(
      folder,
      hasDates,
    );
    print(JSON.stringify(await measure(orders, hasDates)));
  } finally {
    rmSync(folder, { recursive: true });
  }
}
