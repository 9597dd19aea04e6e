import { join } from 'node:path';
import { openSqlite } from '../sqlite.js';
import type { Product } from './products.js';
import type { Key, Ticket } from './tickets.js';

interface Stored {
  queue: string;
  number: number;
  body: string;
}

/** Answers the engine's calls from SQLite, which stores each ticket as JSON. */
export function startSqlite(folder: string): Product {
  const database = openSqlite(join(folder, 'tickets.db'));
  database.exec(`
    create table marks (id integer primary key, value integer);
    create table tickets (queue text, number integer, body text, primary key (queue, number)) without rowid;
    create unique index by_reference on tickets (body ->> 'reference');
    create index by_agent on tickets (body ->> 'agent');
    create index by_state on tickets (body ->> 'state', body ->> 'updated');`);
  const select = (where: string, columns = '*'): ((...values: unknown[]) => Stored[]) => {
    const statement = database.prepare<Stored>(`select ${columns} from tickets where ${where}`);
    return (...values) => statement.all(...values);
  };
  const number = (sql: string): ((...values: unknown[]) => unknown) => {
    const statement = database.prepare<object>(sql);
    return (...values) => Object.values(statement.all(...values)[0]!)[0];
  };
  const rowOf = ({ body }: Stored): Ticket => {
    const row = JSON.parse(body) as Ticket;
    row.updated = new Date(row.updated);
    return row;
  };
  const entryOf = (stored: Stored): [Key, Ticket] => [[stored.queue, stored.number], rowOf(stored)];
  const each = <T>(all: T[], write: (one: T) => unknown): void => {
    database.exec('begin');
    all.forEach(write);
    database.exec('commit');
  };
  const KEY = 'queue = ? and number = ?';
  const SINCE = "body ->> 'state' = ? and body ->> 'updated' >= ? order by body ->> 'updated' limit ?";
  const [get, has, keys] = [select(KEY, 'body'), select(KEY, '1'), select('queue = ?', 'queue, number')];
  const [ofQueue, reversed] = [select('queue = ?'), select('queue = ? order by number desc')];
  const [page, since] = [select('(queue, number) >= (?, ?) order by queue, number limit 50'), select(SINCE)];
  const [ofReference, ofAgent] = [select("body ->> 'reference' = ?", 'body'), select("body ->> 'agent' = ?")];
  const count = number('select count(*) from tickets where (queue, number) >= (?, ?)');
  const everything = database.prepare<Stored>('select body from tickets');
  const put = database.prepare(
    'insert into tickets values (?, ?, ?) on conflict (queue, number) do update set body = excluded.body',
  );
  const update = database.prepare(`update tickets set body = ? where ${KEY}`);
  const remove = database.prepare(`delete from tickets where ${KEY}`);
  const mark = database.prepare('replace into marks values (0, ?)');
  const urgent = (): number => {
    let sum = 0;
    for (const stored of everything.iterate()) if (rowOf(stored).urgent) sum++;
    return sum;
  };
  const calls: Record<string, (...args: never[]) => unknown> = {
    mark: (value: number) => void mark.run(value),
    set: (entries: [Key, Ticket<number>][]) =>
      each(entries, ([key, row]) => put.run(...key, JSON.stringify(row))),
    change: (all: Key[]) =>
      each(all, (key) => {
        const row = JSON.parse(get(...key)[0]!.body) as Ticket<number>;
        row.minutes++;
        update.run(JSON.stringify(row), ...key);
      }),
    delete: (all: Key[]) => each(all, (key) => remove.run(...key)),
    clear: () => database.exec('delete from tickets'),
    nothing: () => null,
    size: number('select count(*) from tickets'),
    get: (all: Key[]) => all.map((key) => rowOf(get(...key)[0]!)),
    has: (all: Key[]) => all.map((key) => has(...key).length > 0),
    keys: (queue: string) => keys(queue).map((stored) => [stored.queue, stored.number]),
    values: (queue: string) => ofQueue(queue).map(rowOf),
    entries: (queue: string) => ofQueue(queue).map(entryOf),
    reversed: (queue: string) => reversed(queue).map(entryOf),
    page: (key: Key) => page(...key).map(entryOf),
    count: (key: Key) => count(...key),
    iterate: urgent,
    forEach: urgent,
    sum: number("select sum(body ->> 'minutes') from tickets"),
    indexGet: (references: string[]) => references.map((reference) => rowOf(ofReference(reference)[0]!)),
    indexAll: (agents: string[]) => agents.map((agent) => ofAgent(agent).map(entryOf)),
    indexRange: (state: string, time: number, limit: number) => since(state, time, limit).map(entryOf),
    indexPage: (state: string, time: number) => since(state, time, 50).map(entryOf),
    indexCount: number("select count(*) from tickets where body ->> 'state' = ?"),
  };
  return {
    call: async (name, ...args) => calls[name]!(...(args as never[])),
    otherMs: () => 0,
    close: async () => database.close(),
  };
}
