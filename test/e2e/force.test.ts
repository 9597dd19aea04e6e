import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { u32 } from '@coterie/sdk';
import { describeWith, freeTcpPort, program, ROOT, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import type { Outcome } from '@coterie/test-support/cluster/nodes';
import { withRing } from '@coterie/test-support/cluster/with-ring';

const PATIENCE = 60_000;

function coterie(cluster: Cluster, node: number, ...args: string[]): Promise<Outcome> {
  const command = [join(ROOT, 'packages/cli/bin/coterie.js'), ...args];
  return new Promise((resolve) => {
    execFile(process.execPath, [...command, '--run-dir', cluster.node(node).runDir], (error, out, err) =>
      resolve({ code: Number(error?.code ?? 0), output: (out + err).replaceAll(/\s+/g, ' ') }),
    );
  });
}

describeWith([program('setpriv')], 'Daemons whose state is on a node that is lost', function () {
  this.timeout(180_000);

  it('wait, say for whom, and continue after "coterie force"', () =>
    withRing({ nodes: 3, token: 1000 }, async (cluster) => {
      const write = async (number: number): Promise<number | undefined> => {
        await using client = await CheckpointsClient.connect({
          runDir: cluster.node(1).runDir,
          wait: PATIENCE,
        });
        const table = await client.open('numbers', { value: u32, durable: false });
        const before = await table.get('n');
        await table.set('n', number);
        return before?.value;
      };
      await write(1);
      assert.match((await coterie(cluster, 1, 'force')).output, /nothing was changed/);

      await Promise.all([1, 2, 3].map((id) => cluster.node(id).die()));
      const address = `127.0.0.1:${await freeTcpPort()}`;
      appendFileSync(join(cluster.folder, '1', 'corosync.conf'), `metrics {\n  listen: ${address}\n}\n`);
      await cluster.start(1);
      await cluster.agree([1], PATIENCE);
      const alone = await coterie(cluster, 1, 'force');
      assert.deepEqual(
        [alone.code, /has no quorum.*coterie quorum expected 1/.test(alone.output)],
        [2, true],
      );

      assert.equal((await fetch(`http://${address}/readyz`)).status, 503);

      await cluster.start(2);
      const readiness = async (): Promise<string> => (await fetch(`http://${address}/readyz?quorate`)).text();
      await untilNone(
        async () => {
          const answer = await readiness();
          return /^not ready: \w+ waits for node 3, which may have a later state/.test(answer)
            ? undefined
            : answer;
        },
        'a node that waits',
        PATIENCE,
      );
      assert.match(
        (await coterie(cluster, 2, 'status')).output,
        /Not ready: .*waits for node 3.*coterie force/,
      );

      const forced = await coterie(cluster, 2, 'force');
      assert.equal(forced.code, 0, forced.output);
      assert.equal(await write(2), undefined);
      assert.equal(await readiness(), 'ready\n');
      assert.match(cluster.node(1).log(), /forced on without node 3: it begins empty/);
    }));
});
