import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CsError } from '@coterie/sdk';
import { connect, type Connection } from '@coterie/sdk/client';
import { describeWith, program, rotate, temporaryFolder } from '@coterie/test-support';
import { Crowd } from '@coterie/test-support/members/crowd';
import {
  Deployment,
  HOSTS,
  NAME,
  PATIENCE_MS,
  type DeploymentTest,
  type Host,
} from '@coterie/test-support/members/deployment';
import { SECRET, User } from '@coterie/test-support/members/http-user';
import { MemoryCgroup, memoryCgroups } from '@coterie/test-support/memory-cgroup';

const CMAP_SERVICE = 0;
const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: false,
  tables: { rows: table() },
  expose: { calls: ['get'] },
  schemas: { get: true },
  commands: { put: ({ rows }, key) => void rows.set(key, 1) },
  queries: { get: ({ rows }, key) => rows.get(key) ?? 0 },
});`;

/** Node 1 has a real memory limit, and has to survive the test. */
async function inContainer(host: Host, mebibytes: number, size: number, test: DeploymentTest): Promise<void> {
  await using cgroup = new MemoryCgroup(mebibytes);
  const file = join(temporaryFolder('coterie-secret-'), 'secret');
  writeFileSync(file, SECRET, { mode: 0o600 });
  const prefix = (node: number): string[] => (node === 1 ? cgroup.prefix : []);
  await Deployment.of(host, SOURCE, { prefix, jwt: { key: SECRET, file }, size }, async (deployment) => {
    await test(deployment);
    assert.deepEqual([deployment.running, cgroup.kills], [deployment.nodes, 0]);
  });
}

describeWith([program('setpriv'), memoryCgroups], 'the limits of a node', function () {
  this.timeout(10 * PATIENCE_MS);

  for (const host of rotate(4, HOSTS)) {
    it(`admit 4,000 streams, or 1,200 users with four watches each, on a ${host} with 512 MiB`, () =>
      inContainer(host, 512, 1, async (deployment) => {
        {
          await using crowd = new Crowd(deployment.url(1));
          assert.equal(await crowd.addStreams(4000), 4000);
        }
        await using crowd = new Crowd(deployment.url(1));
        assert.equal(await crowd.addClients(1200), 1200);
      }));

    it(`refuse the streams that a ${host} with 256 MiB has no memory for, and say so`, () =>
      inContainer(host, 256, 3, async (deployment) => {
        await using crowd = new Crowd(deployment.url(1));
        assert.ok((await crowd.addStreams(4000)) < 4000);
        assert.ok(await new User(deployment.url(1), 'ann', () => true).call('get', '[1]'));
        await deployment.status(2, /Node 1: http: .*memory for streams\. .*raise "memory"/);
        assert.match(deployment.log(1), /memory for streams\. .*raise "memory"/);
      }));
  }

  it("leave room for root's status when root's programs have all 1,024 connections", () =>
    Deployment.of('daemon', SOURCE, async (deployment) => {
      const connections: Connection[] = [];
      try {
        await assert.rejects(
          async () => {
            while (connections.length <= 1024)
              connections.push(await connect({ runDir: deployment.runDir(1), service: CMAP_SERVICE }));
          },
          { csError: CsError.NO_RESOURCES },
        );
        assert.match(
          await deployment.coterie(1, 'status'),
          /limit of 1024 connections.*close unused clients.*3 of 3 nodes/,
        );
        assert.match(
          await deployment.coterie(1, 'db', 'tree', 'stats.ipcs'),
          new RegExp(`\\b${process.pid}\\b`),
        );
      } finally {
        await Promise.all(connections.map((connection) => connection.close()));
      }
    }));
});
