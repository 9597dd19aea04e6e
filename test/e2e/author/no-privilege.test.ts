import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { CpgClient } from '@coterie/engine-cpg/client';
import { describeWith, freeUdpPorts, program, ROOT, until } from '@coterie/test-support';
import { crash, departure, messages, processes } from '@coterie/test-support/cluster/scenarios';
import { withRing } from '@coterie/test-support/cluster/with-ring';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { listedDaemon } from '@coterie/test-support/projects/listed-daemon';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { ThirdPartyEngine } from './third-party-engine.js';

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
    // The original and its copy both provide this token.
    const file = join(daemon.folder, 'package.json');
    const providers = { '@coterie/ProcessGroups': 'acme-groups' };
    writeFileSync(
      file,
      JSON.stringify({ ...(JSON.parse(readFileSync(file, 'utf8')) as object), coterie: { providers } }),
    );
    const cpg = pathToFileURL(join(installed, 'dist/client/index.js')).href;
    const plan = { nodes: 3, token: 1000, project: () => daemon.folder, cpg };
    await withRing(plan, async (cluster) => {
      const listed = workshop.run(daemon.folder, 'coterie', 'plugins', '--run-dir', cluster.node(2).runDir);
      assert.match(listed, /^groups +engine +1\.0\.0 +acme-groups\b[^]*^groups@1 +groups$/m);
      const sizes = [300, 1455, 100_000, 1_000_000, 3_000_000] as const;
      await messages(sizes.map((size) => [size, size < 100_000 ? 40 : 2])).run(cluster);
      await processes.run(cluster);
      await crash([1]).run(cluster);
      await departure([3]).run(cluster);
      for (const { runDir } of cluster.nodes) assert.deepEqual(await groupsOf(runDir), []);
    });
  });
});

describeWith([program('setpriv')], 'transport-knet as a package of a third party', function () {
  this.timeout(120_000);
  let workshop: Workshop;

  before(() => (workshop = new Workshop()));
  after(() => workshop.remove());

  it('runs encrypted over two links, with keys of its own in totem', async () => {
    const copy = join(workshop.folder, 'copy');
    cpSync(join(ROOT, 'packages/transport-knet'), copy, { recursive: true });
    const edit = (file: string, change: (text: string) => string): void =>
      writeFileSync(join(copy, file), change(readFileSync(join(copy, file), 'utf8')));
    // With renamed keys the copy cannot depend on what the daemon knows of corosync's.
    const rekeyed = (text: string): string => text.replace(/\bknet_|(?=link_mode)/g, 'acme_');
    edit('package.json', (text) =>
      rekeyed(text)
        .replace('@coterie/transport-knet', 'acme-net')
        .replaceAll('"knet"', '"acme"')
        .replaceAll('dist/bundle', 'dist'),
    );
    edit('dist/settings.js', rekeyed);
    edit('dist/plugin.js', (text) => text.replace('knet:', 'acme:'));
    const engines = ['core', 'engine-cfg', 'engine-confdb', 'engine-cpg', 'engine-quorum'];
    const project = listedDaemon(join(workshop.folder, 'daemon'), engines, [copy]);
    const [port] = await freeUdpPorts(1);
    const totem = ['acme_link_mode: rr', 'interface {', 'linknumber: 1', `mcastport: ${port}`, '}'];
    const plan = { nodes: 2, transport: 'acme', links: 2, encrypted: true, totem, project: () => project };
    await withRing(plan, async (cluster) => {
      await using stats = await ConfdbClient.connect({ runDir: cluster.node(1).runDir, map: 'stats' });
      const above = (key: string, least: number): Promise<void> =>
        until(async () => Number((await stats.get(`stats.knet.${key}`))?.value) > least, key);
      for (const link of [0, 1]) await above(`node2.link${link}.connected`, 0);
      await messages([
        [300, 40],
        [100_000, 2],
      ]).run(cluster);
      // Round robin uses both links, where the default would leave one idle.
      for (const link of [0, 1]) await above(`node2.link${link}.rx_data_bytes`, 30_000);
      for (const way of ['rx', 'tx']) await above(`handle.${way}_crypt_packets`, 0);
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
