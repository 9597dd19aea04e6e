import assert from 'node:assert/strict';
import { CsError, ValueType, type Codec } from '@coterie/sdk';
import { cluster, type SimulatedClient } from '@coterie/testkit';
import { MapRequest, Set as SetKey } from '../dist/client-wire.js';
import { AdjustIn, NameIn, ObjectsRequest, ROOT, Search } from '../dist/objects-wire.js';

describe('a counter below the object "cluster"', () => {
  it('gives each of several concurrent increments its own result', async () => {
    const c = cluster({ nodes: 3 });
    c.start();
    await c.settled();
    /** Returns the number with which each answer begins. */
    async function ask<T>(clients: SimulatedClient[], id: number, codec: Codec<T>, request: T) {
      const answers: bigint[] = [];
      for (const client of clients) {
        client.onFrame = ({ error, body }) => {
          assert.equal(error, CsError.OK);
          answers.push(body.byteLength > 0 ? body.getBigUint64(0, true) : 0n);
        };
        client.request(id, codec, request);
      }
      assert.ok(await c.runUntil(() => answers.length === clients.length));
      return answers;
    }
    const zero = { key: 'cluster.n', type: ValueType.uint32, value: new Uint8Array(4) };
    await ask([c.node(1).connect(0)], MapRequest.set, SetKey, zero);
    const clients = [1, 2, 3].map(() => c.node(1).connect(70));
    const first = clients.slice(0, 1);
    const [search] = await ask(first, ObjectsRequest.search, NameIn, { object: ROOT, name: 'cluster' });
    const [object] = await ask(first, ObjectsRequest.next, Search, { search: Number(search) });
    const results = await ask(clients, ObjectsRequest.adjust, AdjustIn, {
      object: object!,
      name: 'n',
      step: 1,
    });
    assert.deepEqual(results, [1n, 2n, 3n]);
  });
});
