import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { CallOptions } from '@coterie/sdk/define';
import { StreamServer, until } from '@coterie/test-support';
import { USER_WINDOWS } from '../dist/limits.js';
import { ServedEngine } from '../dist/served-engine.js';

const SHOP = { name: 'shop', service: 200, commands: ['order'], queries: ['size'], events: [], tables: [] };

/** The engine connects with its first call. `ServedEngine.open` would ask a node for the description. */
function served(runDir: string): ServedEngine {
  return Reflect.construct(ServedEngine, [SHOP, { runDir }]) as ServedEngine;
}

describe('A query over HTTP', () => {
  const auth = { id: 'ada' };

  /** Returns the calls of the client for queries, which is linearizable unless a call says otherwise. */
  async function callsOf(options: CallOptions, { isFull = true, isCurrent = true }): Promise<unknown[]> {
    const calls: unknown[] = [];
    const engine = served('/nonexistent');
    for (let turn = isFull ? 0 : 1; turn < USER_WINDOWS.queries; turn++)
      void engine.queries.turns.run(auth.id, () => new Promise(() => undefined));
    mock.method(
      engine.queries,
      'call',
      async (name: string, _: unknown, { linearizable, stale }: CallOptions) => {
        calls.push([name || 'ping', linearizable, stale]);
        if (name === '')
          throw Object.assign(new Error('refused'), { code: isCurrent ? 'COTERIE_E_CALL_INVALID' : 'other' });
      },
    );
    await engine.query('size', [], options);
    await engine.close();
    return calls;
  }
  const usual = (name: string): unknown[] => [name, undefined, undefined];

  it("keeps the client's consistency unless it has to wait for its user's turn", async () => {
    for (const options of [{}, { auth: { id: 'bob' } }])
      assert.deepEqual(await callsOf(options, {}), [usual('size')]);
    assert.deepEqual(await callsOf({ auth }, { isFull: false }), [usual('size')]);
  });

  it('needs no barrier of its own after a ping has passed one', async () => {
    assert.deepEqual(await callsOf({ auth }, {}), [usual('ping'), ['size', false, true]]);
  });

  it('shares only a ping that has not been sent yet, and reports a suspect with its user', async () => {
    const calls: unknown[] = [];
    const engine = served('/nonexistent');
    mock.method(engine.queries, 'call', async (_name: string, _args: unknown, options: object) =>
      calls.push(options),
    );
    await Promise.all([engine.ping(), engine.ping()]);
    await engine.ping();
    await engine.suspect('size', [], auth);
    await engine.close();
    assert.deepEqual(calls, [{ timeout: 5000 }, { timeout: 5000 }, { linearizable: false, auth }]);
  });

  it('stays linearizable if that ping has failed', async () => {
    assert.deepEqual(await callsOf({ auth }, { isCurrent: false }), [usual('ping'), ['size', true, false]]);
  });
});

describe('The connections to a served engine', () => {
  const TEXT_AT = 16;

  /** Returns the call that reaches the node, which begins with "^" if it is linearizable. */
  async function sentBy(act: (engine: ServedEngine) => Promise<unknown>): Promise<string> {
    let sent: string | undefined;
    await using node = await StreamServer.start({
      nodeId: 1,
      connect: () => true,
      request(_client, _id, { buffer, byteOffset, byteLength }) {
        sent = Buffer.from(buffer, byteOffset, byteLength).toString('utf8', TEXT_AT);
      },
      disconnect: () => undefined,
    });
    const engine = served(node.runDir);
    try {
      await Promise.race([act(engine), until(() => sent !== undefined)]);
    } finally {
      await engine.close();
    }
    return sent!;
  }

  it('make queries and pings linearizable, but neither a query that declines it nor the report of a suspect call', async () => {
    assert.equal(await sentBy((engine) => engine.query('size', [], {})), '^j["size"]');
    assert.equal(await sentBy((engine) => engine.query('size', [], {}, false)), 'j["size"]');
    assert.equal(await sentBy((engine) => engine.ping()), '^j[""]');
    assert.equal(await sentBy((engine) => engine.suspect('size', [1], undefined)), 'j["$suspect","size",1]');
  });
});
