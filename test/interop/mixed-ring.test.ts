import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cSource, describeWith, file, program, root, untilNone } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { following, runBeside } from '@coterie/test-support/cluster/twins';

const PATIENCE = 30_000;
const needs = [
  root,
  ...['corosync', 'corosync-cpgtool', 'corosync-quorumtool', 'gcc', 'ip', 'nsenter', 'setpriv'].map(program),
  file('/usr/include/corosync/cpg.h'),
];

/** Nodes 1 and 3 run corosync, and nodes 2 and 4 run coteried. */
describeWith(needs, 'C programs on corosync and on coteried in one ring', function () {
  this.timeout(120_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-mixed-ring-'));
  const suite = join(folder, 'cpg-suite');
  const all = [1, 2, 3, 4];
  let cluster: Cluster;

  before(async () => {
    const source = cSource('cpg-suite');
    execFileSync('gcc', ['-O1', '-Wall', '-o', suite, source, '-lcpg']);
    const hosts = await Hosts.create(all);
    const nodes = ['corosync', 'coteried', 'corosync', 'coteried'] as const;
    // corosync starts with settings that only coteried has.
    const plan = { totem: ['accelerated_window: 17'], sections: 'cpg {\n  safe: yes\n}\n' };
    cluster = Cluster.create({ transport: 'udpu', token: 1000, nodes, library: 'libcpg', ...plan }, hosts);
    await cluster.start(...all);
    await cluster.agree(all, PATIENCE);
  });

  // A watcher exits when a leave makes it the only member, so those of an earlier test must have left.
  beforeEach(async () => {
    for (const node of all)
      await untilNone(
        async () => {
          const { code, stdout, stderr } = await runBeside(cluster, node, ['corosync-cpgtool']);
          return code === 0 && !stdout.includes('suite-watched') ? undefined : stdout + stderr;
        },
        `an empty group on node ${node}`,
        PATIENCE,
      );
  });

  after(async () => {
    await cluster.dispose(false);
    rmSync(folder, { recursive: true, force: true });
  });

  const tool = async (node: number, ...options: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runBeside(cluster, node, ['corosync-quorumtool', ...options]);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  };
  /** Waits until all nodes show these numbers. */
  const show = (expected: number, total: number): Promise<void> =>
    untilNone(
      async () => {
        for (const node of all) {
          const text = await tool(node, '-s');
          const [shownExpected, shownTotal] = ['Expected votes', 'Total votes'].map(
            (name) => new RegExp(`^${name}: +(\\d+)`, 'm').exec(text)?.[1],
          );
          if (shownExpected !== `${expected}` || shownTotal !== `${total}`)
            return `node ${node} shows ${text}`;
        }
        return undefined;
      },
      `${expected} expected, ${total} votes`,
      PATIENCE,
    );

  it('see votes and expected votes that either kind of node changes', async () => {
    await show(4, 4);
    await tool(1, '-e', '5');
    await show(5, 4);
    await tool(2, '-e', '4');
    await show(4, 4);
    await tool(1, '-v', '2', '-n', '2');
    await show(5, 5);
    await tool(2, '-v', '2', '-n', '1');
    await show(6, 6);
    await tool(4, '-v', '1', '-n', '2');
    await tool(3, '-v', '1', '-n', '1');
    // The expected votes cannot be lower while a node still has its old votes.
    await show(6, 4);
    await tool(4, '-e', '4');
    await show(4, 4);
  });

  it('request no message that comes behind its token', async () => {
    const sentAgain = async (node: number) => {
      const { stdout } = await runBeside(cluster, node, [
        ...['corosync-cmapctl', '-m', 'stats', '-g', 'stats.srp.mcast_retx'],
      ]);
      return Number(/= (\d+)/.exec(stdout)?.[1]);
    };
    const before = await Promise.all(all.map(sentAgain));
    await cluster.exchange(1400, 400);
    assert.deepEqual(await Promise.all(all.map(sentAgain)), before);
    assert.ok(before.every((count) => count >= 0));
  });

  it('hear messages that a coteried node sends with safe delivery', async () => {
    const watchers = all.map((node) => following(cluster, node, [suite, 'watch']));
    for (const watcher of watchers)
      await untilNone(
        () => (/members( \d\/\w+\/0){4} left/.test(watcher.text) ? undefined : watcher.text),
        'all watchers',
        PATIENCE,
      );
    const { code, stdout, stderr } = await runBeside(cluster, 2, [suite, 'safe']);
    assert.equal(code, 0, stdout + stderr);
    for (const watcher of watchers) {
      const heard = () => watcher.text.match(/^deliver suite-watched from 2\/other length 4 /gm)?.length;
      await untilNone(() => (heard() === 100 ? undefined : watcher.text), 'all messages', PATIENCE);
    }
    await Promise.all(watchers.map((each) => each.end()));
  });

  for (const [dying, kind] of [
    [3, 'corosync'],
    [4, 'coteried'],
  ] as const) {
    it(`see a process of a ${kind} node join, and leave with its node`, async () => {
      const watchers = [1, 2].map((node) => following(cluster, node, [suite, 'watch']));
      const joined = (text: string, process: RegExp) => (process.test(text) ? undefined : text);
      for (const watcher of watchers)
        await untilNone(
          () => joined(watcher.text, /members.* [12]\/\w+\/0 [12]\/\w+\/0 left/),
          'both watchers',
          PATIENCE,
        );
      const joiner = following(cluster, dying, [suite, 'join']);
      const came = new RegExp(`joined ${dying}/other/1$`, 'm');
      for (const watcher of watchers)
        await untilNone(() => joined(watcher.text, came), 'the newcomer', PATIENCE);
      await cluster.node(dying).kill();
      const NODE_DOWN = 3;
      const went = new RegExp(`left ${dying}/other/${NODE_DOWN} joined$`, 'm');
      for (const watcher of watchers) await untilNone(() => joined(watcher.text, went), 'its end', PATIENCE);
      await Promise.all([joiner, ...watchers].map((each) => each.end()));
      await cluster.start(dying);
      await cluster.agree(all, PATIENCE);
    });
  }
});
