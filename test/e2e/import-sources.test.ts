/* Runs the commands in the manual's table of sources against the real programs. Debian has no MongoDB. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT, describeWith, file, launch, program, temporaryFolder, until } from '@coterie/test-support';
import { Deployment, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { INITDB, PostgresServer } from './postgres-server.js';

const MARIADBD = '/usr/sbin/mariadbd';
const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
import { z } from '${import.meta.resolve('zod')}';
const Item = z.object({
  id: z.number(),
  name: z.string().default('the default'),
  note: z.string().nullable(),
  price: z.number().nullable(),
  serial: z.bigint().nullable(),
  made: z.date().nullable(),
  sold: z.boolean(),
});
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { items: table(Item).key('id') },
  commands: { clear: ({ items }) => items.clear() },
  queries: { all: ({ items }) => [...items.values()] },
});`;

const TEXTS = ['', 'a "word"', "it's", 'two\nlines\r\n', 'a\tb,c;d', ' C:\\new\\', 'é😀', '007', '"', null];
const ROWS = Array.from({ length: 2000 }, (_, id) => ({
  id,
  name: TEXTS[id % (TEXTS.length - 1)]!,
  note: TEXTS[id % TEXTS.length] ?? null,
  price: id === 1 ? null : (id ** 2 + id) / 100,
  serial: id === 2 ? null : (id % 2 === 0 ? 1n : -1n) * (2n ** 63n - 1n - BigInt(id)),
  made: id === 3 ? null : new Date(Date.UTC(2026, 2, 4) + id * 86_400_123),
  sold: id % 3 === 0,
}));

/** Creates the table `t` in standard SQL. The times are in UTC. */
function script(timeType: string): string {
  const literal = (value: unknown): string => {
    if (value instanceof Date) return `'${value.toISOString().replace('T', ' ').replace('Z', '')}'`;
    return typeof value === 'string' ? `'${value.replaceAll("'", "''")}'` : String(value);
  };
  const values = ROWS.map((row) => `(${Object.values(row).map(literal).join()})`);
  return `CREATE TABLE t (id int, name text, note text, price decimal(10,2), serial bigint, made ${timeType}, sold boolean);
    INSERT INTO t VALUES ${values.join()};`;
}

/** Returns the command in a row of the manual's table. */
function commandFor(source: string): string {
  const page = readFileSync(join(ROOT, 'docs/reference/rows.md'), 'utf8');
  return new RegExp(`^\\| ${source} +\\| \`(.+)\` +\\|$`, 'm').exec(page)![1]!;
}

describeWith(
  [program('setpriv'), program('psql'), file(INITDB), program('mysql'), file(MARIADBD), program('sqlite3')],
  'The rows that a database exports as the manual says',
  function () {
    this.timeout(5 * PATIENCE_MS);
    const deployed = Deployment.shared('daemon', SOURCE, { size: 1 });
    let folder: string;
    const shell = (line: string, env: object = {}): Promise<unknown> =>
      promisify(execFile)('bash', ['-c', line], { cwd: folder, env: { ...process.env, ...env } });

    beforeEach(() => void (folder = temporaryFolder('coterie-sources-')));
    afterEach(() => rmSync(folder, { recursive: true }));

    /** Imports the file "rows". */
    const comeBackEqual = (...flags: string[]): Promise<void> =>
      deployed(async (deployment) => {
        const client = deployment.client(1);
        await client.call('clear');
        const said = await deployment.coterie(1, 'import', NAME, 'items', join(folder, 'rows'), ...flags);
        assert.match(said, /^Added 2000 rows\. Equal already: 0\. /);
        assert.deepEqual(await client.call('all'), ROWS);
      });

    it('come back equal from PostgreSQL, as JSON and as CSV', async () => {
      const postgres = new PostgresServer();
      try {
        await postgres.start();
        await postgres.query(`SET TIME ZONE 'UTC'; ${script('timestamptz')}`);
        await postgres.query(`UPDATE t SET made = made + interval '456 microseconds'`);
        const { host, port, database, user, password } = postgres.login;
        const login = {
          PGHOST: host,
          PGPORT: `${port}`,
          PGDATABASE: database,
          PGUSER: user,
          PGPASSWORD: password,
        };
        for (const source of ['PostgreSQL', 'PostgreSQL, as CSV']) {
          await shell(`${commandFor(source)} > rows`, { ...login, PGTZ: 'Asia/Kolkata' });
          await comeBackEqual('--cut-times');
        }
      } finally {
        await postgres.remove();
      }
    });

    it('come back equal from MariaDB', async () => {
      const [data, socket] = [join(folder, 'data'), `--socket=${join(folder, 'socket')}`];
      mkdirSync(data);
      const options = ['--skip-networking', '--skip-grant-tables', `--user=${userInfo().username}`];
      const server = launch([MARIADBD, '--no-defaults', `--datadir=${data}`, socket, ...options], {
        log: join(folder, 'log'),
      });
      const client = (line: string): Promise<unknown> =>
        shell(`mysql() { command mysql --no-defaults ${socket} "$@"; }; ${line}`);
      try {
        const creates = (): Promise<boolean> =>
          client(`mysql -e 'CREATE DATABASE app CHARACTER SET utf8mb4'`).then(Boolean, () => false);
        await until(creates, 'the start of MariaDB', PATIENCE_MS, 200);
        writeFileSync(
          join(folder, 'script'),
          `SET sql_mode = 'NO_BACKSLASH_ESCAPES';\n${script('datetime(3)')}`,
        );
        await client('mysql --binary-mode --default-character-set=utf8mb4 app < script');
        const columns = Object.keys(ROWS[0]!).map((name) => `'${name}', ${name}`);
        await client(`${commandFor('MySQL or MariaDB').replace(/\(.*\)/, `(${columns.join()})`)} > rows`);
      } finally {
        if (server.kill('SIGKILL')) await once(server, 'exit');
      }
      await comeBackEqual('--type', 'made=utc');
    });

    it('come back equal from SQLite', async () => {
      // The shell of SQLite drops a carriage return at the end of a line of its input.
      writeFileSync(join(folder, 'script'), script('text').replaceAll('\r', "' || char(13) || '"));
      await shell(`sqlite3 app.db < script && ${commandFor('SQLite')} > rows`);
      await comeBackEqual('--type', 'made=utc');
    });
  },
);
