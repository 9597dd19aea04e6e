import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { describeWith, freeUdpPorts, program, ROOT, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { withRing } from '@coterie/test-support/cluster/with-ring';
import { joining, MemberProject, onPorts, RINGS } from '@coterie/test-support/members/member-program';
import { Workshop } from '@coterie/test-support/projects/workshop';

/** Makes the generated transport lose, delay and reorder packets. */
const PATCH = join(ROOT, 'test/e2e/author/lossy-transport.patch');
/** Engines of this repository that the daemon runs over the transport. */
const ENGINES = ['engine-confdb', 'engine-cpg', 'engine-quorum'];

describeWith([program('setpriv'), program('git')], 'A generated transport', function () {
  this.timeout(120_000);
  let workshop: Workshop;
  let transport: string;

  before(() => {
    workshop = new Workshop();
    transport = workshop.generate('transport', 'my-loop');
    execFileSync('git', ['apply', PATCH], { cwd: transport });
    workshop.run(transport, 'tsc', '-b', '.', 'test');
  });

  after(() => workshop.remove());

  it('lints and passes its tests with the patch', () => {
    workshop.run(transport, 'oxlint');
    assert.match(workshop.run(transport, 'mocha', 'dist-test/**/*.test.js'), / 22 passing /);
  });

  it('loses and delays packets while process groups keep their order', async () => {
    const daemon = daemonWith(transport);
    await withRing(
      { nodes: 3, token: 1000, transport: 'my-loop', project: () => daemon },
      async (cluster) => {
        for (const [size, count] of [
          [300, 100],
          [1400, 50],
          [100_000, 3],
        ] as const)
          await cluster.exchange(size, count);
        for (const { id } of cluster.nodes) {
          for (const what of ['tx_lost', 'tx_late']) {
            // The transport loses two of a hundred packets, so a node that has sent few may not have lost one yet.
            await untilNone(
              async () => {
                if ((await counted(cluster, id, what)) > 0) return undefined;
                await cluster.exchange(1400, 20);
                return 'none';
              },
              `${what} of node ${id}`,
              60_000,
            );
          }
        }
        await cluster.node(3).kill();
        await cluster.agree([1, 2], 30_000);
        await cluster.exchange(300, 20);
        await cluster.start(3);
        await cluster.agree([1, 2, 3], 30_000);
      },
    );
  });

  it('can be used by members', async () => {
    const app = new MemberProject(daemonWith(transport, 'program'));
    try {
      const members = onPorts(await freeUdpPorts(2));
      const options = {
        members,
        key: false,
        engines: ['my-loop'],
        settings: { totem: { transport: 'my-loop' } },
      };
      const replicas = [1, 2].map((node) => app.start(joining({ ...options, node }) + RINGS));
      for (const replica of replicas) await replica.says(/^ring 1 2$/m);
    } finally {
      await app.remove();
    }
  });

  /** Creates a project whose dependencies are the transport and the engines. */
  function daemonWith(transport: string, name = 'daemon'): string {
    const daemon = join(workshop.folder, name);
    mkdirSync(join(daemon, 'node_modules'), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules/@coterie'), join(daemon, 'node_modules/@coterie'));
    symlinkSync(transport, join(daemon, 'node_modules/my-loop'));
    const names = ['my-loop', ...ENGINES.map((name) => `@coterie/${name}`)];
    const dependencies = Object.fromEntries(names.map((name) => [name, '*']));
    writeFileSync(join(daemon, 'package.json'), JSON.stringify({ private: true, dependencies }));
    return daemon;
  }
});

async function counted(cluster: Cluster, node: number, name: string): Promise<number> {
  await using confdb = await ConfdbClient.connect({ runDir: cluster.node(node).runDir, map: 'stats' });
  return Number((await confdb.get(`stats.transport.${name}`))?.value);
}
