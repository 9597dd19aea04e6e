import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LocksClient } from '@coterie/engine-locks/client';
import { Deployment, type StartOptions } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'app',
  tables: { sessions: table() },
  commands: { put: ({ sessions }, number) => void sessions.set('ann', number) },
  queries: { get: ({ sessions }) => sessions.get('ann') },
});`;

const SHORT_MS = 1500;
const LONG_MS = 5000;
/** The default token and consensus timeouts of three nodes. */
const DEFAULT_LEASE_MS = 3650 + 4380;

const withToken = (token: number): StartOptions => ({
  sections: `quorum {\nprovider: corosync_votequorum\n}\ntotem {\ntoken: ${token}\ntoken_coefficient: 0\n}`,
});

async function restart(deployment: Deployment, node: number, options: StartOptions): Promise<void> {
  await deployment.stop(node);
  deployment.start(node, options);
  await deployment.ready(node);
}

/** Changes the token timeout in the file of one node, and reloads all nodes. */
async function reload(deployment: Deployment, node: number, token: number): Promise<void> {
  const file = join(deployment.engineFolder(node), '../../corosync.conf');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^token: \d+$/m, `token: ${token}`));
  await deployment.coterie(node, 'reload');
  assert.match(
    await deployment.coterie(node, 'db', 'get', 'runtime.config.totem.token'),
    new RegExp(`${token}`),
  );
}

/** Pauses node 3 until the others have continued without it. Neither its lock nor its reads may outlast that. */
async function pauseThirdNode(deployment: Deployment): Promise<void> {
  await using holder = await LocksClient.connect({ runDir: deployment.runDir(3) });
  await using successor = await LocksClient.connect({ runDir: deployment.runDir(1) });
  const [writer, reader] = [deployment.client(1), deployment.client(3)];
  await writer.call('put', 1);
  assert.equal(await reader.call('get'), 1);
  const held = await holder.acquire('leader');
  deployment.process(3).kill('SIGSTOP');
  await Promise.all([successor.acquire('leader'), writer.call('put', 2)]);
  const hasTwoHolders = !held.signal.aborted;
  const read = reader.call('get');
  // The request reaches the node's socket before it resumes.
  await sleep(200);
  deployment.process(3).kill('SIGCONT');
  assert.deepEqual({ hasTwoHolders, read: await read }, { hasTwoHolders: false, read: 2 });
}

describe('Daemons with unequal token timeouts', function () {
  this.timeout(300_000);

  it('give no stale read and no second lock holder after a restart with a longer timeout', () =>
    Deployment.of('daemon', SOURCE, withToken(SHORT_MS), async (deployment) => {
      await restart(deployment, 3, withToken(LONG_MS));
      await pauseThirdNode(deployment);
    }));

  it('give no stale read and no second lock holder after a reload', () =>
    Deployment.of('daemon', SOURCE, withToken(SHORT_MS), async (deployment) => {
      await reload(deployment, 3, LONG_MS);
      // Without this wait, the pause could begin while the short timeouts still apply.
      await sleep(SHORT_MS);
      await pauseThirdNode(deployment);
      assert.match(deployment.log(1), /token timeout of 5000 ms/);
    }));
});

describe('Daemons with default timeouts', function () {
  this.timeout(300_000);
  const WAITS = /the engines wait \d+ ms for the lease/;

  it('wait for the lease that a restarted node has forgotten, but not during a rolling restart', () =>
    Deployment.of('daemon', SOURCE, async (deployment) => {
      deployment.skipLogs();
      for (const node of deployment.nodes) await restart(deployment, node, {});
      for (const node of deployment.nodes) assert.doesNotMatch(deployment.log(node), WAITS);

      await deployment.stop(3);
      await deployment.client(1).call('put', 1);
      await using holder = await LocksClient.connect({ runDir: deployment.runDir(1) });
      const held = await holder.acquire('leader');
      deployment.process(1).kill('SIGSTOP');
      const pausedAt = performance.now();
      await deployment.kill(2);
      for (const node of [2, 3]) deployment.start(node);
      await deployment.client(3).call('put', 2);
      assert.ok(performance.now() - pausedAt >= DEFAULT_LEASE_MS);
      assert.ok(held.signal.aborted);
    }));
});
