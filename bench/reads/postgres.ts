import { execFileSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { launch, temporaryFolder, until } from '@coterie/test-support';
import pg from 'pg';
import { freePorts } from '../locks/etcd.js';
import { NODES } from '../locks/service.js';
import { accountOf, nameOf } from '../transactions/banks.js';
import { RANGE_ROWS, type Session, type Store } from './store.js';

const START_TIMEOUT_MS = 60_000;
const INSTALLED = '/usr/lib/postgresql';
const DEADLOCK = '40P01';

/** PostgreSQL refuses to run as root. */
export function command(program: string, ...args: string[]): [string, ...string[]] {
  const path = join(INSTALLED, readdirSync(INSTALLED).sort().at(-1)!, 'bin', program);
  const asUser = ['--reuid=postgres', '--regid=postgres', '--clear-groups'];
  return process.getuid?.() === 0 ? ['setpriv', ...asUser, path, ...args] : [path, ...args];
}

function sessionOf(client: pg.Client): Session {
  const prepared = (name: string, text: string, ...values: unknown[]): Promise<unknown> =>
    client.query({ name, text, values });
  const transfer = (from: string, to: string): Promise<unknown> =>
    prepared(
      'transfer',
      'UPDATE accounts SET balance = balance + CASE name WHEN $1 THEN -1 ELSE 1 END WHERE name IN ($1, $2) RETURNING balance',
      from,
      to,
    ).catch((error: Error & { code?: string }) =>
      error.code === DEADLOCK ? transfer(from, to) : Promise.reject(error),
    );
  return {
    read: (name) =>
      prepared('read', 'SELECT balance, owner, currency, opened FROM accounts WHERE name = $1', name),
    range: (from) =>
      prepared('range', `SELECT * FROM accounts WHERE name >= $1 ORDER BY name LIMIT ${RANGE_ROWS}`, from),
    sum: () => prepared('sum', 'SELECT sum(balance) FROM accounts'),
    transfer,
  };
}

/** A primary and two standbys, of which one is synchronous. All statements are prepared. */
export async function startPostgres(parent: string, accounts: number): Promise<Store> {
  const folder = temporaryFolder('coterie-postgres-', parent);
  chmodSync(folder, 0o777);
  const ports = await freePorts(NODES.length);
  const children: ChildProcess[] = [];
  const clients: pg.Client[] = [];
  const run = (...[program, ...args]: [string, ...string[]]): void =>
    void execFileSync(program, args, { cwd: folder, stdio: 'pipe' });
  const start = (at: number): void => {
    const options = ['-D', join(folder, `${at}`), '-p', `${ports[at]}`, '-h', '127.0.0.1', '-k', folder];
    children.push(
      launch(command('postgres', ...options, '-c', 'synchronous_standby_names=ANY 1 (*)'), { cwd: folder }),
    );
  };
  const connect = async (): Promise<pg.Client> => {
    const client = new pg.Client({ host: '127.0.0.1', port: ports[0], user: 'bench', database: 'postgres' });
    await client.connect();
    clients.push(client);
    return client;
  };
  run(...command('initdb', '-D', '0', '-U', 'bench', '-A', 'trust', '--locale=C', '--no-sync'));
  start(0);
  await until(() => connect().then(Boolean, () => false), 'PostgreSQL', START_TIMEOUT_MS);
  for (const at of [1, 2]) {
    run(
      ...command(
        'pg_basebackup',
        '-D',
        `${at}`,
        '-R',
        '-c',
        'fast',
        '-h',
        '127.0.0.1',
        '-p',
        `${ports[0]}`,
        '-U',
        'bench',
      ),
    );
    start(at);
  }
  const first = clients[0]!;
  await first.query(
    'CREATE TABLE accounts (name text PRIMARY KEY, balance int, owner text, currency text, opened bigint)',
  );
  const rows = Array.from({ length: accounts }, (_, number) => ({
    name: nameOf(number),
    ...accountOf(number),
  }));
  await first.query('INSERT INTO accounts SELECT * FROM json_populate_recordset(null::accounts, $1)', [
    JSON.stringify(rows),
  ]);
  await first.query('VACUUM ANALYZE accounts');
  const writers: Session[] = [];
  return {
    readers: { PostgreSQL: sessionOf(first) },
    async writers(count) {
      while (writers.length < count) writers.push(sessionOf(await connect()));
      return writers.slice(0, count);
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(clients.map((client) => client.end()));
      await Promise.all(children.map(async (child) => child.kill('SIGQUIT') && once(child, 'exit')));
      rmSync(folder, { recursive: true });
    },
  };
}
