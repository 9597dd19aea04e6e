import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, file, isAlive, program, root, ROOT, untilNone } from '@coterie/test-support';
import { Cluster, type Kind } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { newKey, writeKey } from '@coterie/test-support/cluster/keys';
import { Pacemaker, pacemakerFolders } from '@coterie/test-support/cluster/pacemaker';
import { stockFiles } from './stock-files.js';

const PATIENCE = 60_000;
const NODES = [1, 2] as const;
const needs = [
  root,
  ...['corosync', 'gcc', 'ip', 'nsenter', 'setpriv', 'pacemakerd', 'crm_mon'].map(program),
  file('/usr/lib/ocf/resource.d/pacemaker'),
];

/** Two nodes as pcs sets them up. Node by node, their daemon is changed while the cluster works. */
describeWith(needs, 'coteried takes the place of corosync under Pacemaker', function () {
  this.timeout(240_000);
  const agents = '/usr/lib/ocf/resource.d/pacemaker';
  // Both daemons keep their state in the same folder, as with the package coterie-corosync.
  const corosync = { etc: '/etc/corosync', logs: '/var/log/corosync', state: '/var/lib/corosync' };
  let cluster: Cluster;
  let pacemaker: Pacemaker;

  before(async () => {
    const hosts = await Hosts.create(NODES);
    const own = { ...pacemakerFolders, ...corosync, agents };
    const nodes = ['corosync', 'corosync'] as const;
    cluster = Cluster.create({ transport: 'knet', nodes, library: 'libcpg', own }, hosts);
    const key = newKey();
    const text = stockFiles['pcs']!(
      NODES.map((id) => ({ name: `node${id}`, addresses: [hosts.address(id)] })),
    );
    assert.match(text, /two_node: 1/);
    for (const id of NODES) {
      const folder = join(cluster.folder, `${id}`);
      writeKey(join(folder, 'etc'), key);
      writeFileSync(join(folder, 'corosync.conf'), text);
      const agent = join(ROOT, 'test/interop/sleeper.sh');
      copyFileSync(agent, join(folder, 'agents', 'sleeper'));
    }
    pacemaker = new Pacemaker(cluster, { name: 'sleeper', agent: 'sleeper' });
    await cluster.start(...NODES);
    await cluster.agree(NODES, PATIENCE);
    for (const id of NODES) pacemaker.start(id);
    await pacemaker.settled(...NODES);
  });

  after(async () => {
    await cluster.dispose(false);
    await pacemaker.dispose();
  });

  /** Does what `systemctl restart corosync` does after the package was installed or removed. */
  const change = async (id: number, kind: Kind) => {
    await pacemaker.stop(id);
    await cluster.node(id).stop();
    cluster.replace(id, kind);
    await cluster.node(id).start();
    await cluster.agree(NODES, PATIENCE);
    pacemaker.start(id);
    await pacemaker.settled(...NODES);
    if (kind === 'coteried') await isWell(id);
  };

  /** Waits for the words that tell an administrator to go on with the next node. */
  const isWell = (id: number) =>
    untilNone(
      async () => {
        const node = cluster.node(id);
        const command = join(ROOT, 'packages/cli/bin/coterie.js');
        const { output } = await node.run(process.execPath, command, 'status', '--run-dir', node.runDir);
        return output.startsWith('All is well.\n') ? undefined : output;
      },
      'a status without problems',
      PATIENCE,
    );

  /** Waits until Pacemaker has nothing left to do. */
  const rest = () => pacemaker.tool(1, 'crm_resource', '--wait', '--timeout=60');

  const maintain = (on: boolean) =>
    pacemaker.tool(1, 'crm_attribute', '--name', 'maintenance-mode', '--update', `${on}`);

  /** Everything that was done with the resource: the node, the action and the process. */
  const journal = () =>
    cluster.nodes.flatMap(({ id, runDir }) => {
      const text = readFileSync(join(runDir, 'sleeper.journal'), { encoding: 'utf8', flag: 'a+' });
      return text.split('\n').flatMap((line) => (line === '' ? [] : [`node${id} ${line}`]));
    });

  const mustNotHaveFailed = async () => {
    for (const id of NODES)
      assert.doesNotMatch(await pacemaker.tool(id, 'crm_mon', '-1', '--failcounts'), /fail-count|Failed/);
  };

  for (const kind of ['coteried', 'corosync'] as const) {
    it(`the resource keeps its process in maintenance mode while the nodes change to ${kind}`, async () => {
      await rest();
      const before = journal();
      await maintain(true);
      for (const id of NODES) await change(id, kind);
      await maintain(false);
      await rest();
      assert.deepEqual(journal(), before);
      assert.equal(isAlive(Number(before.at(-1)!.split(' ').at(-1))), true);
      await mustNotHaveFailed();
    });
  }

  for (const kind of ['coteried', 'corosync'] as const) {
    it(`the resource moves once while the nodes change to ${kind}`, async () => {
      const place = await pacemaker.settled(...NODES);
      const other = 3 - place;
      const before = journal();
      await change(other, kind);
      await rest();
      assert.deepEqual(journal(), before);
      await change(place, kind);
      await rest();
      const moves = journal().filter((line) => !before.includes(line));
      assert.deepEqual(
        moves.map((line) => line.replace(/ \d+$/, '')).sort(),
        [`node${place} stop`, `node${other} start`].sort(),
      );
      assert.equal(await pacemaker.settled(...NODES), other);
      await mustNotHaveFailed();
    });
  }

  it('ring numbers continue when all nodes change at the same time', async () => {
    await Promise.all(NODES.map((id) => pacemaker.stop(id)));
    const sequence = () => Number.parseInt(cluster.node(1).client.ring!.split('.')[1]!, 16);
    for (const kind of ['coteried', 'corosync'] as const) {
      const before = sequence();
      await Promise.all(cluster.nodes.map((node) => node.stop()));
      for (const id of NODES) cluster.replace(id, kind);
      await cluster.start(...NODES);
      await cluster.agree(NODES, PATIENCE);
      assert.ok(sequence() > before, `${sequence()} after ${before}`);
    }
    cluster.mustBeRight();
  });
});
