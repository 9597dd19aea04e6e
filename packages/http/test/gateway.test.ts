import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createServer, request, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mock } from 'node:test';
import type { CallOptions, EngineDescription } from '@coterie/sdk/define';
import { LatestValue } from '@coterie/sdk/portable';
import { until } from '@coterie/test-support';
import { TYPED_JSON } from '../dist/client/protocol.js';
import { HOLD_BYTES } from '../dist/footprint.js';
import { httpHandler, type HttpHandler } from '../dist/handler.js';
import { budgetOf, limitsOf } from '../dist/limits.js';
import { ServedEngine } from '../dist/served-engine.js';
import { Holds } from '../dist/streams/holds.js';
import { Usage } from '../dist/usage.js';
import { requestWith } from './requests.js';

const FULL = 'made-up-full-token-1';
const READ = 'made-up-read-token-1';
const LIMITED = 'made-up-limited-token';
const shop = {
  name: 'shop',
  commands: ['order', 'purge'],
  queries: ['stock', 'revenue'],
  events: ['settled', 'audit'],
  exposed: { calls: ['order', 'stock'], events: { settled: {} } },
} as unknown as EngineDescription;

/** Stands in for the connections to a node, and records for whom the gateway uses them. */
class FakeEngine extends EventEmitter {
  readonly description = shop;
  readonly calls: string[] = [];
  readonly commands = { call: this.query.bind(this) };

  query(name: string, _: unknown, { auth }: CallOptions): Promise<unknown> {
    return Promise.resolve(this.calls.push(`${name} for ${auth?.id ?? 'an operator'}`));
  }

  subscriber({ auth }: CallOptions): object {
    const watch = (): LatestValue<string> => {
      const results = new LatestValue<string>(() => undefined);
      results.set('1', () => `for ${auth?.id ?? 'an operator'}`);
      return results;
    };
    return {
      stock: { watch },
      revenue: { watch },
      on: (event: string, listener: () => void) => this.listen(event, listener),
      onResync: (listener: () => void) => this.listen('resync', listener),
    };
  }

  onStreamsEnded(ended: () => void, missed: () => void): () => void {
    const stops = [this.listen('logout', ended), this.listen('missed logout', missed)];
    return () => stops.forEach((stop) => stop());
  }

  endStreams = (user: string): Promise<void> => Promise.resolve(void this.emit('logout', user));
  learnFilters = (): Promise<void> => Promise.resolve(void this.calls.push('filters'));
  ping = (): Promise<void> => Promise.resolve();
  close = (): Promise<void> => Promise.resolve();

  private listen(event: string, listener: () => void): () => void {
    this.on(event, listener);
    return () => void this.off(event, listener);
  }
}

interface Answer {
  readonly status: number;
  readonly response: IncomingMessage;
  /** What has arrived so far. */
  text: string;
}

describe('A request that is kept to check its credential again', () => {
  it("counts towards the memory for streams, with its user's claims, until it is released", () => {
    const usage = new Usage(limitsOf(budgetOf(32)).shared, { report: () => undefined });
    const holds = new Holds(new FakeEngine() as never, usage, { hold: () => () => undefined } as never);
    const auth = { id: 'ada', biography: 'x'.repeat(1000) };
    const release = holds.hold(requestWith(), { access: 'user', auth }, 5000, () => undefined);
    assert.ok(usage.of('streamMemory') > HOLD_BYTES + 5000 + 1000);
    release();
    assert.equal(usage.of('streamMemory'), 0);
  });
});

