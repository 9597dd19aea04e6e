import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, file, program, root, ROOT, untilNone } from '@coterie/test-support';
import { CLibraries } from '@coterie/test-support/c/libraries';
import { Background } from '@coterie/test-support/cluster/background';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { compilerCalls, programsIn } from '@coterie/test-support/manual/program-page';

const PATIENCE = 20_000;
const NODES = [1, 2];
const headers = ['cfg', 'cmap', 'cpg', 'quorum', 'sam'].map((name) =>
  file(`/usr/include/corosync/${name}.h`),
);
const needs = [root, ...['cc', 'gcc', 'make', 'ip', 'nsenter', 'setpriv'].map(program), ...headers];

describeWith(needs, 'the programs in C of docs/reference/c.md', function () {
  this.timeout(120_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-c-programs-'));
  const running: Background[] = [];
  let libraries: CLibraries;
  let cluster: Cluster;

  before(async () => {
    for (const [name, text] of programsIn('c')) writeFileSync(join(folder, name), text);
    libraries = new CLibraries();
    const calls = compilerCalls();
    assert.equal(calls.length, programsIn('c').size);
    for (const call of calls)
      execFileSync('sh', ['-c', `${call} -Wall -Werror`], {
        cwd: folder,
        env: libraries.env,
        stdio: 'inherit',
      });
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(ROOT, join(folder, 'node_modules/coterie'));
    writeFileSync(join(folder, 'forget.mjs'), programsIn('ts').get('forget.ts')!);
    const hosts = await Hosts.create(NODES);
    const nodes = ['coteried', 'coteried'] as const;
    cluster = Cluster.create({ transport: 'udpu', token: 1000, nodes, library: 'libcpg' }, hosts);
    await cluster.start(...NODES);
    await cluster.agree(NODES, PATIENCE);
  });

  afterEach(() => Promise.all(running.splice(0).map((each) => each.end('SIGKILL'))));

  after(async () => {
    await cluster.dispose(false);
    libraries.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  function start(node: number, ...command: string[]): Background {
    const started = new Background(cluster.node(node).beside(...command));
    running.push(started);
    return started;
  }

  /** Starts a program that uses the socket of the daemon, and not libqb. */
  function startWithSocket(node: number, ...command: string[]): Background {
    return start(node, 'env', `COTERIE_RUN_DIR=${cluster.node(node).runDir}`, ...command);
  }

  const inFolder = (name: string): string => join(folder, name);

  async function says(some: Background, line: RegExp): Promise<void> {
    await untilNone(
      () => (line.test(some.output) ? undefined : `it said ${some.tail}`),
      `${line} from a program`,
      PATIENCE,
    );
  }

  it('forget shares a group with the same program for Node.js', async () => {
    const c = start(1, inFolder('forget'));
    const js = startWithSocket(2, process.execPath, inFolder('forget.mjs'));
    for (const each of [c, js]) await says(each, /^2 programs share the cache$/m);
    start(2, inFolder('forget'), 'ann');
    await says(c, /^node 2 has changed ann$/m);
    await says(js, /^node 2 has changed ann; still cached: bob$/m);
  });

  it('verbose follows the switch that another node changes', async () => {
    const first = start(1, inFolder('verbose'), 'on');
    await says(first, /^now it is on$/m);
    start(2, inFolder('verbose'), 'off');
    await says(first, /^now it is off$/m);
  });

  it('jobs continues after the job in which it failed', async () => {
    const { code, output } = await cluster.node(1).run(inFolder('jobs'));
    assert.equal(code, 0, output);
    assert.deepEqual(
      output.match(/^start .*$/gm),
      [1, 1, 1, 2, 2].map((instance, i) => `start ${instance}: job ${i + 1}`),
    );
  });

  it('backup refuses a shutdown', async () => {
    const backup = start(1, inFolder('backup'));
    await says(backup, /^the backup runs$/m);
    const coterie = join(ROOT, 'packages/cli/bin/coterie.js');
    const { runDir } = cluster.node(1);
    const { code, output } = await cluster
      .node(1)
      .run(process.execPath, coterie, 'shutdown', '--run-dir', runDir);
    assert.equal(code, 1, output);
    await says(backup, /^asked to shut down: refused$/m);
  });

  it('batch continues on another node with the next step', async () => {
    const first = startWithSocket(1, inFolder('batch'));
    await says(first, /^step 3$/m);
    const second = startWithSocket(2, inFolder('batch'));
    await first.end('SIGKILL');
    const last = Number(/step (\d+)\n$/.exec(first.output)![1]);
    await says(second, new RegExp(`^step ${last}\\nstep ${last + 1}\\n|^step ${last + 1}\\n`));
  });

  it('majority pauses without the other node, and when the daemon ends', async () => {
    const majority = start(1, inFolder('majority'));
    await says(majority, /^work: this node sees 2 nodes$/m);
    await cluster.node(2).kill();
    await says(majority, /^pause: this node sees 1 nodes$/m);
    await cluster.node(1).kill();
    await says(majority, /^pause: the daemon has stopped$/m);
  });
});
