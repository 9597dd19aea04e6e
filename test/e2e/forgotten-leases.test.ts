import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Deployment, type StartOptions } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'app',
  durable: true,
  tables: { sessions: table() },
  commands: { put: ({ sessions }, number) => void sessions.set('ann', number) },
});`;

const WAITS = /the engines wait \d+ ms for the lease/;
/** The lease has to outlast the start of a daemon on a busy machine. */
const LONG_MS = 10_000;
const OPTIONS: StartOptions = {
  sections: `quorum {\nprovider: corosync_votequorum\n}\ntotem {\ntoken: ${LONG_MS}\ntoken_coefficient: 0\n}`,
};

describe('A daemon that serves alone, because an operator has lowered the expected votes', function () {
  this.timeout(300_000);

  it('keeps serving when a second one starts, unless it runs a release that cannot report its service', async () => {
    const old = { ...OPTIONS, checkout: await releasedProject() };
    await Deployment.of('daemon', SOURCE, OPTIONS, async (deployment) => {
      /** Leaves node 1 alone, and starts node 2. Returns the nodes that wait, and then completes the ring. */
      async function waitingAfterStart(second: StartOptions): Promise<number[]> {
        for (const node of [3, 2]) await deployment.stop(node);
        await deployment.until(() => /members 1$/m.test(deployment.log(1)), 'the ring of node 1');
        await deployment.coterie(1, 'quorum', 'expected', '1');
        deployment.skipLogs();
        deployment.start(2, second);
        const hasJoined = async (): Promise<boolean> =>
          /members 1 2/.test(deployment.log(2)) &&
          /"members": \[ 1, 2 \]/.test(await deployment.coterie(2, 'quorum', 'status', '--json'));
        await deployment.until(hasJoined, 'the ring of two');
        deployment.start(3, OPTIONS);
        for (const node of deployment.nodes) await deployment.client(node).call('put', node);
        const waiting = [1, 2].filter((node) => WAITS.test(deployment.log(node)));
        deployment.skipLogs();
        return waiting;
      }

      deployment.skipLogs();
      assert.deepEqual(await waitingAfterStart(OPTIONS), []);
      assert.deepEqual(await waitingAfterStart(old), [2]);
      await deployment.stop(1);
      deployment.start(1, old);
      await deployment.ready(1);
      deployment.skipLogs();
      assert.deepEqual(await waitingAfterStart(OPTIONS), [1, 2]);

      // A reload of shorter timeouts announces its wait in a ring with both releases too.
      for (const node of deployment.nodes) {
        const file = join(deployment.engineFolder(node), '../../corosync.conf');
        writeFileSync(file, readFileSync(file, 'utf8').replace(/^token: \d+$/m, 'token: 3000'));
      }
      assert.match(await deployment.coterie(2, 'reload'), /Until about \S+Z, a failover can take as long/);
    });
  });
});
