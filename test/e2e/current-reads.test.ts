import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { ObjectClient } from '@coterie/engine-confdb/objects';
import { CsError, u32, value } from '@coterie/sdk';
import { retry } from '@coterie/sdk/client';
import { EngineAdmin } from '@coterie/sdk/define';
import { ROOT } from '@coterie/test-support';
import { Deployment, HOSTS, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'app',
  tables: { sessions: table() },
  commands: { put: ({ sessions }, number) => void sessions.set('ann', number) },
  queries: { get: ({ sessions }) => sessions.get('ann') },
});`;

/** Pauses its own process when the file `pause` appears, and reads inline before anything else can run after that. */
const PAUSING_PROGRAM = `
import * as files from 'node:fs';
const inline = member.use(plugin).withOptions({ inline: true });
const file = (name) => options.runDir + '/' + name;
setInterval(async () => {
  if (!files.existsSync(file('pause'))) return;
  files.rmSync(file('pause'));
  for (let count = 0; count < 3; count++) await inline.get();
  files.writeFileSync(file('paused'), '');
  process.kill(process.pid, 'SIGSTOP');
  files.writeFileSync(file('read'), JSON.stringify(await inline.get()));
}, 20);`;

const patiently = <T>(work: () => Promise<T>): Promise<T> =>
  retry(work, { timeout: PATIENCE_MS, when: () => true });

/** The clients of one node for the three kinds of shared data, each of which holds one number. */
async function clientsOf(deployment: Deployment, node: number) {
  const runDir = deployment.runDir(node);
  const engine = deployment.client(node);
  const checkpoints = await CheckpointsClient.connect({ runDir });
  const table = await patiently(() => checkpoints.open('numbers', { value: u32 }));
  const map = await ConfdbClient.connect({ runDir });
  const staleMap = await ConfdbClient.connect({ runDir, stale: true });
  return {
    runDir,
    engine,
    table,
    map,
    async write(number: number): Promise<void> {
      await engine.call('put', number);
      await patiently(() => table.set('ann', number));
      await patiently(() => map.set('cluster.ann', value.u32(number)));
    },
    read: (stale = false): Promise<unknown[]> =>
      Promise.all([
        engine.withOptions({ stale }).call('get'),
        table.get('ann', { stale }).then((entry) => entry?.value),
        (stale ? staleMap : map).get('cluster.ann').then((found) => found?.value),
      ]),
    staleMap,
    [Symbol.asyncDispose]: async () =>
      void (await Promise.all([checkpoints, map, staleMap].map((each) => each.close()))),
  };
}

const adminOf = (runDir: string, stale = false): Promise<EngineAdmin> =>
  EngineAdmin.connect({ name: 'app' }, { runDir, stale });

async function first<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

/** Returns what the dashboard of a node receives from this path. */
async function onDashboard(runDir: string, path: string): Promise<string> {
  const args = [join(ROOT, 'packages/cli/bin/coterie.js'), 'dashboard', '--port', '0', '--run-dir', runDir];
  const dashboard = spawn(process.execPath, args);
  try {
    const [url] = /http\S+/.exec(String(await once(dashboard.stdout, 'data')))!;
    return await (await fetch(url + path)).text();
  } finally {
    dashboard.kill();
  }
}

for (const host of HOSTS)
  describe(`Reads on a ${host}`, function () {
    this.timeout(300_000);
    const deployed = Deployment.shared(host, SOURCE, { program: PAUSING_PROGRAM });

    it('see the writes that were acknowledged while it was paused', () =>
      deployed(async (deployment) => {
        await using writer = await clientsOf(deployment, 1);
        await using reader = await clientsOf(deployment, 3);
        await using admin = await adminOf(reader.runDir);
        await using exporter = await adminOf(reader.runDir);
        await writer.write(1);
        assert.deepEqual([await reader.read(), await reader.read(true)].flat(), Array(6).fill(1));
        deployment.process(3).kill('SIGSTOP');
        await writer.write(2);
        const read = reader.read();
        const found = Promise.all([admin.get('sessions', 'ann'), exporter.snapshot('sessions')]);
        // The requests reach the node's sockets before it resumes.
        await sleep(200);
        deployment.process(3).kill('SIGCONT');
        assert.deepEqual(await read, [2, 2, 2]);
        const [row, { batches, isCurrent }] = await found;
        assert.deepEqual([row?.row, (await first(batches))![0]!.row, isCurrent], [2, 2, true]);
      }));

    if (host === 'member')
      it('see those writes also if they are inline', () =>
        deployed(async (deployment) => {
          // Node 3 would be quarantined for repeated pauses.
          const paused = deployment.process(2);
          const file = (name: string): string => join(deployment.runDir(2), name);
          const isStopped = (): boolean => / T /.test(readFileSync(`/proc/${paused.pid}/stat`, 'utf8'));
          const read = (): string => (existsSync(file('read')) ? readFileSync(file('read'), 'utf8') : '');
          await deployment.client(2).call('put', 10);
          writeFileSync(file('pause'), '');
          await deployment.until(() => existsSync(file('paused')) && isStopped(), 'the pause');
          await deployment.client(1).call('put', 11);
          paused.kill('SIGCONT');
          await deployment.until(() => read() !== '', 'the read');
          assert.equal(read(), '11');
        }));

    it('send nothing through the ring if it is healthy, however rare they are', () =>
      deployed(async (deployment) => {
        await using reader = await clientsOf(deployment, 2);
        await using statistics = await ConfdbClient.connect({ runDir: reader.runDir, map: 'stats' });
        const counters = async (): Promise<string> => {
          const keys = ['stats.srp.mcast_tx', 'stats.srp.gather_entered'];
          return (await Promise.all(keys.map(async (key) => (await statistics.get(key))!.value))).join();
        };
        await reader.write(3);
        // Other engines send a message now and then, so one quiet round is the proof.
        await deployment.until(async () => {
          await sleep(1500);
          const before = await counters();
          assert.deepEqual(await reader.read(), [3, 3, 3]);
          return (await counters()) === before;
        }, 'reads without a message');
      }));

    if (host === 'daemon')
      it('fail without quorum, while watches, local keys, stale reads and the tools for diagnosis still answer', () =>
        deployed(async (deployment) => {
          await using reader = await clientsOf(deployment, 3);
          await reader.write(4);
          await using objects = await ObjectClient.connect({ runDir: reader.runDir });
          const cluster = (await first(objects.root.find('cluster')))!;
          await deployment.kill(1, 2);
          await deployment.until(() => reader.table.stale, 'the loss of quorum');
          const { table, map } = reader;
          const reads: Promise<unknown>[] = [
            table.get('ann'),
            table.get('none'),
            table.status(),
            first(table),
          ];
          reads.push(map.get('cluster.ann'), map.get('cluster.none'), first(map.iterate('cluster.')));
          reads.push(cluster.get('ann'), first(cluster.keys()), first(objects.root.find('cluster')));
          const refused = Promise.all(
            reads.map((read) => assert.rejects(read, { csError: CsError.TRY_AGAIN })),
          );
          await using admin = await adminOf(reader.runDir);
          const timedOut = Promise.all(
            [
              admin.get('sessions', 'ann'),
              admin.find('sessions', { a: 1 }),
              admin.tryLoad('sessions', []),
            ].map((read) => assert.rejects(read, { code: 'COTERIE_E_CALL_TIMEOUT' })),
          );
          const exported = deployment.coterie(3, 'export', 'app', 'sessions');
          await using staleAdmin = await adminOf(reader.runDir, true);
          assert.equal((await staleAdmin.get('sessions', 'ann'))?.row, 4);
          assert.equal((await staleAdmin.snapshot('sessions')).isCurrent, false);
          assert.equal((await admin.schema()).tables[0]?.name, 'sessions');
          assert.match(
            await deployment.coterie(3, 'export', 'app', 'sessions', '--stale'),
            /"row":4.* may lack the latest writes/,
          );
          assert.match(await deployment.coterie(3, 'inspect', 'app', 'sessions', '--key', 'ann'), /ann.* 4/);
          const entry = await table.get('ann', { stale: true });
          assert.deepEqual([entry?.value, entry?.stale], [4, true]);
          assert.equal((await reader.staleMap.get('cluster.ann'))?.value, 4);
          assert.equal((await map.get('totem.cluster_name'))?.value, 'app');
          assert.notEqual(await first(map.iterate('totem.')), undefined);
          assert.notEqual(await first(objects.root.find('totem')), undefined);
          assert.equal(((await first(table.watch())) as { value: number }).value, 4);
          assert.match(await deployment.coterie(3, 'db', 'tree'), /ann \(u32\) = 4/);
          assert.match(await deployment.coterie(3, 'db', 'get', 'cluster.ann'), /not quorate/);
          assert.match(await onDashboard(reader.runDir, 'database'), /"cluster\.ann"/);
          assert.match(await onDashboard(reader.runDir, 'data?engine=app&value=ann'), /"cells":\[\[.*ann/);
          assert.match(
            await deployment.coterie(3, 'report', join(deployment.folder, 'report.tgz')),
            /has \d+ parts/,
          );
          await Promise.all([refused, timedOut]);
          assert.match(await exported, /^COTERIE_E_CALL_TIMEOUT: .*no quorum.*export --stale/);
          const waiting = admin.get('sessions', 'ann');
          deployment.start(1);
          deployment.start(2);
          assert.equal((await waiting)?.row, 4);
        }));
  });

describe('Reads of checkpoint tables, the cluster map and EngineAdmin', function () {
  this.timeout(300_000);

  it('work on a daemon of the previous release', async () =>
    Deployment.of('daemon', SOURCE, { size: 1, checkout: await releasedProject() }, async (deployment) => {
      await using clients = await clientsOf(deployment, 1);
      await clients.write(5);
      assert.deepEqual(await clients.read(), [5, 5, 5]);
      await using admin = await adminOf(clients.runDir);
      assert.equal((await admin.get('sessions', 'ann'))?.row, 5);
      await using objects = await ObjectClient.connect({ runDir: clients.runDir });
      const cluster = (await first(objects.root.find('cluster')))!;
      assert.equal((await cluster.get('ann'))?.value, 5);
      assert.equal((await first(cluster.keys()))?.name, 'ann');
    }));
});
