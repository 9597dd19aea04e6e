import assert from 'node:assert/strict';
import { describeWith, program, ROOT, root } from '@coterie/test-support';
import { Cluster, type Kind } from '@coterie/test-support/cluster/cluster';
import { delayNeeds } from '@coterie/test-support/cluster/delay';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { runBeside } from '@coterie/test-support/cluster/twins';
import { releasedProject } from '@coterie/test-support/projects/released';

const ALL = [1, 2, 3];
const PATIENCE = 120_000;
/**
 * By default, knet splits a packet of up to 64 kB into datagrams, and at a loss of 5 % only one in ten such packets
 * arrives whole. A ring with a corosync node can then need minutes for one burst.
 */
const ONE_DATAGRAM = 'netmtu: 1300';
const needs = [
  root,
  ...['corosync', 'corosync-cmapctl', 'gcc', 'ip', 'iptables', 'nsenter', 'setpriv'].map(program),
  ...delayNeeds,
];

/**
 * Exchanges messages under packet loss, while node 3 is 10 ms away from the others. Returns how many tokens node 1 sends
 * to node 2 for each one that it accepts.
 */
async function tokensPerVisit(second: Kind, projectOfSecond = ROOT): Promise<number> {
  const hosts = await Hosts.create(ALL);
  const project = (node: number): string => (node === 2 ? projectOfSecond : ROOT);
  const cluster = Cluster.create(
    { transport: 'knet', totem: [ONE_DATAGRAM], nodes: ['coteried', second, 'coteried'], project },
    hosts,
  );
  const counter = async (name: string): Promise<number> => {
    const { stdout } = await runBeside(cluster, 1, [
      'corosync-cmapctl',
      '-m',
      'stats',
      '-g',
      `stats.srp.${name}`,
    ]);
    return Number(/= (\d+)/.exec(stdout)?.[1]);
  };
  const tokens = () => Promise.all([counter('orf_token_tx'), counter('orf_token_rx')]);
  try {
    await hosts.cable(3, 0).slow(10);
    await cluster.start(...ALL);
    await cluster.agree(ALL, PATIENCE);
    // corosync is slow to retransmit a token that node 3 has lost, and node 1 would retransmit many meanwhile.
    for (const node of [1, 2]) await hosts.lose(node, 0.05);
    await cluster.exchange(1400, 60, PATIENCE);
    const [sent, accepted] = await tokens();
    await cluster.exchange(1400, 400, PATIENCE);
    const [sentLater, acceptedLater] = await tokens();
    await hosts.heal();
    await cluster.agree(ALL, PATIENCE);
    cluster.mustBeRight();
    return (sentLater - sent) / (acceptedLater - accepted);
  } finally {
    await cluster.dispose(false);
  }
}

describeWith(needs, 'A distant ring that loses packets delivers all messages in one order', function () {
  this.timeout(600_000);

  it('with a node of the previous release, which gets each token twice', async () => {
    const tokens = await tokensPerVisit('coteried', await releasedProject());
    assert.ok(tokens > 1.7, `${tokens}`);
  });

  it('with a corosync node, which gets no such copies', async () => {
    const tokens = await tokensPerVisit('corosync');
    assert.ok(tokens < 1.7, `${tokens}`);
  });
});
