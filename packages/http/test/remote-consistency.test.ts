import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mock } from 'node:test';
import { httpHandler, type HttpHandler } from '@coterie/http';
import { remote } from '@coterie/http/client';
import type { CallOptions } from '@coterie/sdk/define';
import { USER_WINDOWS } from '../dist/limits.js';
import { ServedEngine } from '../dist/served-engine.js';

const TOKEN = 'made-up-full-token-1';
const PAGE = 'https://shop.example';
const SHOP = { name: 'shop', service: 200, commands: [], queries: ['size'], events: [], tables: [] };

describe('The choice between a barrier and the lease', () => {
  let api: HttpHandler;
  let server: Server;
  let url: string;
  let engine: ServedEngine;
  /** The name of each query for the client that is linearizable by default, and the options that would change that. */
  let calls: unknown[];
  const BARRIER = ['size', undefined, undefined];
  const LEASE = ['size', false, undefined];

  const get = (headers: object): Promise<Response> =>
    fetch(`${url}/shop/size`, { headers: { authorization: `Bearer ${TOKEN}`, ...headers } });

  beforeEach(async () => {
    calls = [];
    engine = Reflect.construct(ServedEngine, [SHOP, { runDir: '/nonexistent' }]) as ServedEngine;
    mock.method(
      engine.queries,
      'call',
      async (name: string, _: unknown, { linearizable, stale }: CallOptions) =>
        calls.push([name, linearizable, stale]),
    );
    mock.method(ServedEngine, 'open', async () => engine);
    api = httpHandler(
      { engines: [SHOP], tokens: { full: TOKEN }, origins: [PAGE] },
      { runDir: '/nonexistent' },
    );
    await once((server = createServer(api).listen(0, '127.0.0.1')), 'listening');
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterEach(async () => {
    server.close().closeAllConnections();
    await api.close();
    mock.reset();
  });

  it('follows a header, and is the barrier by default', async () => {
    for (const value of [undefined, 'true', 'false', undefined])
      assert.equal((await get(value === undefined ? {} : { 'Coterie-Linearizable': value })).status, 200);
    assert.deepEqual(calls, [BARRIER, BARRIER, LEASE, BARRIER]);
  });

  it('is refused if the header has another value', async () => {
    for (const value of ['0', 'no', '', 'true, false']) {
      const response = await get({ 'coterie-linearizable': value });
      assert.equal(response.status, 400);
      assert.match(await response.text(), /coterie-linearizable must be true or false/);
    }
    assert.deepEqual(calls, []);
  });

  it('follows the option of the remote client', async () => {
    await using client = remote({ engine: 'shop', urls: [url], token: TOKEN });
    const fast = client.withOptions({ linearizable: false });
    for (const view of [
      fast,
      client,
      fast.withOptions({ linearizable: true }),
      fast.withOptions({ timeout: 60_000 }),
    ])
      await view.call('size');
    assert.deepEqual(calls, [LEASE, BARRIER, BARRIER, LEASE]);
    assert.throws(() => client.withOptions({ linearizable: 'false' as never }), {
      code: 'COTERIE_E_ARGUMENT',
    });
  });

  it("is the lease, and never a stale read, for a query that waits for its user's turn", async () => {
    const auth = { id: 'ada' };
    for (let turn = 0; turn < USER_WINDOWS.queries; turn++)
      void engine.queries.turns.run(auth.id, () => new Promise(() => undefined));
    await engine.query('size', [], { auth }, false);
    assert.deepEqual(calls, [LEASE]);
  });

  it('is open to the pages of other sites', async () => {
    const headers = { origin: PAGE, 'access-control-request-method': 'POST' };
    const preflight = await fetch(`${url}/shop/size`, { method: 'OPTIONS', headers });
    assert.match(preflight.headers.get('access-control-allow-headers')!, /coterie-linearizable/);
  });
});
