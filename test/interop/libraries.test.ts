import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cSource, describeWith, file, program, root, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { following, runBeside, Twins } from '@coterie/test-support/cluster/twins';
import { documentedErrors, unseen } from './documented-errors.js';

const PATIENCE = 20_000;
/** An address without a qnetd, because the suite itself acts as the quorum device. */
const NOWHERE = '10.98.0.99';
/** The output if all libraries report the same error. */
const all = (error: number): string =>
  ['corosync_cfg', 'cmap', 'cpg', 'quorum', 'votequorum']
    .map((library) => `${library}_initialize ${error}\n`)
    .join('');

const suites: Record<string, readonly string[]> = {
  'connection-suite': ['-lcfg', '-lcmap', '-lcpg', '-lquorum', '-lvotequorum'],
  'cfg-suite': ['-lcfg'],
  'cmap-suite': ['-lcmap'],
  'cpg-suite': ['-lcpg'],
  'quorum-suite': ['-lquorum', '-lvotequorum'],
};
const headers = ['cfg', 'cmap', 'cpg', 'quorum', 'votequorum'].map((name) =>
  file(`/usr/include/corosync/${name}.h`),
);
const needs = [root, ...['corosync', 'gcc', 'ip', 'nsenter', 'setpriv'].map(program), ...headers];

const sorted = (rows: string): string => rows.trimEnd().split('\n').sort().join('\n') + '\n';

/**
 * Sorts lists whose order has no meaning. The order of groups in an iteration is not defined. votequorum of corosync lists the
 * nodes in the order in which it has learnt of them, which varies.
 */
const inOrder = (text: string): string =>
  text
    .replace(/^(found .*\n)+/gm, sorted)
    .replace(/^(votes context \d+ quorate \d)((?: \d+:\d+)+)$/gm, (_, head: string, nodes: string) =>
      [head, ...nodes.trim().split(' ').sort()].join(' '),
    );

describeWith(needs, 'programs of libcfg, libcmap, libcpg, libquorum and libvotequorum', function () {
  this.timeout(120_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-suites-'));
  let twins: Twins;

  before(async () => {
    for (const [name, libraries] of Object.entries(suites)) {
      const source = cSource(name);
      execFileSync('gcc', ['-O1', '-Wall', '-Wextra', '-o', join(folder, name), source, ...libraries]);
    }
    twins = await Twins.start();
  });

  after(async () => {
    await twins.dispose();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Runs a suite with the daemon of node 1, and returns its output. */
  const said = async (cluster: Cluster, suite: string, ...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runBeside(cluster, 1, [join(folder, suite), ...args]);
    assert.equal(code, 0, `${suite} ${args.join(' ')}: ${stdout}${stderr}`);
    assert.doesNotMatch(stdout, /waited in vain/);
    return inOrder(stdout);
  };

  /** For each run, a line which shows that the run reached its goal. */
  const runs: [command: string, reached: RegExp][] = [
    ['cmap-suite', /^additions: own suite\.t\.key2 event 4 new\(11 8 another\)/m],
    ['quorum-suite quorum', /^v1 nodes ring 1\.1 members 1 2 3 joined/m],
    ['quorum-suite votequorum', /^node 2 state 1 votes 2 expected 4 highest 4 total 4 quorum 3/m],
    ['cpg-suite calls', /^deliver suite from 1\/self length 3000000 /m],
    ['cpg-suite zero-copy', /^deliver suite-zero from 1\/self length 1047552 /m],
    ['cfg-suite', /^try_shutdown of another 10$/m],
  ];
  for (const [command, reached] of runs) {
    it(command, async () => {
      const [suite, ...args] = command.split(' ');
      const [theirs, ours] = await twins.each((cluster) => said(cluster, suite!, ...args));
      assert.match(theirs, reached);
      assert.deepEqual(ours.split('\n'), theirs.split('\n'));
    });
  }

  it('join a group again after a leave, on the same connection to coteried', async () => {
    const joins = (await said(twins.coteried, 'cpg-suite', 'rejoin')).match(
      /^group \S+(?=.* joined 1\/self)/gm,
    );
    assert.deepEqual(joins, ['group suite-first', 'group suite-first', 'group suite-second']);
  });

  it('cause every error that the manual names for a function', async () => {
    const seen = new Set<string>();
    for (const [suite, ...args] of [['cmap-suite'], ['cpg-suite', 'calls']] as const) {
      for (const [, call, error] of (await said(twins.coteried, suite, ...args)).matchAll(
        /^(\w+)\(.* (\d+)$/gm,
      ))
        seen.add(`${call} ${error}`);
    }
    assert.deepEqual(unseen(documentedErrors, seen), []);
  });

  it('quorum-suite device', async () => {
    const own = await Twins.start({ qnetd: NOWHERE });
    try {
      const [theirs, ours] = await own.each((cluster) => said(cluster, 'quorum-suite', 'device'));
      assert.match(theirs, /^node 1 state 1 votes 1 expected 4 highest 4 total 4 .* device 'suite' with 1$/m);
      assert.deepEqual(ours.split('\n'), theirs.split('\n'));
    } finally {
      await own.dispose();
    }
  });

  it('can connect, or learn why not', async () => {
    const suite = join(folder, 'connection-suite');
    const nobody = ['setpriv', '--reuid', 'nobody', '--regid', 'nogroup', '--clear-groups'];
    for (const [user, error] of [
      [[], 1],
      [nobody, 11],
    ] as const) {
      const [theirs, ours] = await twins.each((cluster) =>
        runBeside(cluster, 1, [...user, suite, 'connect']),
      );
      assert.equal(theirs.stdout, all(error));
      assert.equal(ours.stdout, theirs.stdout);
    }
  });

  it('learn from every call that the daemon has ended', async () => {
    const [theirs, ours] = await twins.each(async (cluster) => {
      const orphan = following(cluster, 3, [join(folder, 'connection-suite'), 'outlive']);
      await untilNone(
        () => (orphan.text.endsWith('\nconnected\n') ? undefined : orphan.text),
        'its connections',
        PATIENCE,
      );
      await cluster.node(3).kill();
      await orphan.end('go on\n');
      return orphan.text;
    });
    assert.match(theirs, /^cpg_join\(.* 2$/m);
    assert.deepEqual(ours.split('\n'), theirs.split('\n'));
  });

  it('shut the daemon down if no program objects any more', async () => {
    const [theirs, ours] = await twins.each((cluster) => said(cluster, 'cfg-suite', 'shutdown'));
    assert.match(theirs, /^try_shutdown of another 1$/m);
    assert.deepEqual(ours.split('\n'), theirs.split('\n'));
  });
});
