import assert from 'node:assert/strict';
import { describeScenarios } from './scenario.js';

const METRICS = 'metrics {\n  listen: 127.0.0.1:9864\n}';

describeScenarios('Diagnoses of real faults', [
  {
    title: 'status reports 20 % packet loss, and does not blame the MTU for 60 %',
    corosync: 'cannot',
    sections: METRICS,
    async run(site) {
      await site.boot();
      const node = site.node(1);
      await site.hosts.lose(3, 0.2);
      await site.shows(node.id, /^Link 0 loses packets: of the recent pings, \d+ % to node 3\.$/m);
      await site.poll('the loss in the metrics', async () => {
        const text = await node.get('metrics');
        const expected = [
          /^coterie_link_loss_ratio\{link="0",peer="3"\} 0\.\d+$/m,
          /^coterie_link_loss_ratio\{link="0",peer="2"\} 0$/m,
          /^coterie_link_latency_seconds\{link="0",peer="2"\} 0\.\d+$/m,
          /^coterie_link_mtu_bytes\{link="0",peer="2"\} 1397$/m,
          /^coterie_memory_bytes\{kind="resident"\} \d{8,}$/m,
        ];
        return expected.find((line) => !line.test(text))?.source;
      });
      // With the first rule, this makes 60 %.
      await site.hosts.lose(3, 0.5);
      await site.poll('a loss of 40 % or more', async () => {
        const { output } = await node.coterie('status');
        assert.doesNotMatch(output, /carr(y|ies) only|large ones are dropped/);
        return /loses packets: .* [4-9]\d % to node 3/.test(output) ? undefined : output;
      });
    },
  },
  {
    title: 'the tools name the own interface that is down, and the log warns of each loss',
    corosync: 'cannot',
    corosyncOn: [3],
    async run(site) {
      await site.boot();
      const [other, node] = [site.node(1), site.node(2)];
      const table = await site.shows(node.id, /MTU +1397\n(.*\n){2}.*node3 .*member \(corosync\)/, 'doctor');
      assert.doesNotMatch(table, /node[12] .*corosync\)/);
      await site.shows(node.id, /node3 .*member \(corosync\)/);

      await site.hosts.cable(2, 0).cut();
      const cut = await site.shows(node.id, /^The link at \S+ is down: .* no carrier[^]*Not quorate/);
      assert.doesNotMatch(cut.split(/^Ring /m)[0]!, /nodes? ?[13]/i);
      const why = await site.shows(node.id, /^node2 lost its network[^]*no carrier/m, 'why');
      assert.doesNotMatch(why, /stopped responding/);
      await site.logs(2, /warning .*not in the primary component/);
      await site.logs(1, /warning .*lost link 0 to node 2/);
      await site.logs(1, /warning .*members lost .*: 2$/m);
      assert.doesNotMatch((await other.coterie('status')).output, /loses packets/);

      await node.machine.must('ip', 'link', 'set', 'eth0', 'down');
      const down = await site.shows(
        node.id,
        /daemon: The link at \S+ is down: .*its interface is down/,
        'doctor',
      );
      assert.match(down, /links: The interface eth0 of this machine, .* is down/);
      assert.doesNotMatch(down, /Start node|Assign the address/);
    },
  },
  {
    title: 'a pulled cable is named on udpu too, and a crash is a warning but a clean stop is none',
    corosync: 'cannot',
    transport: 'udpu',
    async run(site) {
      await site.boot();
      await site.node(3).stop();
      await site.formed([1, 2]);
      await site.node(2).kill();
      await site.logs(1, /warning .*members lost .*: 2$/m);
      assert.doesNotMatch(site.node(1).log(), /members lost .*: .*3/);
      await site.hosts.cable(1, 0).cut();
      await site.shows(1, /^The link at \S+ is down: .* no carrier/);
      await site.hosts.heal();
      await site.shows(1, /^Not quorate.*\n +Start node2/);
    },
  },
  {
    title: 'status names a slow node on every member, until it is fast again',
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      await site.hosts.cable(3, 0).slow(50);
      for (const node of site.nodes) {
        const slow = /^Node 3 (\(this node\) )?is slow: .* take \d{3,} ms/m;
        assert.doesNotMatch(await site.shows(node.id, slow), /Node [12] .*is slow/);
      }
      await site.hosts.heal();
      await site.shows(1, /^All is well/);
    },
  },
  {
    title: 'commands that read time out when the daemon hangs',
    corosync: 'cannot',
    nodes: 1,
    async run(site) {
      await site.boot();
      const node = site.node(1);
      node.signal('SIGSTOP');
      const commands = [
        'status',
        'status --json',
        'doctor',
        'top --once',
        'quorum status',
        'db tree',
        'dashboard',
        'logs',
      ];
      const why = node.coterie('why');
      const outcomes = await Promise.all(commands.map((command) => node.coterie(...command.split(' '))));
      for (const [i, { code, output }] of outcomes.entries()) {
        assert.match(output, /has not responded for 7 s/, `${commands[i]}: ${output}`);
        assert.equal(code, 1, commands[i]);
      }
      assert.match((await why).output, /cannot ask the other nodes: .* has not responded/);
      node.signal('SIGCONT');
      await site.shows(node.id, /^All is well/);
    },
  },
]);
