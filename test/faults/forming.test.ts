import assert from 'node:assert/strict';
import { oneIn } from '@coterie/test-support';
import { installStock } from './forming/added-engine.js';
import {
  CLI,
  CONF,
  KEY,
  Ledger,
  SAMPLE,
  bytesOf,
  captured,
  cluster,
  doomed,
  invitation,
  killedJoin,
  listeners,
  refused,
  stopped,
  tokensIn,
} from './forming/steps.js';
import { CONF as COROSYNC_CONF, type Node } from './node.js';
import { describeScenarios, type Scenario } from './scenario.js';

async function mustHaveSameFiles([first, ...others]: readonly Node[]): Promise<void> {
  for (const node of others) {
    assert.equal(node.machine.read(CONF), first!.machine.read(CONF));
    assert.deepEqual(await bytesOf(node, KEY), await bytesOf(first!, KEY));
    assert.equal(await node.machine.must('stat', '--format=%a', KEY), '400\n');
  }
}

/** As after the installation of the package. */
async function runSample(node: Node): Promise<void> {
  node.machine.write(CONF, SAMPLE);
  await node.machine.must(...node.daemon, '-c', CONF);
}

const scenarios: Scenario[] = [
  {
    title: 'three hosts need one command each, and a fourth joins and is removed under load',
    nodes: 4,
    corosync: 'cannot',
    async run(site) {
      const [one, two, three, four] = site.nodes as [Node, Node, Node, Node];
      const theirs = one.machine.read(COROSYNC_CONF);
      const ledger = new Ledger();
      const created = await cluster(one, 'create');
      assert.match(created, /The daemon runs detached/);
      const tokens = tokensIn(created);
      await ledger.write(one);
      const packets = await captured(site, 1, () =>
        Promise.all([cluster(two, 'join', tokens[0]!), cluster(three, 'join', tokens[1]!)]),
      );
      await site.until('a closed port', () => listeners(one));
      await mustHaveSameFiles([one, two, three]);
      assert.match(one.machine.read(CONF), /failure_timeout: 3000/);
      assert.doesNotMatch(one.machine.read(CONF), /quorum_votes/);
      assert.match(
        (await three.coterie('status')).output,
        /3 of 3 nodes.*knet, aes256\/sha256[^]*3 of 3 votes/,
      );
      assert.equal(one.machine.read(COROSYNC_CONF), theirs);
      assert.match((await two.coterie('doctor')).output, /\/etc\/coterie\/corosync\.conf/);

      const key = (await bytesOf(one, KEY))!;
      for (const token of tokens) {
        const fields = Buffer.from(token.slice('cot1_'.length), 'base64url');
        assert.ok(packets.includes(fields.toString('hex', 0, 4)), 'the capture has the handshake');
        assert.ok(!packets.includes(fields.subarray(4, 28)), 'the secret of the token is in the capture');
      }
      for (const secret of [
        key.subarray(0, 16),
        key.toString('base64', 0, 15),
        key.toString('hex', 0, 16),
        'keyfile',
      ])
        assert.ok(!packets.includes(secret), 'the key or the file is in the capture');

      const members = [one, two, three];
      for (const node of members) node.startClient();
      await site.formed([1, 2, 3]);
      // These daemons are real-time. With a token that never rests, they would starve the other scenarios.
      site.load([1, 2, 3], 200, 100);
      await cluster(four, 'join', await invitation(two));
      await mustHaveSameFiles(site.nodes);
      four.startClient();
      await site.formed();
      await ledger.write(four);
      assert.match(
        await cluster(three, 'remove', 'node4'),
        /Node 4 \(node4\) is removed. Its daemon has stopped/,
      );
      await stopped(site, four);
      await site.formed([1, 2, 3]);
      await site.delivers([1, 2, 3]);
      for (const { client: receiver } of members) {
        assert.ok(
          receiver.lines.every((line) => line.kind !== 'quorum' || line.quorate),
          'quorum was lost',
        );
        for (const { client: sender } of members) {
          const got = receiver.lines.flatMap((line) =>
            line.kind === 'got' && line.from === sender.self && line.sound ? line.counter : [],
          );
          assert.ok(sender.sent > 3, 'there was load');
          assert.deepEqual(got, [...Array(sender.sent).keys()]);
        }
      }
      await mustHaveSameFiles(members);
      assert.doesNotMatch(one.machine.read(CONF), /node4/);

      // Down to one node: first without a dead one, then without a running one.
      await site.hosts.powerOff(1);
      await site.formed([2, 3]);
      assert.match(await cluster(two, 'remove', 'node1'), /It was not in the ring/);
      await refused(two.coterie('cluster', 'remove', 'node2'), /run the command on a node that stays/);
      await cluster(two, 'remove', 'node3');
      await ledger.write(two);
    },
  },
  {
    title: 'a join is killed at each step, and the cluster of one node keeps its quorum and its state',
    nodes: 3,
    corosync: 'cannot',
    async run(site) {
      const [one, two, three] = site.nodes as [Node, Node, Node];
      const ledger = new Ledger();
      // Its state is older than that of the cluster, and would win.
      await runSample(two);
      await new Ledger().write(two, 'foreign');
      await runSample(one);
      await ledger.write(one);
      const [token] = tokensIn(await cluster(one, 'create')) as [string];
      const key = await bytesOf(one, KEY);
      for (const step of [
        'after write .*"addresses"',
        'after renameSync /var/lib/coterie/',
        'before renameSync .*authkey$',
        'after renameSync .*authkey$',
        'before renameSync .*corosync.conf$',
        'before execFile .*coteried',
        'after execFile .*coteried',
        'before write .*"ready"',
        'after write .*"ready"',
      ]) {
        await killedJoin(two, token, step);
        await ledger.write(one);
        assert.deepEqual((await bytesOf(two, KEY)) ?? key, key, step);
        const text = two.machine.read(CONF);
        if (text !== SAMPLE) assert.match(text, /^totem \{[^]*name: node2[^]*votequorum\n\}$/m, step);
      }
      assert.match(await cluster(two, 'join', token), /is node 2 of the cluster/);
      await ledger.write(two);

      // Now the inviting process dies: when the machine is listed, when it has the key, and when it has its vote.
      for (const step of ['before write .*"key"', 'after write .*"key"', 'before write .*"joined"']) {
        const [fatal] = tokensIn(await one.machine.must(...doomed(step), 'invite')) as [string];
        await refused(three.coterie('cluster', 'join', fatal), /is lost: repeat the command/);
        await ledger.write(one);
        const { output } = await one.coterie('status');
        assert.equal(
          /because node 3 has no vote[^]*cluster join/.test(output),
          step.startsWith('after'),
          output,
        );
      }
      const piped = `echo ${await invitation(one)} | "$0" "$1" cluster join`;
      await three.machine.must('sh', '-c', piped, process.execPath, CLI);
      await ledger.write(three);
      await mustHaveSameFiles(site.nodes);
      assert.match((await one.coterie('status')).output, /3 of 3 votes/);
    },
  },
  {
    title:
      'a join without an engine, or with an outdated one, fails at once, and succeeds once it is installed',
    nodes: 2,
    corosync: 'cannot',
    async run(site) {
      const [one, two] = site.nodes as [Node, Node];
      await installStock(one, 1);
      const [token] = tokensIn(await cluster(one, 'create')) as [string];
      await one.machine.must(process.execPath, CLI, 'call', 'stock', 'put');
      const join = () => two.coterie('cluster', 'join', token);
      await refused(join(), /cannot become ready: the engine stock is missing/);
      await installStock(two, 0);
      await refused(join(), /cannot become ready: the engine stock is suspended.*migration 1/);
      await installStock(two, 1);
      assert.match(await cluster(two, 'join', token), /is node 2 of the cluster, and has a vote/);
    },
  },
  {
    title: 'wrong, expired and reused invitations are refused, and files are replaced only on request',
    nodes: 3,
    corosync: 'cannot',
    async run(site) {
      const [one, two, three] = site.nodes as [Node, Node, Node];
      const join = (token: string) => three.coterie('cluster', 'join', token);
      const [expired] = tokensIn(await cluster(one, 'create', '--expires', '1')) as [string];
      await site.until('a closed port', () => listeners(one));
      await refused(join(expired), /no open invitation.*expired/);
      await refused(one.coterie('cluster', 'create'), /corosync.conf exists, and nothing was changed/);

      const [token, spare] = tokensIn(await cluster(one, 'invite', '--count', '2')) as [string, string];
      const wrong = `${token.slice(0, 20)}${token[20] === 'A' ? 'B' : 'A'}${token.slice(21)}`;
      await refused(join(wrong), /a character has changed/);
      const edited = `${SAMPLE}logging {\n  debug: on\n}\n`;
      two.machine.write(CONF, edited);
      await refused(two.coterie('cluster', 'join', token), /corosync.conf exists, and nothing was changed/);
      assert.equal(two.machine.read(CONF), edited);
      const joined = await cluster(two, 'join', token, '--force');
      assert.equal(two.machine.read(/Kept the earlier \S+ as (\S+)\.$/m.exec(joined)![1]!), edited);
      await refused(join(token), /refuses the invitation/);

      three.machine.write('/etc/pve/corosync.conf', three.machine.read(COROSYNC_CONF));
      await refused(three.coterie('cluster', 'join', spare, '--force'), /belongs to Proxmox/);
      assert.equal(await bytesOf(three, KEY), undefined);
      assert.doesNotMatch(one.machine.read(CONF), /node3/);
      await cluster(one, 'invite', '--count', '0');
      await site.until('a closed port', () => listeners(one));

      await invitation(one);
      // As systemd does when the daemon stops.
      await one.machine.must('rm', '/run/coterie/invitations.sock');
      await site.until('a closed port', () => listeners(one));
    },
  },
  {
    title: 'create uses the unit where systemd has it, and a corosync node in the ring stops an invitation',
    nodes: 2,
    corosyncOn: [2],
    corosync: 'cannot',
    async run(site) {
      const [one, two] = site.nodes as [Node, Node];
      one.machine.write('/run/systemd/system/.keep', '');
      const systemctl = `#!/bin/sh
        echo "$*" >>/run/calls
        case "$*" in
          *LoadState*) echo loaded ;;
          start*) exec ${one.daemon.join(' ')} -c ${CONF} ;;
        esac`;
      one.machine.write('/run/bin/systemctl', systemctl, 0o755);
      const path = `PATH=/run/bin:${process.env['PATH']}`;
      const created = await one.machine.must(
        'env',
        path,
        process.execPath,
        CLI,
        'cluster',
        'create',
        '--nodes',
        '1',
      );
      assert.match(created, /runs as coterie.service of systemd/);
      assert.match(one.machine.read('/run/calls'), /^enable coterie.service\nstart coterie.service$/m);
      assert.equal(await listeners(one), undefined);

      const node = `  node {\n    nodeid: 2\n    name: node2\n    ring0_addr: ${site.hosts.address(2)}\n  }\n`;
      one.machine.edit(CONF, (text) => text.replace('nodelist {\n', `$&${node}`));
      await one.machine.must(process.execPath, CLI, 'reload');
      two.machine.write(COROSYNC_CONF, `${one.machine.read(CONF)}system {\n  sched_rr: no\n}\n`);
      two.machine.write(KEY, (await bytesOf(one, KEY))!, 0o400);
      two.start();
      one.startClient();
      await site.formed();
      await refused(one.coterie('cluster', 'invite'), /node 2.*corosync/);
      assert.equal(await listeners(one), undefined);
    },
  },
];

describeScenarios('Forming a cluster', oneIn(2, scenarios));
