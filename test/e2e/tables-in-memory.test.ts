import assert from 'node:assert/strict';
import { CheckpointsClient, type Table } from '@coterie/engine-checkpoints/client';
import { CsError } from '@coterie/sdk';
import { retry } from '@coterie/sdk/client';
import { Deployment, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({ name: 'app', durable: true, tables: { rows: table() }, commands: {} });`;

/** Several messages long. */
const LONG = Buffer.alloc(1_000_000, 'in memory');

function withTable<T>(
  deployment: Deployment,
  node: number,
  name: 'durable' | 'memory',
  work: (table: Table<Uint8Array>) => Promise<T>,
): Promise<T> {
  const attempt = async (): Promise<T> => {
    await using client = await CheckpointsClient.connect({ runDir: deployment.runDir(node) });
    return await work(await client.open(name, { durable: name === 'durable' }));
  };
  return retry(attempt, { timeout: PATIENCE_MS, when: () => true });
}

const textOf = async (table: Table<Uint8Array>): Promise<string> =>
  Buffer.from((await table.get('key'))?.value ?? 'nothing').toString();

async function fill(deployment: Deployment): Promise<void> {
  await withTable(deployment, 1, 'memory', (table) => table.set('key', LONG));
  await withTable(deployment, 1, 'durable', (table) => table.set('key', Buffer.from('before')));
}

describe('Checkpoint tables in memory next to a durable table', function () {
  this.timeout(300_000);

  it('wait for the node that has them after the two others have restarted, and the durable table does not', () =>
    Deployment.of('daemon', SOURCE, async (deployment) => {
      await fill(deployment);
      deployment.process(3).kill('SIGSTOP');
      await deployment.kill(1, 2);
      for (const node of [1, 2]) deployment.start(node);
      assert.equal(await withTable(deployment, 1, 'durable', textOf), 'before');
      await withTable(deployment, 2, 'durable', (table) => table.set('key', Buffer.from('after')));
      await using client = await CheckpointsClient.connect({ runDir: deployment.runDir(1) });
      const refused = [client.open('memory', { durable: false }), client.unlink('memory')].map((call) =>
        assert.rejects(call, { csError: CsError.TRY_AGAIN }),
      );
      await Promise.all([...refused, deployment.status(1, /tables in memory wait for absent nodes.*: 3\./)]);
      deployment.process(3).kill('SIGCONT');
      for (const node of deployment.nodes) {
        assert.ok((await withTable(deployment, node, 'memory', textOf)) === LONG.toString(), `node ${node}`);
        assert.equal(await withTable(deployment, node, 'durable', textOf), 'after');
      }
      await deployment.status(1, /^(?!.*tables in memory).*All is well/);
    }));

  it('start empty if no node has them, and leave files that the previous release opens', () =>
    Deployment.of('daemon', SOURCE, { size: 1 }, async (deployment) => {
      for (const options of [{}, { checkout: await releasedProject() }]) {
        await fill(deployment);
        await deployment.kill(1);
        deployment.start(1, options);
        assert.equal(await withTable(deployment, 1, 'durable', textOf), 'before');
        assert.equal(await withTable(deployment, 1, 'memory', textOf), 'nothing');
      }
    }));
});
