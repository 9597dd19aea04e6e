import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, root, untilNone } from '@coterie/test-support';
import { Background } from '@coterie/test-support/cluster/background';
import { coterie } from '@coterie/test-support/cluster/cli';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';

/** Milliseconds. A node waits 30 s for the device while its ring forms. */
const PATIENCE = 45_000;
const programs = ['corosync-qdevice', 'corosync-qnetd', 'corosync-quorumtool'];
const needs = [root, ...['gcc', 'ip', 'iptables', 'nsenter', 'setpriv', ...programs].map(program)];

/** Two nodes with corosync-qdevice, and a third host with their corosync-qnetd. */
describeWith(needs, 'two coteried with corosync-qdevice', function () {
  this.timeout(240_000);
  const QNETD = 3;
  let hosts: Hosts;
  let cluster: Cluster;
  let qnetd: Background;
  const devices: Background[] = [];

  before(async () => {
    hosts = await Hosts.create([1, 2, QNETD]);
    cluster = Cluster.create(
      {
        transport: 'udpu',
        totem: ['failure_timeout: 3000'],
        nodes: ['coteried', 'coteried'],
        library: 'libcpg',
        qnetd: hosts.address(QNETD),
        own: { run: '/run' },
        sections: 'metrics {\nlisten: 127.0.0.1:9864\n}\n',
      },
      hosts,
    );
    startQnetd();
    await cluster.start(1, 2);
    await cluster.agree([1, 2], PATIENCE);
    for (const id of [1, 2]) startDevice(id);
  });

  function startQnetd(): void {
    const run = join(cluster.folder, 'qnetd');
    mkdirSync(join(run, 'corosync-qnetd'), { recursive: true });
    const mount = `mount --bind ${run} /run && exec corosync-qnetd -f -s off`;
    qnetd = new Background(hosts.on(QNETD, 'sh', '-c', mount));
  }

  function startDevice(id: number): void {
    const node = cluster.node(id);
    mkdirSync(join(node.runDir, 'corosync-qdevice'), { recursive: true });
    devices.push(new Background(node.beside('corosync-qdevice', '-f')));
  }

  after(async () => {
    await cluster.dispose(false);
    await Promise.all([qnetd, ...devices].map((each) => each.end('SIGKILL')));
  });

  const complaints = () => [qnetd, ...devices].map((each) => each.tail).join('\n');

  /** Waits until a node is quorate or not, with this number of votes, in a ring of these nodes. */
  const becomes = async (id: number, quorate: boolean, votes: number, members: readonly number[]) => {
    await untilNone(
      async () => {
        const { quorum } = cluster.node(id).client;
        const { output } = await cluster.node(id).run('corosync-quorumtool', '-s');
        const total = Number(/^Total votes: +(\d+)$/m.exec(output)?.[1]);
        const wanted = quorum?.members.join() === members.join() && quorum.quorate === quorate;
        return wanted && total === votes ? undefined : `${output}\n${complaints()}`;
      },
      `quorum of node ${id}`,
      PATIENCE,
    );
  };

  /** Whether the node has been quorate without the other one. */
  const quorateAlone = (id: number) =>
    cluster
      .node(id)
      .client.lines.some((line) => line.kind === 'quorum' && line.quorate && line.members.length === 1);

  it('have the vote of the device in addition to their own', async () => {
    for (const id of [1, 2]) await becomes(id, true, 3, [1, 2]);
    // Node 2 learns of the device of node 1 in a separate message.
    const wanted = [/^Flags: +Quorate Qdevice *$/m, /^ +1 +1 +A,V,NMW node1$/m, /^ +0 +1 +Qdevice$/m];
    await untilNone(
      async () => {
        const { output } = await cluster.node(2).run('corosync-quorumtool', '-s');
        return wanted.every((line) => line.test(output)) ? undefined : output;
      },
      'the device on node 2',
      PATIENCE,
    );
  });

  const says = (id: number, pattern: RegExp) =>
    untilNone(
      async () => {
        const { output } = await coterie(cluster.node(id), 'status');
        return pattern.test(output) ? undefined : output;
      },
      `the status of node ${id}`,
      PATIENCE,
    );
  const WELL = /^All is well[^]*survives 1 more node failure/;

  it('warn in their status and their metrics while corosync-qnetd is dead', async () => {
    const scrape = `fetch('http://127.0.0.1:9864/metrics').then((answer) => answer.text()).then(console.log)`;
    const metrics = async () => (await cluster.node(1).run(process.execPath, '-e', scrape)).output;
    await qnetd.end('SIGKILL');
    try {
      await says(1, /^The quorum device casts no vote: [^]*survives no further node failure/);
      assert.match(await metrics(), /^coterie_quorum_device_votes 0$/m);
    } finally {
      startQnetd();
    }
    for (const id of [1, 2]) await says(id, WELL);
    assert.match(await metrics(), /^coterie_quorum_device_votes 1$/m);
  });

  it('both warn while one of them has no corosync-qdevice', async () => {
    await devices[1]!.end('SIGTERM');
    try {
      await says(2, /^The quorum device casts no vote: it has not registered/);
      await says(1, /^The quorum device casts no vote on node 2[^]*survives no further node failure/);
    } finally {
      startDevice(2);
    }
    for (const id of [1, 2]) await says(id, WELL);
  });

  it('continue in exactly one half when they cannot reach each other', async () => {
    await hosts.cut(1, 2);
    // If both halves are equal, the one with the lowest node id wins.
    await becomes(1, true, 2, [1]);
    await becomes(2, false, 1, [2]);
    assert.equal(quorateAlone(2), false);
  });

  it('form one ring again when the network works', async () => {
    await hosts.heal();
    await cluster.agree([1, 2], PATIENCE);
    for (const id of [1, 2]) await becomes(id, true, 3, [1, 2]);
  });

  it('continue in the other half when the host of the first is lost', async () => {
    await Promise.all([cluster.node(1).die(), hosts.powerOff(1)]);
    await becomes(2, true, 2, [2]);
  });

  it('continue there after the goodbye when only the daemon of the first is killed', async () => {
    await cluster.start(1);
    await cluster.agree([1, 2], PATIENCE);
    startDevice(1);
    await untilNone(
      async () => {
        const { output } = await cluster.node(2).run('corosync-quorumtool', '-s');
        return /^ +1 +1 +A,V,NMW node1$/m.test(output) ? undefined : output;
      },
      'the device of node 1',
      PATIENCE,
    );
    const timeouts = () =>
      cluster.node(2).run('corosync-cmapctl', '-m', 'stats', 'stats.srp.consensus_timeouts');
    const before = await timeouts();
    assert.match(before.output, /= [1-9]/);
    await cluster.node(1).kill();
    await becomes(2, true, 2, [2]);
    assert.deepEqual(await timeouts(), before);
  });
});
