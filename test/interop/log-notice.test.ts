import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, root, until } from '@coterie/test-support';
import { Cluster, type Kind } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';

const PATIENCE = 60_000;
const needs = [root, ...['corosync', 'gcc', 'ip', 'nsenter', 'setpriv'].map(program)];
const LOGGING =
  'logging {\nto_logfile: yes\nlogfile: /var/log/corosync/corosync.log\nlogfile_priority: notice\n}';

/** The events of node 1, in their order. */
const EVENTS: Readonly<Record<string, Readonly<Record<Kind, RegExp>>>> = {
  start: { corosync: /Cluster Engine .*starting up/, coteried: /coteried \S+ starts as node 1/ },
  wait: { corosync: /Waiting for all cluster members/, coteried: /waits for all nodes/ },
  ready: { corosync: /ready to provide service/, coteried: /ready for clients/ },
  join: { corosync: /Members joined: 2/, coteried: /members 1 2; joined: 2/ },
  quorum: { corosync: /within the primary component/, coteried: /is in the primary component/ },
  reload: { corosync: /reload requested by node 2/, coteried: /node 2 has started a reload/ },
  shutdown: { corosync: /Node 2 was shut down/, coteried: /node 2 was shut down/ },
  leave: { corosync: /Members left: 2/, coteried: /members left: 2/ },
  loss: { corosync: /within the non-primary component/, coteried: /not in the primary component/ },
  stop: { corosync: /shut down by a signal/, coteried: /ended: SIGTERM/ },
};

describeWith(needs, 'the priority notice logs the start, the membership, quorum and the stop', function () {
  this.timeout(180_000);

  for (const kind of ['corosync', 'coteried'] as const)
    it(`with ${kind}`, async () => {
      const plan = {
        transport: 'udpu',
        token: 1000,
        quorum: ['wait_for_all: 1'],
        sections: LOGGING,
      } as const;
      const cluster = Cluster.create(
        { ...plan, nodes: [kind, kind], library: 'libcpg', own: { logs: '/var/log/corosync' } },
        await Hosts.create([1, 2]),
      );
      const log = (): string =>
        readFileSync(join(cluster.folder, '1/logs/corosync.log'), { encoding: 'utf8', flag: 'a+' });
      const logs = (event: string): Promise<void> =>
        until(() => EVENTS[event]![kind].test(log()), log, PATIENCE);
      try {
        await cluster.start(1);
        await logs('ready');
        await cluster.start(2);
        await cluster.agree([1, 2], PATIENCE);
        await logs('quorum');
        // corosync sometimes loses the line of a reload that has succeeded, so it gets further tries.
        await until(
          async () => {
            const { code, output } = await cluster.node(2).run('corosync-cfgtool', '-R');
            assert.equal(code, 0, output);
            return kind === 'coteried' || EVENTS['reload']![kind].test(log());
          },
          log,
          PATIENCE,
        );
        await cluster.node(2).run('corosync-cfgtool', '-H');
        await logs('loss');
        await cluster.node(1).stop();
        const inOrder = Object.values(EVENTS).map((each) => each[kind].source);
        assert.match(log(), new RegExp(inOrder.join('[^]*')));
        assert.doesNotMatch(log(), / info +\[/);
      } finally {
        await cluster.dispose(false);
      }
    });
});
