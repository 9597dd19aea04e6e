import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describeWith, program, ROOT, until, untilNone } from '@coterie/test-support';
import { coterie } from '@coterie/test-support/cluster/cli';
import { newKey, writeKey } from '@coterie/test-support/cluster/keys';
import { withRing } from '@coterie/test-support/cluster/with-ring';
import { joining, PATIENCE, RINGS } from '@coterie/test-support/members/member-program';
import { CONTAINER_NEEDS, Containers } from '@coterie/test-support/members/containers';
import { Workshop } from '@coterie/test-support/projects/workshop';

const UNCLEAN = /lost without a clean shutdown/;
const EXAMPLE = join(ROOT, 'examples/tls');

describeWith([program('setpriv')], 'The example transport over TLS', function () {
  this.timeout(240_000);
  let workshop: Workshop;
  let daemon: string;

  before(() => {
    workshop = new Workshop();
    daemon = workshop.generate('daemon', 'my-daemon');
    for (const part of ['package.json', 'dist'])
      cpSync(join(EXAMPLE, part), join(daemon, 'node_modules/@acme/tls', part), { recursive: true });
    const file = join(daemon, 'package.json');
    writeFileSync(file, readFileSync(file, 'utf8').replace('"dependencies": {', '$& "@acme/tls": "0.1.0",'));
  });
  after(() => workshop.remove());

  it('carries generated daemons through a new key, a restart and a kill, and status explains it', async () => {
    const plan = { nodes: 3, token: 3000, transport: 'tls', encrypted: true, project: () => daemon };
    await withRing(plan, async (cluster) => {
      const status = async (): Promise<string> => (await coterie(cluster.node(1), 'status')).output;
      const folderOf = (id: number): string => dirname(cluster.node(id).runDir);
      await cluster.exchange(100_000, 3);
      assert.match(await status(), /3 of 3 nodes, seen from node 1 over tls, TLS 1\.3$/m);

      const key = newKey();
      const { ring } = cluster.node(1).client;
      for (const { id } of cluster.nodes) writeKey(folderOf(id), key);
      assert.equal((await coterie(cluster.node(1), 'reload')).code, 0);
      const rotated = (): boolean =>
        cluster.nodes.every((node) => node.log().includes('key rotation is complete'));
      await until(rotated, 'the new key', PATIENCE);
      await cluster.exchange(300, 20);
      assert.equal(cluster.node(1).client.ring, ring);

      await cluster.node(2).stop();
      await cluster.agree([1, 3], PATIENCE);
      // Without the leave message, the stop would look like a crash.
      assert.doesNotMatch(cluster.node(1).log(), UNCLEAN);
      writeKey(folderOf(2), newKey());
      await cluster.start(2);
      await untilNone(
        async () => {
          const said = await status();
          return said.includes('The key of node 2 differs') ? undefined : said;
        },
        'the finding',
        PATIENCE,
      );
      await cluster.node(2).stop();
      writeKey(folderOf(2), key);
      await cluster.start(2);
      await cluster.agree([1, 2, 3], PATIENCE);

      await cluster.node(3).kill();
      await cluster.agree([1, 2], PATIENCE);
      assert.match(cluster.node(1).log(), UNCLEAN);
      await cluster.start(3);
      await cluster.agree([1, 2, 3], PATIENCE);
      await cluster.exchange(300, 20);
    });
  });

  it('is started by coterie dev', () => {
    const flags = ['--nodes', '2', '--transport', 'tls', '--encrypt', '--no-demo', '--exit-after-demo'];
    assert.match(workshop.run(daemon, 'coterie', 'dev', ...flags), /node 2 sees ring \S+ of 1 2, quorate/);
  });
});

describeWith(CONTAINER_NEEDS, 'The example transport over TLS on several hosts', function () {
  this.timeout(120_000);
  const overTls = { engines: ['@acme/tls'], settings: { totem: { transport: 'tls', token: 2000 } } };
  let site: Containers;
  beforeEach(async () => void (site = await Containers.create(3)));
  afterEach(() => site.remove());

  it('connects replicas whose names resolve late, refuses one beyond the list, and lets one leave', async () => {
    const code = joining({ members: ['shop-0.test', 'shop-1.test'], ...overTls }) + RINGS;
    const listed = await Promise.all([0, 1].map((n) => site.start(n + 1, `shop-${n}`, code)));
    const beyond = await site.start(3, 'shop-2', code);
    await beyond.says(/shop-2\.test is not among the "members".*lacks the capability "learnsMembers"/);
    assert.equal(await beyond.ended(), 1);
    site.publish({ 'shop-0.test': [1], 'shop-1.test': [2] });
    for (const replica of listed) await replica.says(/^ring 1 2$/m);
    listed[1]!.child.kill('SIGTERM');
    await listed[1]!.ended();
    await listed[0]!.says(/^ring 1 2$[^]*^ring 1$/m);
  });

  it('connects the replicas that discover finds', async () => {
    site.publish({ 'shop.test': [1, 2, 3] });
    const code = joining({ discover: { name: 'shop.test', size: 2 }, ...overTls }) + RINGS;
    const replicas = await Promise.all([1, 2, 3].map((host) => site.start(host, `shop-x${host}q`, code)));
    for (const replica of replicas) await replica.says(/^ring 1 2 \d+$/m);
  });
});