describe('The gateway', () => {
  let engine: FakeEngine;
  let api: HttpHandler;
  let server: Server;
  /** The user of each session, by its bearer token. */
  let sessions: Map<string, string>;

  beforeEach(async () => {
    engine = new FakeEngine();
    mock.method(ServedEngine, 'open', () => Promise.resolve(engine));
    sessions = new Map(Object.entries({ ada: 'ada', 'ada-2': 'ada', adam: 'adam' }));
    api = httpHandler({
      engines: [shop],
      tokens: { full: [FULL, { token: LIMITED, only: ['shop.purge', 'shop.events.audit'] }], read: READ },
      authenticate({ headers }) {
        const id = sessions.get(headers.authorization!.slice('Bearer '.length));
        return id === undefined ? undefined : { id };
      },
    });
    await once((server = createServer(api).listen(0, '127.0.0.1')), 'listening');
  });
  afterEach(async () => {
    server.close().closeAllConnections();
    await api.close();
    mock.reset();
  });

  /** @param line the method and the path */
  async function ask(token: string, line: string, body?: object, accept = '*/*'): Promise<Answer> {
    const [method, path] = line.split(' ');
    const headers = { authorization: `Bearer ${token}`, 'content-type': TYPED_JSON, accept };
    const { port } = server.address() as AddressInfo;
    const sent = request({ host: '127.0.0.1', port, method, path, headers }).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const answer = { status: response.statusCode!, response, text: '' };
    response.on('data', (chunk) => (answer.text += chunk)).on('error', () => undefined);
    return answer;
  }

  const arrival = (answer: Answer, pattern: RegExp): Promise<void> =>
    until(
      () => pattern.test(answer.text),
      () => `${pattern.source} in ${answer.text}`,
    );
  const listen = (token: string): Promise<Answer> => ask(token, 'GET /shop/events/settled');

  /** Returns the statuses for an unknown token, the three tokens and an end user. */
  async function statusesOf(line: string, body?: object, accept?: string): Promise<number[]> {
    const statuses = [];
    for (const token of ['unknown', FULL, READ, LIMITED, 'ada'])
      statuses.push((await ask(token, line, body, accept)).status);
    return statuses;
  }

  for (const [line, statuses, accept] of [
    ['POST /shop/order', [401, 200, 403, 403, 200]],
    ['POST /shop/purge', [401, 200, 403, 200, 403]],
    ['POST /shop/%70urge', [401, 200, 403, 200, 403]],
    ['GET /shop/order', [401, 405, 403, 403, 405]],
    ['GET /shop/stock', [401, 200, 200, 403, 200]],
    ['POST /shop/revenue', [401, 200, 200, 403, 403]],
    ['GET /shop/stock', [401, 200, 200, 403, 200], 'text/event-stream'],
    ['GET /shop/revenue', [401, 200, 200, 403, 403], 'text/event-stream'],
    ['GET /shop/events/settled', [401, 200, 200, 403, 200]],
    ['GET /shop/events/audit', [401, 200, 200, 200, 403]],
    ['POST /shop/$endStreams', [401, 404, 404, 404, 403]],
    ['DELETE /shop/users/ada/streams', [401, 200, 403, 403, 403]],
  ] as const)
    it(`applies the rights of each caller to ${line}${accept ? ' as a live query' : ''}`, async () =>
      assert.deepEqual(await statusesOf(line, undefined, accept), statuses));

  it('lets only a full token call for a user, and only what that user may call', async () => {
    const body = { args: [], auth: { id: 'bob' } };
    assert.deepEqual(await statusesOf('POST /shop/stock', body), [401, 200, 403, 403, 403]);
    await ask('ada', 'POST /shop/order');
    assert.deepEqual(engine.calls, ['stock for bob', 'order for ada']);
    assert.equal((await ask(FULL, 'POST /shop/revenue', body, 'text/event-stream')).status, 403);
  });

  it('lists in openapi.json only the names that the caller may know', async () => {
    for (const [token, names] of [
      [READ, 'order purge stock revenue events/settled events/audit'],
      [LIMITED, 'purge events/audit'],
      ['ada', 'order stock events/settled'],
    ] as const) {
      const answer = await ask(token, 'GET /openapi.json');
      await until(() => answer.response.readableEnded);
      const { paths } = JSON.parse(answer.text) as { paths: object };
      assert.equal(Object.keys(paths).join(' ').replaceAll('/shop/', ''), names);
    }
  });

  it("ends all streams of a user who logs out, and no other user's", async () => {
    const [first, second, other] = [await listen('ada'), await listen('ada-2'), await listen('adam')];
    await api.endStreams('nobody');
    await api.endStreams('ada');
    for (const stream of [first, second]) await arrival(stream, /"status":401.*streams were ended/);
    engine.emit('settled', 'later');
    await arrival(other, /later/);
    await api.endStreams('adam');
    await arrival(other, /streams were ended/);
    assert.equal(engine.listenerCount('logout'), 0);
    const again = await listen('ada');
    await api.endStreams('ada');
    await arrival(again, /streams were ended/);
  });

  it('ends only the stream whose session has ended, and still hears of a logout for the other one', async () => {
    const [first, second] = [await listen('ada'), await listen('ada-2')];
    sessions.delete('ada');
    await api.reauthenticate();
    await arrival(first, /"status":401.*not known/);
    await api.endStreams('ada');
    await arrival(second, /streams were ended/);
  });

  for (const event of ['missed logout', 'resync'])
    it(`ends the streams of users, but not those of operators, after a ${event}`, async () => {
      const [ada, adam, operator] = [await listen('ada'), await listen('adam'), await listen(FULL)];
      assert.deepEqual(engine.calls, ['filters', 'filters']);
      engine.emit(event);
      for (const stream of [ada, adam]) await arrival(stream, /"status":503.*cannot serve the request now/);
      engine.emit('settled', 'later');
      await arrival(operator, event === 'resync' ? /event: resync[^]*later/ : /later/);
    });

  describe('on a shared stream', () => {
    const change = (client: string, topics: object[], first = 1, remove: number[] | 'all' = []): object => ({
      client,
      add: topics.map((topic, at) => [first + at, topic, false]),
      remove,
    });
    const stock = { query: 'stock', args: [] };
    const settled = { event: 'settled' };

    async function open(token: string, topics: object[]): Promise<[stream: Answer, line: string]> {
      const stream = await ask(token, 'POST /shop/streams/new', change('a', topics));
      await arrival(stream, /event: open\ndata: ".*"/);
      return [stream, `POST /shop/streams/${/data: "(.*)"/.exec(stream.text)![1]}`];
    }

    it('gives each client its own rights, and not those of the client that opened the stream', async () => {
      const forBob = { ...stock, auth: { id: 'bob' } };
      const [stream, line] = await open(FULL, [stock, forBob]);
      await ask(
        'ada',
        line,
        change('b', [stock, forBob, { event: 'audit' }, { ...stock, query: 'revenue' }]),
      );
      for (const pattern of [
        /a\.1\ndata: "for an operator"/,
        /a\.2\ndata: "for bob"/,
        /b\.1\ndata: "for ada"/,
      ])
        await arrival(stream, pattern);
      for (const number of [2, 3, 4])
        await arrival(stream, new RegExp(`b\\.${number}\ndata: .*"status":403`));
    });

    it("ends a client's subscriptions when it comes back as another user", async () => {
      const [stream, line] = await open('ada', [settled]);
      await ask('adam', line, change('a', [stock], 2));
      await arrival(stream, /a\.1\ndata: .*rights have changed[^]*a\.2\ndata: "for adam"/);
      assert.equal(engine.listenerCount('settled'), 0);
    });

    it('ignores a subscription that a client adds again', async () => {
      const [stream, line] = await open('ada', [settled]);
      await ask('ada', line, change('a', [settled]));
      assert.equal(engine.listenerCount('settled'), 1);
      assert.doesNotMatch(stream.text, /event: error/);
    });

    it('keeps nothing of a client whose subscriptions were all refused', async () => {
      const [, line] = await open(FULL, []);
      await ask('ada', line, change('b', [{ event: 'audit' }]));
      assert.deepEqual(engine.eventNames(), []);
    });

    it("follows a client's latest credential, and ends only that client's subscriptions with it", async () => {
      const [stream, line] = await open('adam', [settled]);
      for (const token of ['ada', 'ada-2']) await ask(token, line, change('b', [settled]));
      sessions.delete('ada');
      await api.reauthenticate();
      assert.equal(engine.listenerCount('settled'), 2);
      sessions.delete('ada-2');
      await api.reauthenticate();
      await arrival(stream, /b\.1\ndata: .*"status":401/);
      assert.equal(engine.listenerCount('settled'), 1);
    });

    it('stops listening for what a client removes, and for everything when the stream closes', async () => {
      const [stream, line] = await open(FULL, [settled, settled]);
      await ask('ada', line, change('b', [settled, settled]));
      await ask('ada', line, change('b', [], 1, [1, 7]));
      assert.deepEqual([engine.listenerCount('settled'), engine.listenerCount('logout')], [3, 1]);
      await ask('ada', line, change('b', [], 1, 'all'));
      assert.deepEqual([engine.listenerCount('settled'), engine.listenerCount('logout')], [2, 0]);
      engine.emit('resync');
      engine.emit('settled', 'later');
      await arrival(stream, /event: ready\nid: a\.2[^]*event: resync\nid: a\.2[^]*a\.2\ndata: "later"/);
      stream.response.destroy();
      await until(() => engine.eventNames().length === 0);
    });
  });
});
