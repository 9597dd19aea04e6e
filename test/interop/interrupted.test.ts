import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, isAlive, program, root, temporaryFolder, until } from '@coterie/test-support';
import { hasEnded } from '@coterie/test-support/cluster/thread-states';

const RUN = `
import { Cluster } from '${import.meta.resolve('@coterie/test-support/cluster/cluster')}';
import { Hosts } from '${import.meta.resolve('@coterie/test-support/cluster/hosts')}';
const hosts = await Hosts.create([1]);
const cluster = Cluster.create({ transport: 'udpu', nodes: ['coteried'] }, hosts);
await cluster.start(1);
await cluster.agree([1], 60_000);
process.send({ pid: cluster.node(1).pid, paths: [cluster.folder, '/run/netns/' + hosts.namespace(1)] });`;

describeWith([root, ...['ip', 'nsenter', 'setpriv'].map(program)], 'An interrupted run', function () {
  this.timeout(120_000);

  it('leaves no test process when only the runner gets the signal', async () => {
    const test = join(temporaryFolder('coterie-runner-'), 'waits.cjs');
    writeFileSync(
      test,
      "it('waits', () => new Promise(() => { process.stderr.write(`${process.pid}`); setInterval(() => {}, 1000); }));",
    );
    const script = `import { runProgram } from '${import.meta.resolve('../../../scripts/run/run-program.mjs')}';
      await runProgram([process.execPath, 'node_modules/mocha/bin/mocha.js', '${test}']);`;
    const runner = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const pid = Number(await once(runner.stderr, 'data'));
    assert.ok(isAlive(pid));
    runner.kill('SIGTERM');
    await until(() => !isAlive(pid) || hasEnded(pid));
  });

  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    it(`leaves no daemon, namespace or folder after ${signal}`, async () => {
      const run = spawn(process.execPath, ['--input-type=module', '-e', RUN], {
        stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      });
      const { pid, paths } = await new Promise<{ pid: number; paths: string[] }>((resolve, reject) => {
        run.once('message', resolve).once('exit', () => reject(new Error('the cluster has not started')));
      });
      const left = () => [
        ...paths.filter((path) => existsSync(path)),
        ...(isAlive(pid) && !hasEnded(pid) ? [pid] : []),
      ];
      const before = left();
      run.kill(signal);
      assert.equal(before.length, 3);
      await until(
        () => left().length === 0,
        () => `the removal of ${left().join(', ')}`,
      );
    });
  }
});
