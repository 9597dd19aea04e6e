import assert from 'node:assert/strict';
import { now, rotate } from '@coterie/test-support';
import { compilePreload } from './preload.js';
import { ReplicaSet } from './replicas/replica-set.js';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

const HANG_FSYNC = 'test/faults/hang-fsync.c';
const SWITCH = '/run/hang-fsync';
/** A member that stops beside a hung disk waits for its whole hand-over timeout. */
const IMPATIENT = { handoverMs: 3000 };

const hang = (site: Site, id: number): void => site.node(id).machine.write(SWITCH, '');
const slow = (site: Site, id: number): void => site.node(id).machine.write('/run/slow-fsync', '');
const recover = (site: Site, id: number): Promise<string> => site.node(id).machine.must('rm', SWITCH);

/** Boots the cluster, and then hangs the disk of one node. */
async function bootAndHang(site: Site, hung: number, fault = hang): Promise<void> {
  const library = await compilePreload(site, HANG_FSYNC);
  for (const node of site.nodes) node.start(node.id === hung ? { env: { LD_PRELOAD: library } } : {});
  await site.formed();
  fault(site, hung);
}

async function statusNamesDisk(site: Site, id: number, hung: number): Promise<void> {
  const output = await site.shows(id, new RegExp(`The disk of node ${hung}`));
  assert.doesNotMatch(output, /firewall|check the network|whether the daemon is running/i);
}

const restarts = (hung: number, corosyncOn: readonly number[] = []): Scenario => ({
  title: `node 2 restarts again and again while the disk of node ${hung} hangs${corosyncOn.length > 0 ? ', beside corosync' : ''}`,
  corosyncOn,
  corosync: 'cannot',
  async run(site) {
    const healthy = site.ids.filter((id) => id !== hung);
    await bootAndHang(site, hung);
    const booted = now();
    for (const end of ['kill', 'stop', 'kill'] as const) {
      await site.node(2)[end]();
      site.node(2).start();
      await site.formed(healthy);
      await site.delivers(healthy);
    }
    const resigned = site.node(hung).client.quorum!;
    assert.equal(resigned.quorate, false);
    const without = site
      .node(healthy.find((id) => id !== 2)!)
      .client.lines.find(
        (line) =>
          line.kind === 'quorum' &&
          line.quorate &&
          line.members.join() === healthy.join() &&
          line.at > booted,
      );
    assert.ok(resigned.at <= without!.at, 'the others went on before the node had given up quorum');
    for (const id of site.ids) if (!corosyncOn.includes(id)) await statusNamesDisk(site, id, hung);
    await site.logs(hung, /disk has not stored/);
    if (corosyncOn.length === 0) {
      const witness = site.node(healthy.find((id) => id !== 2)!);
      assert.match((await witness.coterie('why')).output, /left\s+the\s+ring\s+until\s+its\s+disk\s+answers/);
    }

    await recover(site, hung);
    await site.formed();
    await site.delivers();
    await site.poll('a status without the disk', async () => {
      const { output } = await site.node(2).coterie('status');
      return output.includes('disk') ? output : undefined;
    });
  },
});

const durable = (hung: number): Scenario => ({
  title: `members with durable engines go on while the disk of member ${hung} hangs and member 2 restarts`,
  corosync: 'cannot',
  async run(site) {
    const preload = await compilePreload(site, HANG_FSYNC);
    const members = new ReplicaSet(site, 3, true, true);
    await members.boot((id) => (id === hung ? { preload } : IMPATIENT));
    const healthy = members.ids.filter((id) => id !== hung);
    hang(site, hung);
    await members.works(healthy);
    for (let round = 0; round < 2; round++) {
      await members.stop([2]);
      members.start(2, IMPATIENT);
      await members.works(healthy);
    }
    await recover(site, hung);
    await members.mustHaveHeld();
  },
});

const busy = (title: string, setup: Partial<Scenario>): Scenario => ({
  title: `costs node 1 neither its ring nor its quorum when node 2 restarts, ${title}`,
  corosync: 'cannot',
  ...setup,
  async run(site) {
    await bootAndHang(site, 1, slow);
    const { lines } = site.node(1).client;
    const seen = lines.length;
    for (const end of ['stop', 'kill'] as const) {
      await site.node(2)[end]();
      site.node(2).start();
      await site.formed();
      await site.delivers();
    }
    const stays = site.ids.filter((id) => id !== 2);
    const losses = lines
      .slice(seen)
      .filter(
        (line) => line.kind === 'quorum' && !(line.quorate && stays.every((id) => line.members.includes(id))),
      );
    assert.deepEqual(losses, []);
    assert.match(site.node(1).log(), /disk has not stored/);
    assert.doesNotMatch(site.node(1).log(), /this node leaves the ring/);
  },
});

/** With these settings, each of the two nodes can be quorate on its own. */
const EITHER_NODE: Partial<Scenario> = { nodes: 2, quorum: ['two_node: 1', 'wait_for_all: 0'] };

const defers: Scenario = {
  title: 'leaves only node 1 quorate while node 2 waits for its disk, with two_node and without wait_for_all',
  corosync: 'cannot',
  ...EITHER_NODE,
  async run(site) {
    await bootAndHang(site, 1);
    const { lines } = site.node(1).client;
    const seen = lines.length;
    await site.node(2).stop();
    site.node(2).start();
    await site.logs(1, /disk has not stored/);
    await site.logs(2, /has no quorum while it waits for the disk of node 1/);
    // The program on node 2 cannot report this, because the node may resign before it has accepted any client.
    await site.logs(2, /This node is not in the primary component/);

    await recover(site, 1);
    await site.formed();
    await site.delivers();
    const losses = lines.slice(seen).filter((line) => line.kind === 'quorum' && !line.quorate);
    assert.deepEqual(losses, []);
  },
};

describeScenarios('A disk that is busy', [
  busy('with two_node and without wait_for_all', EITHER_NODE),
  busy('with two_node', { nodes: 2, quorum: ['two_node: 1'] }),
  busy('of three nodes', { totem: ['failure_timeout: 3000', 'quarantine: yes'] }),
]);

describeScenarios('A disk that hangs', [
  ...rotate(0, [3, 1]).map((hung) => restarts(hung)),
  restarts(3, [1]),
  defers,
  ...rotate(1, [3, 1]).map(durable),
]);
