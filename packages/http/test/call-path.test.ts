import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { mock } from 'node:test';
import type { CallOptions } from '@coterie/sdk/define';
import { until } from '@coterie/test-support';
import { Tokens, type TokenLists } from '../dist/access/tokens.js';
import { readBody } from '../dist/call-request.js';
import { parsedBytes } from '../dist/footprint.js';
import { Gateway } from '../dist/gateway.js';
import { MAX_BODY_BYTES, PEER_TIMEOUT_MS, budgetOf, limitsOf, type Resource } from '../dist/limits.js';
import { ServedEngine } from '../dist/served-engine.js';
import { SharedClient } from '../dist/shared-client.js';
import { requestWith } from './requests.js';

const TOKEN = 'made-up-full-token-1';
const OTHER = 'made-up-full-token-2';
const SHOP = { name: 'shop', service: 200, commands: ['order'], queries: [], events: [], tables: [] };

describe('A call over a connection that stays open', () => {
  let gateway: Gateway;
  let server: Server;
  let socket: Socket;
  let received: string;
  let requests: IncomingMessage[];
  /** The operator and the arguments of each call that has reached the engine. */
  let calls: unknown[];

  const credentialsOf = (lists: TokenLists) => ({ tokens: new Tokens(lists), authenticate: undefined });

  /** @param lowered the node's limits that differ from the default */
  async function serve(lowered: Partial<Record<Resource, number>> = {}): Promise<void> {
    const limits = limitsOf(budgetOf(256));
    for (const [resource, node] of Object.entries(lowered))
      Object.assign(limits.shared[resource as Resource], { node });
    const host = { limits, refusals: { report: () => undefined }, warn: () => undefined };
    const credentials = credentialsOf({ full: { token: TOKEN, operator: 'ada' } });
    gateway = new Gateway({ engines: [SHOP] }, credentials, {}, host);
    server = createServer((request, response) => (requests.push(request), gateway.handle(request, response)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    socket = connect((server.address() as AddressInfo).port, '127.0.0.1').setNoDelay();
    socket.on('data', (chunk) => (received += chunk));
  }

  beforeEach(() => {
    [received, requests, calls] = ['', [], []];
    const call = async (_: string, args: unknown, { operator }: CallOptions) => calls.push([operator, args]);
    mock.method(ServedEngine, 'open', async () => ({ description: SHOP, commands: { call }, close() {} }));
  });
  afterEach(async () => {
    socket.destroy();
    server.close().closeAllConnections();
    await gateway.close();
    mock.reset();
  });

  const head = (length: number, token = TOKEN, more = ''): string =>
    `POST /shop/order HTTP/1.1\r\nHost: shop\r\nAuthorization: Bearer ${token}\r\nContent-Length: ${length}\r\n${more}\r\n`;
  const whole = (body: string, token?: string): string => head(body.length, token) + body;
  const statuses = (): number[] => Array.from(received.matchAll(/HTTP\/1.1 (\d+)/g), ([, code]) => +code!);

  async function statusOf(text: string): Promise<number> {
    const { length } = statuses();
    socket.write(text, 'latin1');
    while (statuses().length === length) await once(socket, 'data');
    return statuses()[length]!;
  }

  /** Sends the beginning of a request, and waits until the gateway listens for the rest. */
  async function begin(text: string): Promise<void> {
    socket.write(text);
    const [request] = (await once(server, 'request')) as [IncomingMessage];
    while (request.listenerCount('data') === 0) await new Promise(setImmediate);
  }

  it('needs no timer for a body that has arrived with its headers, and lets its request end', async () => {
    await serve();
    assert.equal(await statusOf(whole('[1]')), 200);
    const timers = mock.method(globalThis, 'setTimeout');
    assert.equal(await statusOf(whole('[2]')), 200);
    assert.ok(!timers.mock.calls.some(({ arguments: [, ms] }) => ms === PEER_TIMEOUT_MS));
    await until(() => requests.every(({ readableEnded, closed }) => readableEnded && closed));
  });

  it('keeps the bodies of pipelined requests apart', async () => {
    await serve();
    await statusOf(whole('[0]'));
    socket.write(whole('[1]') + whole('') + whole('[22]'));
    await until(() => statuses().length === 4);
    assert.deepEqual(calls.map(String).sort(), ['ada,', 'ada,0', 'ada,1', 'ada,22']);
  });

  it('waits for the rest of a body, even if its beginning is valid', async () => {
    await serve();
    await begin(`${head(4)}[1]`);
    assert.deepEqual(calls, []);
    assert.equal(await statusOf('x'), 400);
    await begin(`${head(5)}[1,`);
    assert.equal(await statusOf('2]'), 200);
    assert.deepEqual(calls, [['ada', [1, 2]]]);
  });

  for (const [waitMs, rest, status] of [
    [PEER_TIMEOUT_MS - 1, ']', 200],
    [PEER_TIMEOUT_MS, '', 408],
  ] as const)
    it(`answers ${status} if the body is incomplete for ${waitMs} ms`, async () => {
      await serve();
      const timers = mock.method(globalThis, 'setTimeout');
      await begin(`${head(3)}[1`);
      for (const { arguments: given } of timers.mock.calls)
        if (given[1]! <= waitMs && given[1]! > PEER_TIMEOUT_MS / 2) (given[0] as () => void)();
      assert.equal(await statusOf(rest), status);
    });

  it('takes a body of the largest size, and refuses a larger one', async () => {
    await serve();
    assert.equal(await statusOf(whole('[1]'.padEnd(MAX_BODY_BYTES))), 200);
    assert.equal(await statusOf(whole('[2]'.padEnd(MAX_BODY_BYTES + 1))), 413);
    assert.deepEqual(calls, [['ada', [1]]]);
  });

  it("counts a small body towards the node's limit for bodies, until it is answered", async () => {
    await serve({ bodyBytes: 100 });
    for (const [length, status] of [
      [100, 200],
      [101, 503],
      [100, 200],
    ])
      assert.equal(await statusOf(whole('[]'.padEnd(length!))), status);
  });

  it("counts an operator's request towards the memory for calls before it is routed", async () => {
    await serve({ callMemory: 20_000 });
    const unknown = (padding: number): string =>
      head(0, TOKEN, `X-Padding: ${'x'.repeat(padding)}\r\n`).replace('shop', 'none');
    assert.deepEqual([await statusOf(unknown(1)), await statusOf(unknown(4000))], [404, 413]);
  });

  it('refuses a small body that is compressed, or is not UTF-8', async () => {
    await serve();
    assert.equal(await statusOf(`${head(2, TOKEN, 'Content-Encoding: gzip\r\n')}[]`), 415);
    assert.equal(await statusOf(whole('["\xe9"]')), 400);
    assert.deepEqual(calls, []);
  });

  it('follows the reloaded tokens with its next request', async () => {
    await serve();
    assert.equal(await statusOf(whole('[1]')), 200);
    await gateway.reauthenticate(credentialsOf({ read: TOKEN, full: { token: OTHER, operator: 'bob' } }));
    assert.deepEqual([await statusOf(whole('[2]')), await statusOf(whole('[3]', OTHER))], [403, 200]);
    await gateway.reauthenticate(credentialsOf({ full: TOKEN }));
    assert.equal(await statusOf(whole('[4]', OTHER)), 401);
    assert.deepEqual(calls, [
      ['ada', [1]],
      ['bob', [3]],
    ]);
  });
});

describe('A body that a server with large buffers has received completely', () => {
  it('is refused above the largest size', async () => {
    const read = (length: number): Promise<string> => {
      const request = requestWith({ 'content-length': `${length}` }, 'POST');
      for (const chunk of [Buffer.alloc(length), null]) request.push(chunk);
      return readBody(request, () => undefined);
    };
    assert.equal((await read(MAX_BODY_BYTES)).length, MAX_BODY_BYTES);
    await assert.rejects(read(MAX_BODY_BYTES + 1), { status: 413 });
  });
});

describe('A body that the gateway cannot simply read', () => {
  const read = (request: IncomingMessage): Promise<string> => readBody(request, () => undefined);
  afterEach(() => mock.reset());

  function requestOf(text: string): IncomingMessage {
    const request = requestWith({ 'content-length': '3' }, 'POST');
    request.push(Buffer.from(text));
    if (text.length === 3) Object.assign(request, { complete: true }).push(null);
    return request;
  }

  it("is taken from the application's parser if that has consumed it", async () => {
    const request = requestOf('[1]');
    await once(request.resume(), 'end');
    assert.equal(await read(Object.assign(request, { body: [2] })), '[2]');
  });

  it('is refused if its connection has ended before the call, or ends during it', async () => {
    await assert.rejects(read(requestOf('[1]').destroy()), { status: 400 });
    const request = requestOf('[1');
    const reading = read(request);
    request.emit('error', new Error('aborted'));
    await assert.rejects(reading, { status: 400 });
  });

  it('times out and closes its connection if the application has paused it', async () => {
    const timers = mock.method(globalThis, 'setTimeout');
    const reading = read(requestOf('[1]').pause());
    const [expire] = timers.mock.calls.find(({ arguments: [, ms] }) => ms === PEER_TIMEOUT_MS)!.arguments;
    (expire as () => void)();
    await assert.rejects(reading, { status: 408, headers: { connection: 'close' } });
  });
});

describe('The estimate of the memory for parsed arguments', () => {
  it('counts the values outside of strings, with and without escapes', () => {
    for (const text of ['"{,["', '""', '"\\"{,["', '"\\\\"'])
      assert.equal(parsedBytes(`[${text},{},${text},[]]`), parsedBytes('[1,{},1,[]]'));
    assert.equal(parsedBytes('[{},"{,['), parsedBytes('[{},'));
    assert.ok(parsedBytes('[{},') > parsedBytes('['));
  });
});

describe('The client that requests share', () => {
  let client: SharedClient;
  let views: number;

  /** Returns the options of the view that has made the call. */
  const optionsFor = (options: CallOptions): Promise<unknown> => client.call('order', [], options);

  beforeEach(() => {
    client = new SharedClient(SHOP as never, { runDir: '/nonexistent' }, 1);
    views = 0;
    mock.method(client.prompt, 'withOptions', (options: CallOptions) => (views++, { call: () => options }));
  });
  afterEach(() => (mock.reset(), client.close()));

  it('reuses a view only for the same operator, and never for a call with further options', async () => {
    const plain = [{ operator: 'ada', trace: undefined }, { operator: 'bob' }, {}];
    const further = [{ auth: { id: 'eve' } }, { idempotencyKey: 'k' }, { trace: { traceparent: 't' } }];
    const all = [...further.map((options) => ({ operator: 'ada', ...options })), ...plain];
    for (const options of [...all, ...all]) assert.deepEqual(await optionsFor(options), options);
    assert.equal(views, plain.length + 2 * further.length);
  });

  it('reuses the view of a query that relies on the lease only for another such query', async () => {
    const all = [
      { operator: 'ada', linearizable: false },
      { operator: 'ada' },
      { operator: 'ada', linearizable: true },
    ];
    for (const options of [...all, ...all]) assert.deepEqual(await optionsFor(options), options);
    assert.equal(views, 4);
  });

  it("gives no call the trace of its operator's earlier call", async () => {
    await optionsFor({ operator: 'ada', trace: { traceparent: 't' } });
    assert.deepEqual(await optionsFor({ operator: 'ada' }), { operator: 'ada' });
  });

  it('keeps the views of at most 256 operators', async () => {
    for (let at = 0; at < 256; at++) await optionsFor({ operator: `${at}` });
    await optionsFor({ operator: '0' });
    assert.equal(views, 256);
    for (const operator of ['256', '0']) await optionsFor({ operator });
    assert.equal(views, 258);
  });
});
