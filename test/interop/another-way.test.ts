import assert from 'node:assert/strict';
import { describeWith, program, root, untilNone } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { runBeside } from '@coterie/test-support/cluster/twins';

const PATIENCE = 60_000;
const all = [1, 2, 3, 4];

/** The representative runs coteried, and the two nodes that do not reach each other run corosync. */
describeWith(
  [root, ...['corosync', 'corosync-quorumtool', 'gcc', 'ip', 'iptables'].map(program)],
  'corosync nodes that do not reach each other',
  function () {
    this.timeout(2 * PATIENCE);
    let cluster: Cluster;
    let hosts: Hosts;

    before(async () => {
      hosts = await Hosts.create(all);
      const nodes = ['coteried', 'corosync', 'corosync', 'coteried'] as const;
      cluster = Cluster.create({ transport: 'udpu', token: 1000, nodes }, hosts);
      await cluster.start(...all);
      await cluster.agree(all, PATIENCE);
    });

    after(() => cluster.dispose(false));

    it('stay in one ring, whose token goes another way', async () => {
      const ring = () => cluster.node(1).client?.ring;
      const before = ring();
      assert.ok(before);
      await hosts.cut(2, 3);
      await untilNone(() => (ring() === before ? before : undefined), 'another ring', PATIENCE);
      await cluster.agree(all, PATIENCE);
      const after = ring();
      await cluster.exchange(1400, 100);
      for (const node of all) {
        const { stdout } = await runBeside(cluster, node, ['corosync-quorumtool', '-s']);
        assert.match(stdout, /Total votes: +4/, `node ${node}`);
      }
      assert.equal(ring(), after);
    });

    it('continue without a node that reaches only the representative, until it reaches all', async () => {
      await hosts.heal();
      await Promise.all([2, 3].map((other) => hosts.cut(4, other)));
      await cluster.agree([1, 2, 3], PATIENCE);
      await hosts.heal();
      await cluster.agree(all, PATIENCE);
      await cluster.exchange(1400, 100);
    });
  },
);
