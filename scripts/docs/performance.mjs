/** The tables of the README and of docs/reference/performance.md, from the figures of `npm run bench -- manual`. */
import { fillIn } from './fill-in.mjs';

/**
 * @typedef {Record<string, Record<string, Record<string, number>>>} Tables the figures by table, row and column
 * @typedef {{ line: string, tables: Tables }} Run
 * @typedef {{ cores: number, processor: string, versions: Record<string, string>, runs: Record<string, Run> }} Figures
 * @typedef {(figure: number) => string} Unit
 * @typedef {{ run: string, table: string, row: string, unit: Unit }} Source
 * @typedef {{ head: string, columns: Record<string, string>, rows: Record<string, Source> }} Layout by their labels
 * @typedef {(head: string[], rows: string[][]) => string} Printer
 */

/** @type {Unit} */
const count = (figure) => figure.toLocaleString('en-US', { maximumSignificantDigits: figure < 100 ? 2 : 3 });
/** @type {Unit} */
const micros = (figure) => (figure < 1000 ? `${count(figure)} µs` : millis(figure / 1000));
/** @type {Unit} */
const millis = (figure) => (figure < 1000 ? `${count(figure)} ms` : `${count(figure / 1000)} s`);
/** @type {Unit} */
const mebibytes = (figure) => `${count(figure)} MiB`;

/** @param {string} run @param {string} table @returns {(row: string, unit?: Unit) => Source} */
const rowsOf =
  (run, table) =>
  (row, unit = count) => ({ run, table, row, unit });
/** @param {(row: string) => Source} source @param {string[]} rows */
const underTheirNames = (source, rows) => Object.fromEntries(rows.map((row) => [row, source(row)]));

const reads = rowsOf('reads', 'Reads and transfers');
const latency = rowsOf('latency', 'Reads and transfers');
const web = rowsOf('web', 'A web application');
const jobs = rowsOf('jobs', 'Background jobs');
const [httpRate, httpCost] = [rowsOf('http', 'rate'), rowsOf('http', 'cost')];
const killed = rowsOf('killed', 'knet: milliseconds without a delivery after kill -9 of one node');
/** @param {string} run */
const unplugged = (run) => rowsOf(run, 'is unplugged for good')('stall', millis);
/** @param {string} network @param {string} bytes */
const messages = (network, bytes) => rowsOf('messages', `${network}, 3 nodes: messages a second`)(bytes);
const SIZES = ['64', '1600', '8000', '200000'];
const LEASED = "reads with Coterie's lease, and etcd's linearizable reads";
const DATABASES = { Redis: 'Redis', PostgreSQL: 'PostgreSQL' };

/** @type {Record<string, Layout>} */
const PAGE = {
  reads: {
    head: 'Read',
    columns: {
      Member: 'member',
      '`independent`': 'independent',
      '`independent` and `inline`': 'independent, inline',
      'Over the socket': 'socket',
      ...DATABASES,
    },
    rows: {
      'one row': reads('read one row, µs', micros),
      'one row, while one caller writes': reads('the same beside one writer, µs', micros),
      'a range of 50 rows': reads('a range of 50 rows, µs', micros),
      'the sum of all rows': reads('the sum of all rows, µs', micros),
      'that sum, with `fields`': reads('the sum of all rows with fields, µs', micros),
    },
  },
  transfers: {
    head: 'Transfers',
    columns: { Member: 'member', ...DATABASES },
    rows: {
      'per second, 64 callers on one node': reads('transfers a second, 64 callers on one node'),
      'per second, 64 callers on all nodes': reads('transfers a second, 64 callers on all nodes'),
      'one caller, after that load': reads('one transfer after that load, µs', micros),
      'one caller, 200 rows, in the first 3 s': latency('a lone transfer, µs, fresh', micros),
      'one caller, 200 rows, after 30 s': latency('a lone transfer, µs, warm', micros),
    },
  },
  rows: {
    head: 'Operation',
    columns: {
      Member: 'Coterie',
      SQLite: 'SQLite',
      'Member, with dates': 'Coterie with Dates',
      'SQLite, with dates': 'SQLite with Dates',
    },
    rows: underTheirNames(rowsOf('rows', 'Microseconds of CPU time for each of 100000 rows'), [
      'insert',
      'update one field',
      'delete',
      '50 rows by an index',
      'page through all rows',
      'sum of a field',
      'count by an index',
    ]),
  },
  bulk: {
    head: 'Task',
    columns: { Member: 'Coterie, text', 'Member, with dates': 'Coterie, dates', PostgreSQL: 'PostgreSQL' },
    rows: underTheirNames(rowsOf('bulk', '100000 rows: microseconds of CPU time for each row'), [
      'import',
      'export',
      'migration',
      'new index',
      'clear',
    ]),
  },
  web: {
    head: 'Measure',
    columns: {
      'Adapters, durable': 'durable',
      'Redis, durable': 'Redis-durable',
      'Adapters, in memory': 'adapters',
      'Redis, in memory': 'Redis',
    },
    rows: {
      'requests per second, warm': web('requests a second, warm'),
      'median latency at 140 requests per second': web('median at 140 a second, ms', millis),
      'CPU time per request at that rate': web('CPU for a request at that rate, ms', millis),
      'p99 latency in the first 10 s': web('p99 of the first 10 s, ms', millis),
      'p99 latency during a rolling restart': web('p99 in a rolling restart, ms', millis),
      'memory of all processes after full load': web(
        'memory of all processes after full load, MiB',
        mebibytes,
      ),
    },
  },
  jobs: {
    head: 'Measure',
    columns: { Coterie: 'Coterie', BullMQ: 'BullMQ', 'BullMQ, sandboxed': 'BullMQ, sandboxed' },
    rows: {
      'empty jobs per second, including the time to add them': jobs('empty jobs a second'),
      'memory of all processes (PSS) while 16 jobs are waiting': jobs(
        'MiB for 16 jobs that await',
        mebibytes,
      ),
    },
  },
  http: {
    head: 'Measure',
    columns: { Coterie: 'Coterie', etcd: 'etcd' },
    rows: {
      'durable writes per second': httpRate('writes'),
      'durable writes per second, over one connection': httpRate('writes of a lone caller'),
      'linearizable reads per second': httpRate('linearizable reads'),
      "reads per second, with Coterie's lease": httpRate(LEASED),
      'CPU time per write': httpCost('writes', micros),
      'CPU time per linearizable read': httpCost('linearizable reads', micros),
      "CPU time per read, with Coterie's lease": httpCost(LEASED, micros),
    },
  },
  killed: {
    head: 'Nodes',
    columns: {
      Coterie: 'native-c',
      corosync: 'corosync',
      'etcd, follower': 'etcd, follower',
      'etcd, leader': 'etcd, leader',
    },
    rows: { 3: killed('3', millis), 5: killed('5', millis) },
  },
  unplugged: {
    head: 'Pause after a machine is unplugged',
    columns: { Members: 'members', Daemons: 'daemons', etcd: 'etcd' },
    rows: {
      "etcd's leader, or the ring's representative": unplugged('unpluggedLeader'),
      'any other machine': unplugged('unplugged'),
    },
  },
  messages: {
    head: 'Bytes',
    columns: {
      'Coterie, C client': 'native-c',
      'Coterie, TypeScript client': 'native',
      corosync: 'corosync',
    },
    rows: Object.fromEntries([
      ...SIZES.map((size) => [`${(+size).toLocaleString('en-US')}, plain`, messages('knet', size)]),
      ...SIZES.map((size) => [
        `${(+size).toLocaleString('en-US')}, encrypted`,
        messages('knet-aes256', size),
      ]),
    ]),
  },
};

