/* The types of Node.js 20, with which the project is compiled, lack `node:sqlite`. */
interface Statement<Row> {
  run(...values: unknown[]): unknown;
  all(...values: unknown[]): Row[];
  iterate(...values: unknown[]): Iterable<Row>;
}

interface Database {
  exec(sql: string): void;
  prepare<Row>(sql: string): Statement<Row>;
  close(): void;
}

/** Opens a database that syncs each transaction, as a durable engine does. */
export function openSqlite(path: string): Database {
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite') as {
    DatabaseSync: new (path: string) => Database;
  };
  const database = new DatabaseSync(path);
  database.exec('pragma journal_mode = wal; pragma synchronous = full');
  return database;
}
