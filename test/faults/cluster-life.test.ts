import assert from 'node:assert/strict';
import { join } from 'node:path';
import { oneIn } from '@coterie/test-support';
import type { Outcome } from '@coterie/test-support/cluster/nodes';
import {
  CLI,
  CONF,
  KEY,
  Ledger,
  bytesOf,
  cluster,
  followAdvice,
  form,
  invitation,
  killDaemon,
  listeners,
  refused,
  startAgain,
  startDaemon,
  stopped,
} from './forming/steps.js';
import type { Node } from './node.js';
import { describeScenarios, type Scenario } from './scenario.js';

type Three = [Node, Node, Node];

const REMOVED = /this machine was node \d, and was removed from its cluster/;

/** Holds `$2` connections to the invitations at `$1` open without a word, while the rest of the line runs. */
const BESIDE_IDLE_CONNECTIONS = `
  const [host, count, ...command] = process.argv.slice(1);
  const idle = (then) => net.connect(5405, host, then).on('error', () => {});
  let left = Number(count);
  const run = () => process.exit(child_process.spawnSync(process.execPath, command, { stdio: 'inherit' }).status);
  (function next() { left-- > 0 ? idle(next) : run(); })();`;

function apply(node: Node, content: string): Promise<Outcome> {
  node.machine.write('/run/new.conf', content);
  return node.coterie('config', 'apply', '/run/new.conf');
}

async function applied(outcome: Promise<Outcome>): Promise<void> {
  const { code, output } = await outcome;
  assert.equal(code, 0, output);
}

