import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orders } from '@acme/orders';
import { use } from '@coterie/sdk/define';
import { describeWith, file, program, ROOT, temporaryFolder, until } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { INITDB, PostgresServer } from './postgres-server.js';

const PATIENCE = 60_000;
const NODES = [1, 2, 3];

/**
 * Records each report, also one that the fencing token refuses, and makes it slow, so that those of two leaders would
 * overlap. The commit of an order waits while the test holds the advisory lock.
 */
const PROBES = `
create table turns (during tstzrange);
create function note_turn() returns trigger language plpgsql as $$ begin
  perform pg_sleep(1);
  insert into turns values (tstzrange(statement_timestamp(), clock_timestamp()));
  return null;
end $$;
create trigger turn after update on report for each statement execute function note_turn();

alter table orders add writer text default current_setting('application_name');
create function pass_gate() returns trigger language plpgsql as $$ begin
  perform pg_advisory_xact_lock_shared(1);
  return null;
end $$;
create constraint trigger gate after insert on orders initially deferred for each row execute function pass_gate();`;

describeWith(
  [program('setpriv'), program('pgrep'), file(INITDB)],
  'The example orders, on three daemons and PostgreSQL',
  function () {
    this.timeout(5 * PATIENCE);
    let folder: string;
    let postgres: PostgresServer;
    let cluster: Cluster;
    let placed = 0;
    let failed = false;

    before(async () => {
      postgres = new PostgresServer();
      await postgres.start();
      await postgres.query(readFileSync(join(ROOT, 'examples/orders/schema.sql'), 'utf8') + PROBES);
      folder = temporaryFolder('coterie-orders-');
      const daemon = new DaemonFolder(folder);
      for (const name of ['postgres', 'orders']) daemon.install(join(ROOT, 'examples', name));
      symlinkSync(join(ROOT, 'node_modules/pg'), join(folder, 'node_modules/pg'));
      const { password, ...login } = postgres.login;
      writeFileSync(join(folder, 'password'), password, { mode: 0o600 });
      const settings = Object.entries({
        ...login,
        password_file: join(folder, 'password'),
        application_name: 'first',
      });
      const sections = `postgres {\n${settings.map(([key, value]) => `${key}: ${value}\n`).join('')}}\n`;
      cluster = await startRing({ nodes: NODES.length, sections, project: () => folder });
    });

    afterEach(function () {
      failed ||= this.currentTest?.state === 'failed';
    });

    after(async () => {
      try {
        if (cluster !== undefined) await endRing(cluster, failed);
      } finally {
        await postgres?.remove();
        rmSync(folder, { recursive: true, force: true });
      }
    });

    it('stores orders through reloads, with the new settings', async () => {
      for (const name of ['second', 'third']) {
        await duringCommit(async () => {
          for (const node of cluster.nodes) {
            const path = join(cluster.folder, `${node.id}/corosync.conf`);
            const reloads = (): number => node.log().split(/reloaded/i).length;
            const before = reloads();
            writeFileSync(path, readFileSync(path, 'utf8').replace(/(?<=application_name: )\w+/, name));
            process.kill(node.pid, 'SIGHUP');
            await until(
              () => reloads() > before,
              () => node.log().slice(-1000),
              PATIENCE,
            );
          }
        });
        const earlier = placed;
        await place();
        await allMustBeStoredOnce();
        assert.deepEqual(
          await postgres.query(`select distinct writer from orders where id::int > ${earlier}`),
          [{ writer: name }],
        );
      }
    });

    it('accepts orders while the database restarts', async () => {
      for (const signal of ['SIGINT', 'SIGQUIT'] as const) {
        await duringCommit(() => postgres.stop(signal));
        await place();
        await postgres.start();
        await allMustBeStoredOnce();
      }
    });

    it('stores an order once whose action is killed during the commit', async () => {
      await duringCommit(() => {
        const pids = cluster.nodes.flatMap(({ pid }) => actionProcessesOf(pid));
        assert.notDeepEqual(pids, []);
        for (const pid of pids) process.kill(pid, 'SIGKILL');
      });
      await allMustBeStoredOnce();
    });

    it('has one leader at a time in a rolling restart', async () => {
      const [{ fence } = {}] = await postgres.query('table report');
      for (const node of cluster.nodes) {
        await found(`pg_stat_activity where wait_event = 'PgSleep' and now() - query_start < '0.5 s'`);
        await Promise.all([node.stop(), place(NODES.filter((id) => id !== node.id))]);
        await cluster.start(node.id);
        await cluster.agree(NODES, PATIENCE);
        await place();
      }
      await allMustBeStoredOnce();
      await found(`report where fence > ${String(fence)}`);
    });

    const logs = (): string => cluster.nodes.map((node) => node.log()).join('');
    const clientOn = (node: number) =>
      use(orders, { runDir: cluster.node(node).runDir, wait: PATIENCE }, { timeout: PATIENCE });

    async function place(nodes: readonly number[] = NODES): Promise<void> {
      for (const node of nodes) {
        await using client = clientOn(node);
        await Promise.all(['tea', 'milk', 'rice'].map((item) => client.place(`${++placed}`, item, 2)));
      }
    }

    function found(rows: string): Promise<void> {
      return until(async () => (await postgres.query(`select from ${rows}`)).length > 0, rows, PATIENCE, 100);
    }

    async function duringCommit(fault: () => unknown): Promise<void> {
      const gate = await postgres.connect();
      try {
        await gate.query('select pg_advisory_lock(1)');
        await place();
        await found(`pg_stat_activity where wait_event = 'advisory'`);
        await fault();
      } finally {
        await gate.end();
      }
    }

    async function allMustBeStoredOnce(): Promise<void> {
      await using client = clientOn(1);
      await until(async () => (await client.backlog()) === 0, 'an empty backlog', PATIENCE, 100);
      await found(`report where orders = ${placed}`);
      assert.deepEqual(await postgres.query('select sum(quantity)::int from sales'), [{ sum: 2 * placed }]);
      const overlaps =
        'select a.during a, b.during b from turns a, turns b where a.ctid < b.ctid and a.during && b.during';
      assert.deepEqual(await postgres.query(overlaps), [], 'two leaders');
      assert.deepEqual(
        cluster.nodes.flatMap(({ crash }) => crash ?? []),
        [],
      );
      assert.doesNotMatch(logs(), new RegExp(` threw|is suspended|${postgres.login.password}`));
    }
  },
);

function actionProcessesOf(daemon: number): number[] {
  const { stdout } = spawnSync('pgrep', ['--parent', `${daemon}`, '--full', 'action-main'], {
    encoding: 'utf8',
  });
  return stdout.split('\n').filter(Boolean).map(Number);
}
