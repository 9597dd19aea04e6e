import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, file, program, root } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { fencingFolders, Pacemaker } from '@coterie/test-support/cluster/pacemaker';

const PATIENCE = 60_000;
const NODES = [1, 2, 3] as const;
const needs = [
  root,
  ...['gcc', 'ip', 'nsenter', 'setpriv', 'pacemakerd', 'crm_mon', 'corosync-cfgtool'].map(program),
  file('/usr/lib/ocf/resource.d/pacemaker/Dummy'),
  file(fencingFolders.agents),
];

/** Three nodes, each with its own Pacemaker, with fencing and with the timeouts of a generated configuration. */
describeWith(needs, 'Pacemaker on three coteried', function () {
  this.timeout(240_000);
  let hosts: Hosts;
  let cluster: Cluster;
  let pacemaker: Pacemaker;

  before(async () => {
    hosts = await Hosts.create(NODES);
    const nodes = ['coteried', 'coteried', 'coteried'] as const;
    const totem = ['failure_timeout: 3000'];
    const plan = { transport: 'udpu', totem, nodes, library: 'libcpg', own: fencingFolders } as const;
    cluster = Cluster.create(plan, hosts);
    pacemaker = new Pacemaker(cluster, { name: 'dummy', agent: 'Dummy' });
    await cluster.start(...NODES);
    await cluster.agree(NODES, PATIENCE);
    for (const id of NODES) pacemaker.start(id);
  });

  after(async () => {
    await cluster.dispose(false);
    await pacemaker.dispose();
  });

  /** Lists the nodes on which the resource agent has left its state file. */
  const marked = () =>
    cluster.nodes
      .filter((node) => node.running && existsSync(join(node.runDir, 'Dummy-dummy.state')))
      .map(({ id }) => id);

  /** The node with the resource. */
  let place: number;

  it('elects a coordinator and runs a resource on one node', async () => {
    place = await pacemaker.settled(...NODES);
    assert.deepEqual(marked(), [place]);
  });

  it('refuses the shutdown of its daemon', async () => {
    const { output } = await cluster.node(place).run('corosync-cfgtool', '-H');
    assert.match(output, /Could not shutdown \(error = 10\)/);
    assert.equal(cluster.node(place).running, true);
  });

  /** The node with the resource is lost. The resource must wait for its fencing. */
  async function fencedBeforeMove(lost: number): Promise<void> {
    await pacemaker.fences(lost, async () => {
      await hosts.powerOff(lost);
      assert.deepEqual(marked(), []);
    });
    place = await pacemaker.settled(...NODES.filter((id) => id !== lost));
    assert.deepEqual(marked(), [place]);
  }

  async function takeBack(): Promise<void> {
    const back = cluster.nodes.find((node) => !node.running)!;
    // This folder is empty after the start of a machine.
    rmSync(back.runDir, { recursive: true });
    mkdirSync(back.runDir);
    await back.start();
    await cluster.agree(NODES, PATIENCE);
    pacemaker.start(back.id);
    place = await pacemaker.settled(...NODES);
  }

  it('fences a node whose daemon is killed, despite the goodbye, and only then moves the resource', async () => {
    await cluster.node(place).kill();
    await fencedBeforeMove(place);
    const { output } = await cluster
      .node(place)
      .run('corosync-cmapctl', '-m', 'stats', 'stats.srp.consensus_timeouts');
    assert.match(output, /= 0$/m);
  });

  it('takes the node back', takeBack);

  it('fences a dead machine after the failure timeout', async () => {
    await Promise.all([cluster.node(place).die(), hosts.powerOff(place)]);
    await fencedBeforeMove(place);
  });

  it('takes that node back too', takeBack);

  it('moves the resource when Pacemaker stops on a node, while the ring stays complete', async () => {
    const left = place;
    const rest = NODES.filter((id) => id !== left);
    await pacemaker.stop(left);
    place = await pacemaker.settled(...rest);
    assert.deepEqual(marked(), [place]);
    await cluster.agree(NODES, PATIENCE);
    assert.deepEqual(pacemaker.unconfirmed, []);
  });
});
