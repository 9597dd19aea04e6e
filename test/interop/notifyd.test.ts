import assert from 'node:assert/strict';
import { describeWith, program, root, untilNone } from '@coterie/test-support';
import { Background } from '@coterie/test-support/cluster/background';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';

const PATIENCE = 20_000;
const needs = [
  root,
  ...['gcc', 'ip', 'nsenter', 'setpriv', 'stdbuf', 'corosync', 'corosync-notifyd'].map(program),
];

/** corosync-notifyd with a corosync and with a coteried, in one ring that other nodes leave. */
describeWith(needs, 'corosync-notifyd on corosync and on coteried', function () {
  this.timeout(90_000);
  const CORO = 1;
  const OURS = 2;
  const others = [3, 4];
  let cluster: Cluster;
  const notifiers = new Map<number, Background>();

  before(async () => {
    const hosts = await Hosts.create([CORO, OURS, ...others]);
    const nodes = ['corosync', 'coteried', 'coteried', 'coteried'] as const;
    cluster = Cluster.create({ transport: 'udpu', token: 1000, nodes, library: 'libcpg' }, hosts);
    await cluster.start(CORO, OURS, ...others);
    await cluster.agree([CORO, OURS, ...others], PATIENCE);
  });

  after(async () => {
    await cluster.dispose(false);
    await Promise.all([...notifiers.values()].map((each) => each.end('SIGKILL')));
  });

  /** The messages of a notifier with SELF for its own node, without those about the programs of this test. */
  const told = (id: number) =>
    notifiers
      .get(id)!
      .output.split('\n')
      .filter((line) => line.startsWith('[notice]') && !/connected (to|from) corosync$/.test(line))
      .map((line) => line.replace(new RegExp(`\\S+\\[${id}\\]`), 'SELF'));

  /** Waits until both notifiers have written these messages, and no others, since line `from`. */
  const tell = async (from: number, ...wanted: RegExp[]) => {
    for (const id of [CORO, OURS]) {
      await untilNone(
        () => (told(id).length >= from + wanted.length ? undefined : notifiers.get(id)!.tail),
        `news of node ${id}`,
        PATIENCE,
      );
    }
    // The notifier learns of members and of quorum on different connections, so the order varies.
    const news = (id: number) => told(id).slice(from).sort();
    const lines = news(CORO);
    assert.equal(lines.length, wanted.length, lines.join('\n'));
    wanted.forEach((pattern, i) => assert.match(lines[i]!, pattern));
    assert.deepEqual(news(OURS), lines);
  };

  it('reports at its start whether the node is quorate', async () => {
    for (const id of [CORO, OURS])
      notifiers.set(
        id,
        new Background(cluster.node(id).beside('stdbuf', '-oL', 'corosync-notifyd', '-f', '-o', '-n')),
      );
    await tell(0, /SELF is now quorate$/);
  });

  it('reports which node has left', async () => {
    await cluster.node(3).kill();
    await tell(1, /10\.98\.0\.3\[3\] ip:10\.98\.0\.3 left$/);
  });

  it('reports the loss of quorum', async () => {
    await cluster.node(4).kill();
    await tell(2, /10\.98\.0\.4\[4\] ip:10\.98\.0\.4 left$/, /SELF has lost quorum$/);
  });

  it('reports which node has joined, and that quorum has returned', async () => {
    await cluster.start(3);
    await tell(4, /10\.98\.0\.3\[3\] ip:10\.98\.0\.3 joined$/, /SELF is now quorate$/);
  });
});
