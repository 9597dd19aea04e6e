import assert from 'node:assert/strict';
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { CfgClient } from '@coterie/engine-cfg/client';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { CpgClient } from '@coterie/engine-cpg/client';
import { HistoryClient } from '@coterie/engine-history/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { SamClient } from '@coterie/engine-sam/client';
import { u32 } from '@coterie/sdk';
import { describeWith, freeUdpPorts, program, until } from '@coterie/test-support';
import { withRing } from '@coterie/test-support/cluster/with-ring';

const REPLICA = fileURLToPath(new URL('./table-replica.js', import.meta.url));

class Replica {
  readonly child: ChildProcessWithoutNullStreams;
  private output = '';

  constructor(node: number, ports: readonly number[]) {
    this.child = spawn(process.execPath, [REPLICA, `${node}`, ...ports.map(String)]);
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.on('data', (bytes: Buffer) => (this.output += bytes.toString()));
  }

  count(line: string): number {
    return this.output.split('\n').filter((each) => each === line).length;
  }

  says(line: string): Promise<void> {
    return until(
      () => this.count(line) > 0,
      () => `"${line}" in:\n${this.output}`,
      60_000,
    );
  }

  write(key: string, value: string): Promise<void> {
    this.child.stdin.write(`${key}=${value}\n`);
    return this.says(`wrote ${key}`);
  }
}

describeWith([program('setpriv')], 'Clients that have lost their connection', function () {
  this.timeout(180_000);

  it('continue with a table and its watch after their member was paused', async () => {
    const ports = await freeUdpPorts(3);
    const replicas = [1, 2, 3].map((node) => new Replica(node, ports));
    const [one, , paused] = replicas as [Replica, Replica, Replica];
    try {
      for (const replica of replicas) await replica.says('open');
      await paused.write('before', '1');
      await paused.says('before=1');
      paused.child.kill('SIGSTOP');
      // The write is acknowledged when the others have dropped the paused member.
      await one.write('during', '2');
      paused.child.kill('SIGCONT');
      await paused.says('during=2');
      await paused.write('after', '3');
      for (const replica of replicas) await replica.says('after=3');
      assert.equal(paused.count('before=1'), 1);
    } finally {
      for (const { child } of replicas) child.kill('SIGKILL');
    }
  });

  it('continue after their daemon has restarted', () =>
    withRing({ nodes: 3, token: 1000 }, async (cluster) => {
      const daemon = { runDir: cluster.node(3).runDir };
      await using checkpoints = await CheckpointsClient.connect(daemon);
      await using statistics = await ConfdbClient.connect({ ...daemon, map: 'stats' });
      await using quorum = await QuorumClient.connect(daemon);
      await using cfg = await CfgClient.connect(daemon);
      await using cpg = await CpgClient.connect(daemon);
      await using history = await HistoryClient.connect(daemon);
      await using sam = await SamClient.connect(daemon);
      const table = await checkpoints.open('t', { value: u32 });
      await table.set('k', 1);
      await quorum.info();

      await cluster.node(3).kill();
      await cluster.start(3);
      await cluster.agree([1, 2, 3], 60_000);

      assert.equal((await table.get('k', { fresh: true }))?.value, 1);
      assert.notEqual(await statistics.get('stats.srp.orf_token_rx'), undefined);
      assert.deepEqual([await quorum.quorate(), (await quorum.info()).nodeId], [true, 3]);
      assert.equal(await cfg.localNode(), 3);
      assert.deepEqual(await cpg.membership('none'), []);
      assert.equal((await history.nodes()).length, 3);
      assert.deepEqual(await sam.list(), []);
    }));
});
