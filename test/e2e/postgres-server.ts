import { type ChildProcess, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { launch, temporaryFolder, until } from '@coterie/test-support';
import { Client } from 'pg';

/** Debian keeps the programs of each major version off the PATH. */
const VERSIONS = '/usr/lib/postgresql';
const NEWEST = Math.max(0, ...(existsSync(VERSIONS) ? readdirSync(VERSIONS).map(Number) : []));
export const INITDB = join(VERSIONS, `${NEWEST}/bin/initdb`);

const IS_ROOT = process.getuid?.() === 0;
/** The server refuses to run as root. A change of the user clears the signal for the parent's death. */
const AS_USER = IS_ROOT
  ? ['--reuid', 'postgres', '--regid', 'postgres', '--clear-groups', '--pdeathsig', 'QUIT']
  : [];

/** A PostgreSQL server of one test. It listens only on a socket in its folder, and demands a password. */
export class PostgresServer {
  readonly folder = temporaryFolder('coterie-postgres-');
  readonly login = {
    host: this.folder,
    port: 5432,
    database: 'postgres',
    user: 'shop',
    password: 'only for this test',
  };
  private child: ChildProcess | undefined;

  constructor() {
    const { folder, login } = this;
    writeFileSync(join(folder, 'password'), login.password);
    if (IS_ROOT) execFileSync('chown', ['-R', 'postgres', folder]);
    const options = [
      '--no-sync',
      '--no-locale',
      '--auth=scram-sha-256',
      '--pwfile=password',
      '-U',
      login.user,
    ];
    execFileSync('setpriv', [...AS_USER, INITDB, ...options, 'data'], { cwd: folder });
  }

  async start(): Promise<void> {
    const { folder, login } = this;
    const server = [
      join(INITDB, '../postgres'),
      '-D',
      'data',
      '-F',
      '-h',
      '',
      '-k',
      folder,
      '-p',
      `${login.port}`,
    ];
    this.child = launch(['setpriv', ...AS_USER, ...server], { cwd: folder, log: join(folder, 'log') });
    await until(
      () => this.query('select').then(Boolean, () => false),
      'the start of PostgreSQL',
      60_000,
      100,
    );
  }

  /** @param signal SIGINT is a fast shutdown, and SIGQUIT is like a crash */
  async stop(signal: 'SIGINT' | 'SIGQUIT'): Promise<void> {
    if (this.child?.kill(signal)) await once(this.child, 'exit');
  }

  async connect(): Promise<Client> {
    const client = new Client(this.login).on('error', () => undefined);
    await client.connect();
    return client;
  }

  async query(text: string): Promise<Record<string, unknown>[]> {
    const client = await this.connect();
    return (await client.query<Record<string, unknown>>(text).finally(() => client.end())).rows;
  }

  async remove(): Promise<void> {
    await this.stop('SIGQUIT');
    rmSync(this.folder, { recursive: true, force: true });
  }
}
