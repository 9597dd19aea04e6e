import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { CpgClient } from '@coterie/engine-cpg/client';
import { describeWith, program } from '@coterie/test-support';
import { withRing } from '../e2e/with-ring.js';
import { crash, departure, messages, processes } from '../interop/scenarios.js';
import { DaemonFolder } from './daemon-folder.js';
import { ThirdPartyEngine } from './third-party-engine.js';
import { Workshop } from './workshop.js';

const SERVICE = 1500;

/** cpg uses most of what the SDK offers. If a third party can write it, a third party can write any engine. */
describeWith([program('setpriv')], 'engine-cpg as a package of a third party', function () {
  this.timeout(120_000);
  let workshop: Workshop;
  let groups: ThirdPartyEngine;

  before(() => {
    workshop = new Workshop();
    groups = new ThirdPartyEngine(workshop, 'engine-cpg', {
      packageName: 'acme-groups',
      name: 'groups',
      service: SERVICE,
      replaced: {
        "@ServiceEngine({ name: 'cpg', service: 2 })": `@ServiceEngine({ name: 'groups', service: ${SERVICE} })`,
        'const CPG = { service: 2,': `const CPG = { service: ${SERVICE},`,
      },
    });
    groups.build();
  });

  after(() => {
    groups.remove();
    workshop.remove();
  });

  it('compiles although it can import nothing of Coterie except the SDK and the kit for commands', () => {
    const { resolve } = createRequire(join(groups.folder, 'package.json'));
    assert.ok(resolve('@coterie/sdk'));
    for (const other of ['core', 'totem', 'testkit', 'engine-cpg'])
      assert.throws(() => resolve(`@coterie/${other}`), { code: 'MODULE_NOT_FOUND' });
  });

  it('passes the scenarios of the original beside the original, on three nodes', async () => {
    const daemon = new DaemonFolder(join(workshop.folder, 'daemon'));
    const installed = daemon.install(groups.folder);
    const cpg = pathToFileURL(join(installed, 'dist/client/index.js')).href;
    const plan = { nodes: 3, token: 1000, project: () => daemon.folder, cpg };
    await withRing(plan, async (cluster) => {
      const listed = workshop.run(daemon.folder, 'coterie', 'plugins', '--run-dir', cluster.node(2).runDir);
      assert.match(listed, /^groups +engine +1\.0\.0 +acme-groups +groups@1 /m);
      const sizes = [300, 1455, 100_000, 1_000_000, 3_000_000] as const;
      await messages(sizes.map((size) => [size, size < 100_000 ? 40 : 2])).run(cluster);
      await processes.run(cluster);
      await crash([1]).run(cluster);
      await departure([3]).run(cluster);
      for (const { runDir } of cluster.nodes) assert.deepEqual(await groupsOf(runDir), []);
    });
  });
});

/** Lists the groups of the original, which must not see the clients of the copy. */
async function groupsOf(runDir: string): Promise<string[]> {
  await using original = await CpgClient.connect({ runDir });
  const found: string[] = [];
  for await (const { group } of original.groups()) found.push(group);
  return found;
}
