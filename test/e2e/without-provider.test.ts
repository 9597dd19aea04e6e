import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { CpgClient } from '@coterie/engine-cpg/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { value } from '@coterie/sdk';
import { connect } from '@coterie/sdk/client';
import { Deployment, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';
import { freeUdpPort, ROOT } from '@coterie/test-support';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'app',
  durable: false,
  tables: { notes: table() },
  commands: { add: ({ notes }, note) => void notes.set(notes.size, note) },
  queries: { all: ({ notes }) => [...notes.values()] },
});`;
/** Returns a low-level engine that replicates a number. */
const lowLevel = (merge: string): string => `
import { definePlugin, replicate, ServiceEngine, u32 } from '@coterie/sdk';
import { serviceOf } from '@coterie/sdk/define';
class Highest {
  number = 0;
  sync = replicate(u32, { snapshot: () => this.number, restore: (number) => (this.number = number), ${merge} });
}
ServiceEngine({ name: 'app', service: serviceOf('app') })(Highest);
export const plugin = definePlugin({ engines: [Highest] });`;
const NEEDS_PROVIDER = /needs a quorum provider.*"provider: corosync_votequorum"/;
const WITHOUT = { sections: '' };

describe('daemons without a quorum provider', function () {
  this.timeout(5 * PATIENCE_MS);

  const configurationOf = (d: Deployment, node: number): string =>
    join(d.engineFolder(node), '../../corosync.conf');

  /** Restarts a node, by default with this release. */
  async function upgrade(d: Deployment, node: number, options: object = {}): Promise<void> {
    await d.stop(node);
    d.skipLogs();
    d.start(node, { checkout: ROOT, ...options });
    await d.until(
      () => /ring \S+: members 1 2 3/.test(d.log(node)),
      () => d.log(node),
    );
  }

  it('serve everything on a single node, until a reload adds a second node', () =>
    Deployment.of('daemon', SOURCE, { size: 1, ...WITHOUT }, async (d) => {
      const at = { runDir: d.runDir(1) };
      await d.client(1).call('add', 'alone');
      await using locks = await LocksClient.connect(at);
      const lock = await locks.acquire('one');
      await (await CheckpointsClient.connect(at)).close();
      await using database = await ConfdbClient.connect(at);
      await database.set('cluster.key', value.u8(1));
      await d.status(1, /All is well/);

      const file = configurationOf(d, 1);
      const alone = readFileSync(file, 'utf8');
      const second = `node {\nnodeid: 2\nring0_addr: 127.0.0.1\nring0_port: ${await freeUdpPort()}\n}\n`;
      writeFileSync(file, alone.replace('nodelist {\n', `$&${second}`));
      await d.coterie(1, 'reload');
      await d.until(() => lock.signal.aborted, 'the loss of the lock');
      await assert.rejects(locks.acquire('one'), NEEDS_PROVIDER);
      await assert.rejects(d.client(1).call('add', 'refused'), NEEDS_PROVIDER);
      assert.match(await d.coterie(1, 'db', 'set', 'cluster.key', '2'), NEEDS_PROVIDER);

      writeFileSync(file, alone);
      await d.coterie(1, 'reload');
      await d.ready(1);
      assert.deepEqual(await d.client(1).call('all'), ['alone']);
    }));

  it("refuse Coterie's own services, keep corosync's, and keep their state until the provider is added again", async () =>
    Deployment.of('daemon', SOURCE, { checkout: await releasedProject() }, async (d) => {
      const at = { runDir: d.runDir(1) };
      await d.client(2).call('add', 'old');
      {
        await using database = await ConfdbClient.connect({ runDir: d.runDir(2) });
        await database.set('cluster.key', value.string('old'));
      }

      for (const node of [2, 3]) await upgrade(d, node, { checkout: await releasedProject(), ...WITHOUT });
      await upgrade(d, 1, WITHOUT);
      await assert.rejects(d.client(1).call('add', 'refused'), NEEDS_PROVIDER);
      await assert.rejects(LocksClient.connect(at), NEEDS_PROVIDER);
      await assert.rejects(CheckpointsClient.connect(at), NEEDS_PROVIDER);
      await using database = await ConfdbClient.connect(at);
      await assert.rejects(database.set('cluster.key', value.string('refused')), NEEDS_PROVIDER);
      await d.status(1, /app needs a quorum provider/);
      assert.doesNotMatch(String((await database.get('runtime.state.waiting'))?.value), /locks|checkpoints/);

      await database.set('local.key', value.u8(1));
      await (await CpgClient.connect(at)).close();
      {
        await using quorum = await QuorumClient.connect(at);
        assert.equal(await quorum.quorate(), true);
      }

      await upgrade(d, 1);
      for (const node of [2, 3]) {
        await upgrade(d, node);
        await d.ready(node);
        await d.client(node).call('add', `node ${node}`);
      }
      for (const node of d.nodes)
        assert.deepEqual(await d.client(node).call('all'), ['old', 'node 2', 'node 3']);
      assert.match(await d.coterie(3, 'db', 'get', 'cluster.key'), /old/);
      await using locks = await LocksClient.connect(at);
      await (await locks.acquire('one')).release();
    }));

  it('serve a low-level engine only if its state has a merge', () =>
    Deployment.of('daemon', SOURCE, { size: 2 }, async (d) => {
      const connectWith = async (merge: string): Promise<void> => {
        await d.kill(1, 2);
        for (const node of d.nodes) rmSync(d.stateDir(node), { recursive: true });
        for (const node of d.nodes) d.start(node, { ...WITHOUT, source: lowLevel(merge) });
        await d.status(1, /2 of 2 nodes/);
        await (await connect({ runDir: d.runDir(1), service: d.engine.service })).close();
      };
      await assert.rejects(connectWith(''), NEEDS_PROVIDER);
      await connectWith('merge: (one, other) => Math.max(one, other)');
    }));

  it('are ready in a nodelist of several nodes if they run only the built-in engines, but refuse a singleton', () =>
    Deployment.of('daemon', SOURCE, { size: 2 }, async (d) => {
      await d.kill(1, 2);
      for (const node of d.nodes) rmSync(d.stateDir(node), { recursive: true });
      for (const node of d.nodes) d.start(node, { ...WITHOUT, withEngine: false });
      await d.status(1, /2 of 2 nodes/);
      await using database = await ConfdbClient.connect({ runDir: d.runDir(1) });
      await d.until(async () => (await database.get('runtime.state.ready'))?.value === 1, 'readiness');

      await d.kill(2);
      const sections = 'sam {\nprocess {\nname: once\ncommand: sleep 1000\nsingleton: yes\n}\n}';
      d.start(2, { sections, withEngine: false });
      await d.until(() => !d.running.includes(2), 'the end of node 2');
      assert.match(d.log(2), NEEDS_PROVIDER);
    }));
});
