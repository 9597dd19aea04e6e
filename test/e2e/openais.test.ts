import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MOST_OF_A_PROGRAM } from '@coterie/engine-locks/messages';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { describeWith, program, ROOT, untilNone } from '@coterie/test-support';
import { CLibraries } from '@coterie/test-support/c/libraries';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { type Following, following, runBeside } from '@coterie/test-support/cluster/twins';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';

const PATIENCE = 30_000;
const NODES = [1, 2, 3];
const engines = ['checkpoints', 'confdb', 'cpg', 'locks', 'quorum'];

describeWith(['gcc', 'make', 'setpriv'].map(program), 'the C libraries with the API of OpenAIS', function () {
  this.timeout(120_000);
  let libraries: CLibraries;
  let cluster: Cluster;
  let failed = false;

  before(async () => {
    libraries = new CLibraries();
    const daemon = daemonProject(libraries.folder);
    cluster = await startRing({ nodes: NODES.length, token: 1000, project: () => daemon });
  });

  afterEach(function () {
    failed ||= this.currentTest?.state === 'failed';
  });

  after(async () => {
    libraries.remove();
    await endRing(cluster, failed);
  });

  const on = (node: number, command: string[]) => [
    'env',
    `COTERIE_RUN_DIR=${cluster.node(node).runDir}`,
    ...command,
  ];

  /** Runs a program with the daemon of a node, and returns its output. */
  const said = async (node: number, ...command: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runBeside(cluster, node, on(node, command));
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  };

  describe('libSaLck', () => {
    let suite: string;
    before(() => (suite = libraries.compile('lck-suite', '-lSaLck')));

    const hold = (node: number, ...args: string[]) =>
      following(cluster, node, on(node, [suite, 'hold', ...args]));
    const says = (program: Following, text: string) =>
      untilNone(() => (program.text.includes(text) ? undefined : program.text), text, PATIENCE);

    it('does what every call says', async () => {
      assert.equal(await said(1, suite, 'calls'), `limit ${MOST_OF_A_PROGRAM}\nok\n`);
    });

    it('lets a callback unlock in one thread while another waits', async () => {
      assert.equal(await said(2, suite, 'threads'), 'ok\n');
    });

    it('passes a lock on to another node: after an unlock, and after the end of a node', async () => {
      const first = hold(1, 'passed');
      await says(first, 'status 1\n');
      const second = hold(3, 'passed');
      await says(first, 'wanted 7 2 2;\n');
      const third = hold(2, 'passed');
      await first.end('');
      assert.match(first.text, /\nunlock 1\n$/);
      await says(second, 'status 1\n');
      assert.equal(third.text, '');
      await cluster.node(3).kill();
      await says(third, 'status 1\n');
      await third.end('');
      assert.match(third.text, /\nunlock 1\n$/);
      await second.end('');
      await cluster.start(3);
      await cluster.agree(NODES, PATIENCE);
    });

    it('takes a lock away from a program whose node has no quorum, and gives it to others afterwards', async () => {
      const first = hold(1, 'cut');
      await says(first, 'status 1\n');
      for (const id of [2, 3]) await cluster.node(id).kill();
      await using quorum = await QuorumClient.connect({ runDir: cluster.node(1).runDir });
      await untilNone(async () => ((await quorum.quorate()) ? 'quorate' : undefined), 'the loss', PATIENCE);
      await first.end('');
      assert.match(first.text, /\nunlock 12\n$/);
      await cluster.start(2, 3);
      await cluster.agree(NODES, PATIENCE);
      const second = hold(2, 'cut');
      await says(second, 'status 1\n');
      await second.end('');
    });

    it('keeps the lock of a killed program that wanted that', async () => {
      const first = hold(1, 'kept', 'orphan');
      await says(first, 'status 1\n');
      await first.end();
      const second = hold(2, 'kept', 'orphan');
      await says(second, 'status 4\n');
      await second.end('');
    });
  });

  describe('libSaCkpt', () => {
    let suite: string;
    before(() => (suite = libraries.compile('ckpt-suite', '-lSaCkpt')));

    it('does what every call says', async () => {
      assert.equal(await said(1, suite, 'calls'), 'ok\n');
    });

    it('lets a program continue where another one has stopped, also after the end of its node', async () => {
      assert.equal(await said(1, suite, 'count', 'steps', '3'), '1\n2\n3\n');
      assert.equal(await said(2, suite, 'count', 'steps', '2'), '4\n5\n');
      await cluster.node(2).kill();
      assert.equal(await said(3, suite, 'count', 'steps', '2'), '6\n7\n');
      await cluster.start(2);
      await cluster.agree(NODES, PATIENCE);
      assert.equal(await said(2, suite, 'count', 'steps', '1'), '8\n');
    });
  });
});

/** A folder with a daemon that has the engines of the libraries. */
function daemonProject(folder: string): string {
  const path = join(folder, 'daemon');
  mkdirSync(path, { recursive: true });
  const plugins = ['@coterie/transport-udp', ...engines.map((name) => `@coterie/engine-${name}`)];
  const dependencies = Object.fromEntries(plugins.map((name) => [name, '*']));
  writeFileSync(join(path, 'package.json'), JSON.stringify({ private: true, dependencies }));
  symlinkSync(join(ROOT, 'node_modules'), join(path, 'node_modules'));
  return path;
}
