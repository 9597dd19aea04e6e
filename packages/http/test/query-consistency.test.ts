import assert from 'node:assert/strict';
import type { CallOptions } from '@coterie/sdk/define';
import { ServedEngine } from '../dist/served-engine.js';

describe('A query over HTTP', () => {
  const auth = { id: 'ada' };

  /** Returns the calls of the client for queries, which is linearizable unless a call says otherwise. */
  async function callsOf(
    options: CallOptions,
    { isFull = true, hasTables = true, isCurrent = true },
  ): Promise<unknown[]> {
    const calls: unknown[] = [];
    const queries = {
      turns: { isFull: (id: string) => isFull && id === auth.id },
      async call(name: string, _: unknown, { linearizable, stale }: CallOptions) {
        calls.push([name || 'ping', linearizable, stale]);
        if (name === '')
          throw Object.assign(new Error('refused'), { code: isCurrent ? 'COTERIE_E_CALL_INVALID' : 'other' });
      },
    };
    const fields = { queries, description: { tables: hasTables ? ['rows'] : undefined } };
    await (Object.setPrototypeOf(fields, ServedEngine.prototype) as ServedEngine).query('size', [], options);
    return calls;
  }
  const usual = (name: string): unknown[] => [name, undefined, undefined];

  it("keeps the client's consistency unless it has to wait for its user's turn at tables", async () => {
    assert.deepEqual(await callsOf({}, {}), [usual('size')]);
    for (const circumstances of [{ isFull: false }, { hasTables: false }])
      assert.deepEqual(await callsOf({ auth }, circumstances), [usual('size')]);
  });

  it('needs no barrier of its own after a ping has passed one', async () => {
    assert.deepEqual(await callsOf({ auth }, {}), [usual('ping'), ['size', false, true]]);
  });

  it('stays linearizable if that ping has failed', async () => {
    assert.deepEqual(await callsOf({ auth }, { isCurrent: false }), [usual('ping'), ['size', true, false]]);
  });
});
