import { join as joinPath } from 'node:path';
import { loneMember } from '../lone-member.js';
import { openSqlite } from '../sqlite.js';
import { shop } from './engine.js';
import { PAGE_ROWS, type Entry, type Order, type Orders } from './orders.js';

/** One durable member in this process, with its default client. */
export async function startCoterie(folder: string): Promise<Orders> {
  const member = await loneMember(folder, shop);
  const { insert, pay, remove, ofCustomer, page, sum, count } = member.use(shop);
  return { insert, pay, remove, ofCustomer, page, sum, count, [Symbol.asyncDispose]: () => member.close() };
}

/** SQLite stores each order as JSON. The program parses the rows that it reads, and restores their Dates. */
export async function startSqlite(folder: string, hasDates: boolean): Promise<Orders> {
  const database = openSqlite(joinPath(folder, 'orders.db'));
  database.exec(`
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
  ].map((sql) => database.prepare<{ id: string; body: string }>(sql));
  const count = database.prepare<{ rows: number }>(
    "select count(*) as rows from orders where body ->> 'tenant' = ?",
  );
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
    count: async (tenant) => count.all(tenant)[0]!.rows,
    [Symbol.asyncDispose]: async () => database.close(),
  };
}
