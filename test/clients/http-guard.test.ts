/* The guard and the operator of an engine, through the HTTP handler of a simulated node. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { httpHandler, type HttpHandler } from '@coterie/http';
import { defineEngine, event, table } from '@coterie/sdk/define';
import type { StreamServer } from '@coterie/test-support';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { runDuring, serve } from './simulated-node.js';

const TOKEN = 'made-up-full-token-1';
const club = defineEngine({
  name: 'club',
  tables: { banned: table<true>() },
  events: { said: event<string>() },
  expose: {
    calls: ['operator'],
    events: { said: true },
    guard({ banned, auth }) {
      if (banned.has(auth.id)) throw new Error('banned');
      if (auth.id === 'debtor') throw Object.assign(new Error('pay first'), { statusCode: 402, cents: 5 });
    },
  },
  commands: {
    operator: ({ operator }) => operator ?? 'nobody',
    ban: ({ banned, emit }, user: string) => (banned.set(user, true), emit('said', `${user} is out`)),
  },
});

describe('An engine with a guard over HTTP', () => {
  let c: SimulatedCluster;
  let node: StreamServer;
  let handler: HttpHandler;
  let server: Server;

  const request = (token: string, path: string, init: RequestInit): Promise<Response> =>
    runDuring(c, () =>
      fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/club/${path}`, {
        ...init,
        headers: { authorization: `Bearer ${token}`, ...init.headers },
      }),
    );
  const post = (token: string, path: string, body = '[]'): Promise<Response> =>
    request(token, path, { method: 'POST', body });
  const listen = (user: string): Promise<Response> =>
    request(user, 'events/said', { headers: { accept: 'text/event-stream' } });

  beforeEach(async () => {
    c = cluster({ nodes: 1, plugins: [club] });
    c.start();
    await c.settled();
    node = await serve(c);
    handler = httpHandler(
      {
        engines: [club],
        tokens: { full: [{ token: TOKEN, operator: 'ada' }] },
        authenticate: ({ headers }) => ({ id: headers.authorization!.slice(7), operator: 'ada' }),
      },
      { runDir: node.runDir },
    );
    await once((server = createServer(handler).listen(0, '127.0.0.1')), 'listening');
    await post(TOKEN, 'ban', '["eve"]');
  });
  afterEach(async () => {
    await runDuring(c, () => handler.close());
    server.close().closeAllConnections();
    await node[Symbol.asyncDispose]();
  });

  it('names the operator of a token, and none for an end user who claims one', async () => {
    const answers = [await post(TOKEN, 'operator'), await post('ann', 'operator')];
    assert.deepEqual(await Promise.all(answers.map((answer) => answer.json())), ['ada', 'nobody']);
  });

  it('refuses with the status 403, unless the error has its own', async () => {
    assert.deepEqual([(await post('eve', 'operator')).status, (await listen('eve')).status], [403, 403]);
    const response = await post('debtor', 'operator');
    const { code, detail, data } = (await response.json()) as {
      code: string;
      detail: string;
      data: { cents: number };
    };
    assert.deepEqual(
      [response.status, code, detail, data.cents],
      [402, 'COTERIE_E_CALL_FORBIDDEN', 'pay first', 5],
    );
  });

  it('ends a stream of events with the ban of its user', async () => {
    const text = (await listen('ann')).text();
    await post(TOKEN, 'ban', '["bob"]');
    await post(TOKEN, 'ban', '["ann"]');
    const received = await runDuring(c, () => text);
    assert.match(received, /bob is out[^]*event: error\ndata: .*banned/);
    assert.doesNotMatch(received, /ann is out/);
  });
});
