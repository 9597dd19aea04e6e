import assert from 'node:assert/strict';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { CsError } from '@coterie/sdk';
import { ROOT } from '@coterie/test-support';
import { cluster, pluginIn } from '@coterie/testkit';
import { runDuring, serve } from './simulated-node.js';

const checkpoints = await pluginIn(`${ROOT}/packages/engine-checkpoints`);
type Options = { readonly durable?: boolean };

/** Opens one table with each of these options in turn, and returns whether its entry outlasts a crash of the node. */
async function survives(opens: readonly Options[], hasStore = true): Promise<boolean> {
  const c = cluster({ nodes: 1, plugins: [checkpoints] });
  const inNewLife = async <T>(work: (client: CheckpointsClient) => Promise<T>): Promise<T> => {
    c.start();
    await c.settled();
    if (!hasStore) {
      // Every simulated node has a store, so the replication only says that it has none.
      const { admission } = c.node(1).engine(checkpoints.plugin.engines[0]!) as {
        admission?: { replication: object };
      };
      Object.defineProperty(admission!.replication, 'disks', { value: 'missing' });
    }
    await using server = await serve(c);
    return await runDuring(c, async () => {
      await using client = await CheckpointsClient.connect({ runDir: server.runDir });
      return await work(client);
    });
  };
  await inNewLife(async (client) => {
    for (const options of opens) {
      const table = await client.open('table', { keepFor: Infinity, ...options });
      await table.set('key', Uint8Array.of(1));
    }
  });
  c.crash(1);
  return inNewLife(async (client) => (await (await client.open('table')).get('key')) !== undefined);
}

describe('A checkpoint table that a program opens', () => {
  it('is durable by default', async () => assert.equal(await survives([{}]), true));

  it('is in memory with "durable: false"', async () =>
    assert.equal(await survives([{ durable: false }]), false));

  it('keeps its kind if it exists, unless the program asks for a durable one', async () => {
    assert.equal(await survives([{ durable: false }, {}]), false);
    assert.equal(await survives([{ durable: false }, { durable: true }]), true);
  });

  it('is in memory on a node without a store, where "durable: true" fails', async () => {
    assert.equal(await survives([{}], false), false);
    await assert.rejects(survives([{ durable: true }], false), { csError: CsError.NOT_SUPPORTED });
  });
});