/** @type {Record<string, Layout>} */
const README = {
  databases: {
    head: 'With three copies',
    columns: { Coterie: 'member', ...DATABASES },
    rows: {
      'Read a row': reads('read one row, µs', micros),
      'Read 50 consecutive rows': reads('a range of 50 rows, µs', micros),
      'Sum a field of 100,000 rows': reads('the sum of all rows with fields, µs', micros),
      'Commit one transaction': reads('one transfer after that load, µs', micros),
      'Transactions per second, 64 callers on one node':
        PAGE.transfers.rows['per second, 64 callers on one node'],
      'Transactions per second, 64 callers on all nodes':
        PAGE.transfers.rows['per second, 64 callers on all nodes'],
    },
  },
  corosync: {
    head: 'With three nodes',
    columns: { Coterie: 'native-c', corosync: 'corosync' },
    rows: {
      'Encrypted messages of 1,600 bytes per second': messages('knet-aes256', '1600'),
      'Pause after `kill -9` of a daemon': killed('3', millis),
    },
  },
  unplugged: PAGE.unplugged,
};

/** @param {Figures} figures @param {Source} source @param {string} column @returns {string} */
function cell(figures, { run, table, row, unit }, column) {
  const figure = figures.runs[run]?.tables[table]?.[row]?.[column];
  if (figure === undefined)
    throw new Error(`bench/figures.json lacks ${[run, table, row, column].join(' / ')}`);
  return unit(figure);
}

/** @param {Figures} figures @param {Layout} layout @returns {[string[], string[][]]} the head and the rows */
function cellsOf(figures, { head, columns, rows }) {
  return [
    [head, ...Object.keys(columns)],
    Object.entries(rows).map(([label, source]) => [
      label,
      ...Object.values(columns).map((column) => cell(figures, source, column)),
    ]),
  ];
}

/** @param {string} page @param {Figures} figures @param {Printer} table @returns {string} */
export function performancePage(page, figures, table) {
  const { cores, processor, versions, runs } = figures;
  const products = Object.entries(versions).map((entry) => entry.join(' '));
  let filled = fillIn(
    page,
    'machine',
    `- Machine: ${cores} virtual cores, ${processor}\n- Versions: ${products.join(', ')}`,
  );
  for (const [name, layout] of Object.entries(PAGE)) {
    const lines = new Set(
      Object.values(layout.rows).map(({ run }) => `\`npm run bench -- ${runs[run].line}\``),
    );
    filled = fillIn(
      filled,
      name,
      `${table(...cellsOf(figures, layout))}\nMeasured by ${[...lines].join(' and ')}.`,
    );
  }
  return filled;
}

/** @param {string} page @param {Figures} figures @param {Printer} table @returns {string} */
export function readmePage(page, figures, table) {
  const parts = Object.fromEntries(
    Object.entries(README).map(([name, layout]) => [name, cellsOf(figures, layout)]),
  );
  // The peers have no such option, so their cells repeat the row above.
  const inline = ['independent, inline', ...Object.values(DATABASES)].map((column) =>
    cell(figures, reads('read one row, µs', micros), column),
  );
  parts.databases[1].splice(1, 0, ["Read a row, in the program's own thread", ...inline]);
  return Object.entries(parts).reduce((filled, [name, cells]) => fillIn(filled, name, table(...cells)), page);
}
