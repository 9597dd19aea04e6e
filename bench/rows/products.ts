import { join as joinPath } from 'node:path';
import { join } from '@coterie/member';
import { freePorts } from '../locks/etcd.js';
import { shop } from './engine.js';
import { PAGE_ROWS, type Entry, type Order, type Orders } from './orders.js';

/** One durable member in this process, with its default client. */
export async function startCoterie(folder: string): Promise<Orders> {
  const [port] = await freePorts(1);
  const member = await join({
    cluster: 'bench',
    node: 1,
    members: { 1: { ring0_addr: '127.0.0.1', ring0_port: port! } },
    folder,
    runDir: joinPath(folder, 'run'),
    key: false,
    engines: [shop],
  });
  const { insert, pay, remove, ofCustomer, page, sum } = member.use(shop);
  return { insert, pay, remove, ofCustomer, page, sum, [Symbol.asyncDispose]: () => member.close() };
}

interface Statement {
  run(...values: unknown[]): unknown;
  all(...values: unknown[]): { id: string; body: string }[];
}
interface Database {
  exec(sql: string): void;
  prepare(sql: string): Statement;
  close(): void;
}

/** SQLite stores each order as JSON. The program parses the rows that it reads, and restores their Dates. */
export async function startSqlite(folder: string, hasDates: boolean): Promise<Orders> {
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite') as {
    DatabaseSync: new (path: string) => Database;
  };
  const database = new DatabaseSync(joinPath(folder, 'orders.db'));
  database.exec(`
    pragma journal_mode = wal; pragma synchronous = full;
    create table orders (id text primary key, body text) without rowid;
    create index by_customer on orders (body ->> 'customer');
    create index by_time on orders (body ->> 'tenant', body ->> 'placed');`);
  const [insert, get, update, remove, ofCustomer, page, ofTenant] = [
    'insert into orders values (?, ?)',
    'select id, body from orders where id = ?',
    'update orders set body = ? where id = ?',
    'delete from orders where id = ?',
    "select id, body from orders where body ->> 'customer' = ?",
    `select id, body from orders where id > ? order by id limit ${PAGE_ROWS}`,
    'select id, body from orders where id > ? and id < ?',
  ].map((sql) => database.prepare(sql));
  const parse = ({ id, body }: { id: string; body: string }): Entry => {
    const order = JSON.parse(body) as Order;
    if (hasDates) [order.placed, order.due] = [new Date(order.placed), new Date(order.due)];
    return [id, order];
  };
  const each = async <T>(all: T[], write: (one: T) => unknown): Promise<void> => {
    database.exec('begin');
    all.forEach(write);
    database.exec('commit');
  };
  return {
    insert: (entries) => each(entries, ([id, order]) => insert!.run(id, JSON.stringify(order))),
    pay: (ids) =>
      each(ids, (id) => update!.run(JSON.stringify({ ...parse(get!.all(id)[0]!)[1], status: 'paid' }), id)),
    remove: (ids) => each(ids, (id) => remove!.run(id)),
    ofCustomer: async (customer) => ofCustomer!.all(customer).map(parse),
    page: async (after) => page!.all(after).map(parse),
    sum: async (tenant) =>
      ofTenant!.all(`${tenant}/`, `${tenant}0`).reduce((sum, row) => sum + parse(row)[1].cents, 0),
    [Symbol.asyncDispose]: async () => database.close(),
  };
}
