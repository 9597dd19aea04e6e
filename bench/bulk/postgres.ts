import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '@coterie/contract';
import { launch, temporaryFolder, until } from '@coterie/test-support';
import { command } from '../reads/postgres.js';
import type { Entry } from '../rows/orders.js';
import { timed, type Times } from './tasks.js';

const START_TIMEOUT_MS = 60_000;
const POLL_MS = 100;

/** Runs the tasks with psql on one server, which stores each order as a jsonb document. */
export async function timesOfPostgres(entries: readonly Entry[]): Promise<Times> {
  const folder = temporaryFolder('coterie-postgres-');
  chmodSync(folder, 0o777);
  const run = ([program, ...args]: [string, ...string[]]): string =>
    execFileSync(program, args, { cwd: folder, stdio: 'pipe', encoding: 'utf8' }).trim();
  const psql = (sql: string): string =>
    run(command('psql', '-X', '-h', folder, '-c', sql, 'postgres', 'bench'));
  const timedSql = (sql: string, answer: string): Promise<number> =>
    timed(() => assert.equal(psql(sql), answer));
  writeFileSync(
    join(folder, 'in.tsv'),
    entries.map(([id, order]) => `${id}\t${JSON.stringify(order)}\n`).join(''),
  );
  run(command('initdb', '-D', 'data', '-U', 'bench', '-A', 'trust', '--locale=C', '--no-sync'));
  // Autovacuum would add its time to whichever task happens to run.
  const server = launch(command('postgres', '-D', 'data', '-h', '', '-k', folder, '-c', 'autovacuum=off'), {
    cwd: folder,
  });
  try {
    await until(() => attempt(() => psql('SELECT 1')) !== undefined, 'PostgreSQL', START_TIMEOUT_MS, POLL_MS);
    psql(`CREATE TABLE orders (id text PRIMARY KEY, doc jsonb);
      CREATE INDEX ON orders ((doc->>'customer'));
      CREATE INDEX ON orders ((doc->>'tenant'), (doc->>'placed'))`);
    const { length } = entries;
    return {
      import: await timedSql(`\\copy orders FROM 'in.tsv'`, `COPY ${length}`),
      export: await timedSql(`\\copy orders TO 'out.tsv'`, `COPY ${length}`),
      migration: await timedSql(`UPDATE orders SET doc = doc || '{"currency": "EUR"}'`, `UPDATE ${length}`),
      'new index': await timedSql(`CREATE INDEX ON orders ((doc->>'due'))`, 'CREATE INDEX'),
      clear: await timedSql('DELETE FROM orders', `DELETE ${length}`),
    };
  } finally {
    if (server.kill('SIGQUIT')) await once(server, 'exit');
    rmSync(folder, { recursive: true });
  }
}