// Forming a cluster costs as much as most of what happens to it, so each cluster goes through several events.
const scenarios: Scenario[] = [
  {
    title: 'one command on one node restores a backup into an empty cluster, and into no other',
    nodes: 4,
    corosync: 'cannot',
    async run(site) {
      const [one, two, three, old] = site.nodes as [...Three, Node];
      const ledger = new Ledger();
      const backup = `${site.folder}/monday.backup`;
      // The new cluster is the older one, whose state would otherwise win.
      await form([one, two, three]);
      await form([old]);
      await ledger.write(old);
      await old.machine.must(process.execPath, CLI, 'backup', backup);
      await site.hosts.powerOff(4);

      await two.machine.must('sh', '-c', `head -c -1 ${backup} >/run/cut.backup`);
      await refused(two.coterie('cluster', 'restore', '/run/cut.backup'), /cannot restore/);
      assert.deepEqual(await followAdvice(two, `coterie restore ${backup}`), [
        `coterie restore ${backup}`,
        `coterie cluster restore ${backup}`,
      ]);
      await ledger.write(three);
      await refused(one.coterie('cluster', 'restore', backup), /the cluster is not empty/);

      for (const node of [one, two, three]) await killDaemon(node);
      for (const node of [one, three]) await startAgain(site, node);
      await ledger.write(one);

      // As the refusal says.
      for (const node of [one, three]) await killDaemon(node);
      for (const node of [one, two, three])
        await node.machine.must('mv', '/var/lib/coterie', '/var/lib/coterie.old');
      for (const node of [one, two, three]) await startAgain(site, node);
      await site.shows(one.id, /^All is well/);
      await cluster(one, 'restore', backup);
      await new Ledger(['write0']).write(two);
    },
  },
  {
    title:
      'one command rotates the key under load, on all nodes or on none, and the advice mends a rotation that fails halfway',
    corosync: 'cannot',
    async run(site) {
      const [one, two, three] = site.nodes as Three;
      const keys = (): Promise<unknown[]> => Promise.all(site.nodes.map((node) => bytesOf(node, KEY)));
      await form(site.nodes);
      const old = (await bytesOf(one, KEY))!;
      await three.machine.must('mount', '--bind', '-o', 'ro', '/etc/coterie', '/etc/coterie');
      await refused(one.coterie('rotate-key'), /node 3: .*EROFS.*Nothing has changed/);
      await three.machine.must('umount', '/etc/coterie');
      assert.deepEqual(await keys(), [old, old, old]);

      for (const node of site.nodes) node.startClient();
      await site.formed();
      const ring = async (): Promise<string> => /^Ring \S+/m.exec((await one.coterie('status')).output)![0];
      const before = await ring();
      site.load();
      await two.machine.must(process.execPath, CLI, 'rotate-key');
      await site.delivers();
      assert.equal(await ring(), before);
      const key = (await bytesOf(one, KEY))!;
      assert.notDeepEqual(key, old);
      assert.deepEqual(await keys(), [key, key, key]);
      assert.equal(await three.machine.must('stat', '--format=%a', KEY), '400\n');

      await killDaemon(two);
      await site.shows(one.id, /2 of 3 nodes/);
      await refused(one.coterie('rotate-key'), /node 2 is not in the ring.*Nothing has changed/);
      // It has read the new key, so the others use that too.
      await startAgain(site, two);
      await site.shows(two.id, /^All is well/);

      // The new file can be staged beside a mount point, but cannot replace it.
      await three.machine.must('mount', '--bind', KEY, KEY);
      await refused(one.coterie('rotate-key'), /node 3: .*EBUSY.*Repeat the command/);
      await three.machine.must('umount', KEY);
      assert.notDeepEqual(await bytesOf(one, KEY), await bytesOf(three, KEY));
      await one.machine.must(process.execPath, CLI, 'rotate-key');

      // The daemon comes back only if it has the key of the repeated rotation. The next one kills it, with the new file in place.
      await killDaemon(three);
      const hook = [
        `KILL_AT=after rename to ${KEY}$`,
        `NODE_OPTIONS=--import ${join(import.meta.dirname, 'forming/kill-at.js')}`,
      ];
      await site.until('a new daemon', async () => {
        const { code, output } = await three.machine.run('env', ...hook, ...three.daemon, '-c', CONF);
        return code === 0 ? undefined : output;
      });
      await site.shows(three.id, /^All is well/);
      const interrupted = one.coterie('rotate-key');
      await refused(interrupted, /the ring has changed/);
      await three.machine.must('rm', '/run/coterie/coteried.pid');
      await startAgain(site, three);
      for (const node of [one, three]) await site.shows(node.id, /The key of .* differs/);
      assert.deepEqual(await bytesOf(two, KEY), await bytesOf(three, KEY));

      assert.match(
        (await three.coterie('reload')).output,
        /Nodes 1, 2 are not in the ring, and have not reloaded/,
      );
      await refused(interrupted, /If a node is missing, .* "coterie reload" on every node/);
      for (const node of [one, three]) await site.shows(node.id, /then run on every node: coterie reload/);
      await one.machine.must(process.execPath, CLI, 'reload');
      await site.shows(three.id, /3 of 3 nodes/);
    },
  },
  {
    title:
      'a node that was down catches up with a join, and removed nodes stay stopped, say why, and can join again',
    nodes: 4,
    corosync: 'cannot',
    async run(site) {
      const [one, two, three, four] = site.nodes as [...Three, Node];
      const ledger = new Ledger();
      await form([one, two, three]);
      await killDaemon(three);
      await site.shows(one.id, /2 of 3 nodes/);
      await cluster(four, 'join', await invitation(two));
      await ledger.write(four);
      await startDaemon(three);
      await site.shows(three.id, /4 of 4 nodes[^]*Quorum yes: 4 of 4 votes/);
      await ledger.write(three);
      assert.equal(three.machine.read(CONF), one.machine.read(CONF));
      await site.until('a closed port', () => listeners(three));

      const unlist = (id: number) => {
        const entry = new RegExp(` {2}node \\{\\n +nodeid: ${id}[^}]*\\}\\n`);
        return apply(one, one.machine.read(CONF).replace(entry, ''));
      };
      await applied(unlist(4));
      await stopped(site, four);
      await refused(startDaemon(four), REMOVED);

      await killDaemon(three);
      await site.shows(one.id, /2 of 3 nodes/);
      await cluster(one, 'remove', 'node3');
      await startDaemon(three);
      await stopped(site, three);

      await refused(unlist(2), /would lose its majority: "coterie cluster remove 2"/);
      await cluster(one, 'remove', '2');
      await stopped(site, two);
      for (const node of [two, three, four]) {
        await refused(startDaemon(node), REMOVED);
        await refused(node.coterie('status'), REMOVED);
      }
      await cluster(four, 'join', await invitation(one));
      await site.shows(four.id, /2 of 2 nodes/);
    },
  },
  {
    title:
      'a token is taken as it was pasted, and a change that would cost quorum names the removal that works',
    corosync: 'cannot',
    async run(site) {
      const [one, two, three] = site.nodes as Three;
      // Without its last digit, this is an address too.
      const address = `${site.hosts.address(1)}2`;
      await one.machine.must('ip', 'address', 'add', `${address}/24`, 'dev', 'eth0');
      await cluster(one, 'create', '--nodes', '1', '--address', address);
      const token = await invitation(one);
      const other = (char: string): string => (char === 'A' ? 'B' : 'A');
      for (const damaged of [token.slice(0, -1), token.slice(0, 52) + other(token[52]!) + token.slice(53)])
        await refused(two.coterie('cluster', 'join', damaged), /not a whole token/);
      await cluster(two, 'join', `"${token.slice(0, 30)}`, ...`${token.slice(30)}".`.split(/(?=-)/));

      const mail = `\ufeff\r\n> coterie cluster join ${(await invitation(one)).replace(/.{60}/, '$&\r\n> ')}\r\n> Bye`;
      three.machine.write('/run/token.txt', Buffer.from(mail, 'utf16le'));
      await three.machine.must('sh', '-c', '"$0" "$1" cluster join </run/token.txt', process.execPath, CLI);
      await site.shows(one.id, /3 of 3 votes/);

      const ledger = new Ledger();
      await ledger.write(one);
      await killDaemon(three);
      await site.shows(one.id, /2 of 3 nodes/);
      assert.deepEqual(await followAdvice(one, 'coterie cluster remove node2'), [
        'coterie cluster remove node2',
        'coterie cluster remove 2 3',
      ]);
      await ledger.write(one);

      await cluster(three, 'join', await invitation(one));
      await killDaemon(three);
      await site.shows(one.id, /Not quorate: 1 of 2/);
      await one.coterie('quorum', 'expected', '1');
      await one.coterie('force');
      assert.deepEqual(await followAdvice(one, 'coterie cluster invite'), [
        'coterie cluster invite',
        'coterie cluster remove 4',
      ]);
      await ledger.write(one);
    },
  },
  {
    title:
      'idle connections block no invitation, the lost half with two_node is replaced, and config apply refuses harmful files',
    corosync: 'cannot',
    async run(site) {
      const [one, two, three] = site.nodes as Three;
      await form([one]);
      const join = [CLI, 'cluster', 'join', await invitation(one)];
      await two.machine.must(
        process.execPath,
        '-e',
        BESIDE_IDLE_CONNECTIONS,
        site.hosts.address(1),
        '600',
        ...join,
      );
      await site.shows(one.id, /2 of 2 votes/);

      const edit = (from: string, to: string) =>
        applied(apply(one, one.machine.read(CONF).replace(from, to)));
      await edit('quorum {', 'quorum {\n  two_node: 1');
      await killDaemon(two);
      await site.shows(one.id, /1 of 2 nodes/);
      await cluster(one, 'remove', 'node2');
      await refused(
        one.coterie('cluster', 'invite'),
        /two_node.*remove it first, with "coterie config apply"/,
      );
      await edit('  two_node: 1\n', '');
      await cluster(three, 'join', await invitation(one));
      await site.shows(three.id, /Quorum yes: 2 of 2 votes/);

      const text = one.machine.read(CONF);
      await refused(
        apply(one, text.slice(0, text.indexOf('quorum {'))),
        /cut off: it ends before "quorum \{"/,
      );
      await refused(apply(one, text.replace(/quorum \{[^}]*\}/, '')), /quorum.provider would change/);
      await refused(apply(one, text.replace('name: coterie', 'name: shop')), /cluster_name would change/);
      assert.equal(three.machine.read(CONF), text);

      for (const [at, save] of [
        (edited: string) => `\ufeff${edited.replaceAll('\n', '\r\n')}`,
        (edited: string) => edited.replaceAll('\n', '\r'),
        (edited: string) => edited.replaceAll(/^ +|(?<=:) /gm, '\u00a0'),
      ].entries()) {
        await applied(apply(one, save(text.replace('timeout: 3000', `timeout: 400${at}`))));
        assert.match(
          (await three.coterie('db', 'get', 'totem.failure_timeout')).output,
          new RegExp(`400${at}`),
        );
      }
    },
  },
  {
    title: 'after two of three machines are lost, the printed advice leads to a healthy cluster',
    nodes: 4,
    corosync: 'cannot',
    async run(site) {
      const [one, two, three, four] = site.nodes as [...Three, Node];
      const ledger = new Ledger();
      await form([one, two, three]);
      await ledger.write(one);
      for (const node of [two, three]) await killDaemon(node);
      await site.shows(one.id, /Not quorate: 1 of 3/);
      await refused(one.coterie('cluster', 'remove', 'node2'), /run: coterie force/);
      assert.deepEqual(await followAdvice(one, 'coterie force'), [
        'coterie force',
        'coterie quorum expected 1',
        'coterie force',
        'coterie cluster remove 2 3',
      ]);
      await killDaemon(one);
      await startAgain(site, one);
      await cluster(four, 'join', await invitation(one));
      await ledger.write(four);
      await site.shows(one.id, /2 of 2 nodes[^]*Quorum yes: 2 of 2 votes/);

      // By their old file, these two have quorum.
      await Promise.all([two, three].map(startDaemon));
      for (const node of [two, three]) await stopped(site, node);
      await refused(startDaemon(two), REMOVED);
    },
  },
];

describeScenarios('The life of a formed cluster', oneIn(2, scenarios));
