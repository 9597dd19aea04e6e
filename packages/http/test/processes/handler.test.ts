import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, request, type IncomingMessage } from 'node:http';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { until } from '@coterie/test-support';
import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv2020 } from 'ajv/dist/2020.js';
import express from 'express';
import fastify from 'fastify';
import { FULL, OPTIONS, READ, Site, counter } from './site.js';

describe('the HTTP handler of a member', function () {
  this.timeout(60_000);
  let site: Site;
  let url: string;

  before(async () => {
    site = await Site.start(1);
    url = await site.serve(site.members[0]!.http(OPTIONS));
  });
  after(() => site.close());

  async function ask(
    path: string,
    body?: string | Buffer,
    headers: Record<string, string> = {},
    base = url,
  ): Promise<[number, Record<string, unknown>]> {
    const init = {
      headers: { authorization: `Bearer ${FULL}`, ...headers },
      ...(body !== undefined && { method: 'POST', body }),
    };
    const response = await fetch(base + path, init);
    return [response.status, (await response.json()) as Record<string, unknown>];
  }

  async function stream(path: string): Promise<{ response: IncomingMessage; data: () => string[] }> {
    const headers = { authorization: `Bearer ${READ}`, accept: 'text/event-stream' };
    const [response] = (await once(get(url + path, { headers }), 'response')) as [IncomingMessage];
    let text = '';
    response.on('data', (chunk: Buffer) => (text += String(chunk))).on('error', () => undefined);
    return { response, data: () => Array.from(text.matchAll(/^data: (.*)\n/gm), ([, data]) => data!) };
  }

  it('keeps to the memory that the operator sets, and shows what it refuses', async () => {
    const member = site.members[0]!;
    assert.throws(() => member.http({ ...OPTIONS, memory: 31 }), RangeError);
    const small = await site.serve(member.http({ ...OPTIONS, memory: 32 }));
    const objects = `[[${'{},'.repeat(200_000)}{}]]`;
    assert.equal((await ask('/counter/rich', objects))[0], 200);
    assert.equal((await ask('/counter/rich', objects, {}, small))[0], 413);
    assert.equal((await ask('/counter/rich', ' '.repeat(1_000_001)))[0], 413);
    await using database = await ConfdbClient.connect(member);
    for (const name of ['call_memory', 'body_size'])
      await until(async () => (await database.get(`runtime.problem.http.limit_${name}`)) !== undefined, name);
  });

  it('takes commands and queries as JSON, and a command with an idempotency key once', async () => {
    assert.deepEqual(await ask('/counter/add', '["a", 2]'), [200, 2]);
    for (const key of ['k', '"k"'])
      assert.deepEqual(await ask('/counter/add', '["a", 3]', { 'idempotency-key': key }), [200, 5]);
    assert.deepEqual(
      await ask('/counter/sum?args=["a"]', undefined, { authorization: `bearer ${READ}` }),
      [200, 5],
    );
    assert.deepEqual(await ask('/counter/sum', '\ufeff["a"]'), [200, 5]);
    assert.deepEqual(await ask('/counter/rich'), [200, [['1', 'aGk=']]]);
  });

  const failures: [status: number, detail: RegExp, ...Parameters<typeof ask>][] = [
    [401, /send a token/, '/counter/sum', undefined, { authorization: '' }],
    [401, /not known/, '/openapi.json', undefined, { authorization: `Bearer ${FULL}x` }],
    [403, /read-only/, '/counter/add', '["a", 1]', { authorization: `Bearer ${READ}` }],
    [404, /configuration, this node serves counter/, '/locks/x'],
    [404, /no such command/, '/counter/reset', ''],
    [404, /no such command/, '/counter/$drop', '[1]'],
    [404, /no such command/, '/counter/constructor', ''],
    [405, /POST/, '/counter/add?args=["a",1]'],
    [400, /argument 2: must be >= 1/, '/counter/add', '["a", 0]'],
    [400, /cannot be read/, '/counter/add', '["a",'],
    [400, /JSON array/, '/counter/add', '{}'],
    [400, /only parameter/, '/counter/sum?key=a'],
    [400, /would be rounded/, '/counter/echo', '[1234567890123456789]'],
    [400, /__proto__/, '/counter/echo', '[{"__proto__": 1}]'],
    [400, /not UTF-8/, '/counter/echo', Buffer.from('["é"]', 'latin1')],
    [400, /other arguments/, '/counter/add', '["b", 3]', { 'idempotency-key': 'k' }],
    [413, /1000000 bytes/, '/counter/echo', ' '.repeat(3_000_000)],
    [409, /refused/, '/counter/refuse', '[{"statusCode": 409}]'],
    [422, /refused/, '/counter/refuse', '[{"statusCode": 200}]'],
    [500, /Cannot read/, '/counter/bug', ''],
  ];
  for (const [status, detail, ...asked] of failures)
    it(`answers ${status} for ${detail.source} at ${asked[0]}`, async () => {
      const [found, problem] = await ask(...asked);
      assert.match(String(problem['detail']), detail);
      assert.deepEqual([found, problem['status'], problem['mayHaveTakenEffect']], [status, status, false]);
    });

  it('streams live queries and events', async () => {
    const [live, events] = [await stream('/counter/sum?args=["s"]'), await stream('/counter/events/added')];
    await ask('/counter/add', '["s", 1]');
    await until(() => live.data().length + events.data().length === 3);
    assert.deepEqual([live.data(), events.data()], [['0', '1'], ['"s"']]);
    for (const { response } of [live, events]) response.destroy();
  });

  it('skips results for a reader that does not keep up', async () => {
    const { response, data } = await stream('/counter/padded?args=["slow"]');
    response.pause();
    for (let n = 0; n < 100; n++) await ask('/counter/add', '["slow", 1]');
    response.resume();
    await until(() => data().at(-1)?.startsWith('"100 ') === true);
    assert.ok(data().length < 50, `${data().length} results`);
    response.destroy();
  });

  it('refuses further bodies while 64 MiB of them are underway, and recovers', async () => {
    const headers = { authorization: `Bearer ${FULL}`, 'content-length': 1_000_000 };
    const statuses: unknown[] = [];
    const uploads = Array.from({ length: 70 }, () =>
      request(`${url}/counter/echo`, { method: 'POST', headers }, ({ statusCode }) =>
        statuses.push(statusCode),
      ).on('error', () => undefined),
    );
    for (const upload of uploads) upload.write(Buffer.alloc(999_999, ' '));
    await until(() => statuses.length > 0);
    for (const upload of uploads) upload.destroy();
    assert.deepEqual(new Set(statuses), new Set([503]));
    await until(async () => (await ask('/counter/echo', `[1]${' '.repeat(999_000)}`))[0] === 200);
  });

  it('has an OpenAPI document that a validator accepts, with the schemas of the arguments', async () => {
    const [, document] = await ask('/openapi.json');
    assert.deepEqual(await new Validator().validate(structuredClone(document)), { valid: true });
    const ajv = new Ajv2020({ strict: false }).addSchema(document, 'api');
    const accepts = (method: string, args: unknown): unknown =>
      ajv.validate(`api#/components/schemas/counter.${method}`, args);
    const tree = (name: string) => [{ name: 'a', children: [{ name, children: [] }] }];
    assert.deepEqual(
      [
        accepts('add', ['a', 1]),
        accepts('add', ['a', 0]),
        accepts('plant', tree('b')),
        accepts('plant', tree('')),
      ],
      [true, false, true, false],
    );
    assert.equal('/counter/reset' in (document['paths'] as object), false);
  });

  it('works in Express, also behind its JSON parser, and in Fastify', async () => {
    const [member] = site.members;
    const app = express().use(express.json()).use('/api', member!.http(OPTIONS));
    app.get('/api/own', (_, response) => void response.json('own'));
    const handler = member!.http({ ...OPTIONS, prefix: '/api' });
    const fast = fastify().addHook('onRequest', (request, reply, done) =>
      handler(request.raw, reply.raw, done),
    );
    fast.get('/api/own', (_, reply) => reply.send('"own"'));
    await fast.ready();
    for (const [at, listener] of [app, fast.routing.bind(fast)].entries()) {
      const base = await site.serve(listener);
      assert.deepEqual(
        await ask('/api/counter/add', '["web", 1]', { 'content-type': 'application/json' }, base),
        [200, at + 1],
      );
      assert.deepEqual(await ask('/api/own', undefined, { authorization: '' }, base), [200, 'own']);
    }
  });

  it('needs a token that cannot be guessed, and an engine of the member', () => {
    const [member] = site.members;
    assert.throws(
      () => member!.http({ engines: [counter], tokens: { full: undefined } }),
      /needs a bearer token/,
    );
    assert.throws(() => member!.http({ engines: [counter], tokens: { read: 'secret' } }), /at least 16/);
    assert.throws(
      () => member!.http({ ...OPTIONS, engines: [{ name: 'other' }] }),
      /does not run the engine other/,
    );
  });
});
