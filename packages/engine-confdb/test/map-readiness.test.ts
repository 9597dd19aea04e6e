import assert from 'node:assert/strict';
import { CsError, ValueType } from '@coterie/sdk';
import { cluster } from '@coterie/testkit';
import { MapRequest, Set as SetKey } from '../dist/client-wire.js';

describe('a majority that restarts while the other node is absent', () => {
  /** Returns what node 1 waits for after the restart. */
  async function waitingAfterRestart(written: boolean): Promise<string> {
    const c = cluster({ nodes: 3 });
    c.start();
    await c.settled();
    if (written) {
      const client = c.node(1).connect(0);
      let answer: number | undefined;
      client.onFrame = ({ error }) => (answer = error);
      client.request(MapRequest.set, SetKey, {
        key: 'cluster.a',
        type: ValueType.uint8,
        value: Uint8Array.of(1),
      });
      assert.ok(await c.runUntil(() => answer === CsError.OK));
      await c.run(500);
    }
    for (const nodeId of [1, 2, 3]) c.kill(nodeId);
    c.start(1, 2);
    await c.settled();
    await c.run(500);
    return String(c.node(1).executive.database.get('runtime.state.waiting')?.value);
  }

  it('waits for the cluster map if a key has been written', async () => {
    assert.match(await waitingAfterRestart(true), /cluster-map/);
  });

  it('does not wait for a cluster map that has never been used', async () => {
    assert.doesNotMatch(await waitingAfterRestart(false), /cluster-map/);
  });
});
