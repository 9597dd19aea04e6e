import assert from 'node:assert/strict';
import { chmodSync, rmSync } from 'node:fs';
import { describeWith, program, root, until } from '@coterie/test-support';
import { Deployment, NAME, NODES, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { LoopDisk } from '../loop-disk.js';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { rows: table() },
  commands: { put({ rows }, key, value) { rows.set(key, value); console.error('has put', value); } },
  queries: { get: ({ rows }, key) => rows.get(key) },
});`;

describeWith(
  [root, program('setpriv'), program('fsfreeze'), program('mkfs.ext4')],
  'A daemon while disks stall',
  function () {
    this.timeout(3 * PATIENCE_MS);

    it('answers for a row that nobody writes, behind queries that wait', () =>
      Deployment.of('daemon', SOURCE, async (deployment) => {
        // With node 3 down, each write needs the disk of node 2.
        await deployment.stop(2);
        rmSync(deployment.stateDir(2), { recursive: true });
        const disk = new LoopDisk(deployment.stateDir(2));
        try {
          chmodSync(disk.folder, 0o700);
          deployment.start(2);
          await deployment.ready(2);
          await deployment.stop(3);
          const client = deployment.client(1).withOptions({ independent: true });
          await client.call('put', 'cold', 'old');
          await client.call('get', 'cold');
          disk.freeze();
          const calls = [client.call('put', 'hot', 'new')];
          await until(() => deployment.log(1).includes('has put new'), 'the command');
          let answers = 0;
          for (let count = 0; count < 200; count++)
            calls.push(client.call('get', 'hot').then((value) => (answers++, assert.equal(value, 'new'))));
          const cold = await client.withOptions({ timeout: 5000 }).call('get', 'cold').catch(String);
          const early = answers;
          disk.thaw();
          await Promise.all(calls);
          assert.deepEqual([cold, early], ['old', 0]);
        } finally {
          disk.thaw();
          await deployment.kill(...NODES);
          disk.remove();
        }
      }));
  },
);
