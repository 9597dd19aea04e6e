import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { describeWith, isAlive, program, root, until } from '@coterie/test-support';
import { hasEnded } from './thread-states.js';

const RUN = `
import { Cluster } from '${import.meta.resolve('./cluster.js')}';
import { Hosts } from '${import.meta.resolve('./hosts.js')}';
const hosts = await Hosts.create([1]);
const cluster = Cluster.create({ transport: 'udpu', nodes: ['coteried'] }, hosts);
await cluster.start(1);
await cluster.agree([1], 60_000);
process.send({ pid: cluster.node(1).pid, paths: [cluster.folder, '/run/netns/' + hosts.namespace(1)] });`;

describeWith([root, ...['ip', 'nsenter', 'setpriv'].map(program)], 'An interrupted run', function () {
  this.timeout(120_000);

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
