import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { httpHandler, jwt, type HttpHandler, type HttpOptions } from '@coterie/http';
import { remote, type RemoteOptions } from '@coterie/http/client';
import { join, type Member } from '@coterie/member';
import type { EngineClient } from '@coterie/sdk/define';
import { until } from '@coterie/test-support';
import cors from '@fastify/cors';
import compression from 'compression';
import express from 'express';
import fastify from 'fastify';
import { SignJWT } from 'jose';
import createClient from 'openapi-fetch';
import { filtered } from './news-filtered.js';
import { open } from './news-open.js';
import { notes } from './notes.js';
import { FULL, READ, Site } from './site.js';

const SCOPED = 'scoped-token-0123456789';
const FRIEND = 'https://friend.example';
const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const PEM = publicKey.export({ type: 'spki', format: 'pem' }) as string;
const CLAIMS = { issuer: 'login', audience: 'notes' };

function signed(sub: string, seconds = 600, more: object = {}): Promise<string> {
  const exp = new Date().getTime() / 1000 + seconds;
  return new SignJWT({ sub, exp, iss: 'login', aud: 'notes', ...more })
    .setProtectedHeader({ alg: 'ES256' })
    .sign(privateKey);
}

describe('the HTTP handler for pages', function () {
  this.timeout(90_000);
  const sessions = new Set(['ada']);
  const verify = jwt({ key: PEM, ...CLAIMS });
  const options: HttpOptions = {
    engines: [notes],
    tokens: { full: [FULL, { token: SCOPED, only: ['notes.size'] }], read: READ },
    origins: [`${FRIEND}/`],
    authenticate: (incoming) =>
      sessions.has(incoming.headers.cookie!) ? { id: incoming.headers.cookie! } : verify(incoming),
  };
  const clients: { close(): Promise<void> }[] = [];
  let site: Site;
  let api: HttpHandler;
  let url: string;
  let paths: string[] = [];

  function connect(more: Partial<RemoteOptions> = {}): EngineClient<typeof notes> {
    const client = remote<typeof notes>({ engine: 'notes', urls: [url], token: FULL, ...more });
    clients.push(client);
    return client;
  }
  const bearer = (token: string): OutgoingHttpHeaders => ({ authorization: `Bearer ${token}` });
  async function send(line: string, headers = bearer(FULL), body = '', base = url): Promise<IncomingMessage> {
    const [method, path] = line.split(' ');
    const sent = request(base + path!, {
      method,
      headers: { 'content-length': body.length, ...headers },
    }).end(body);
    return ((await once(sent, 'response')) as [IncomingMessage])[0];
  }
  const status = async (...args: Parameters<typeof send>): Promise<number> =>
    (await send(...args)).resume().statusCode!;
  const textOf = async (response: IncomingMessage): Promise<string> => (await response.toArray()).join('');

  before(async () => {
    site = await Site.start(1);
    api = site.members[0]!.http(options);
    url = await site.serve((incoming, response) => (paths.push(incoming.url!), api(incoming, response)));
  });
  afterEach(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()));
    paths = [];
  });
  after(() => site.close());

  it('misreads no request', async () => {
    await connect().write('kept');
    const typed = { 'content-type': 'application/vnd.coterie+json; charset=utf-8' };
    const refused: [number, string, OutgoingHttpHeaders?, string?][] = [
      [400, 'POST /notes/purge?args=["draft-"]'],
      [400, 'GET /notes/me', {}, '["draft-"]'],
      [400, 'GET /notes/me?args=["%E9"]'],
      [400, 'GET /notes/me?args=[1]&args=[2]'],
      [400, 'GET /notes/events/written?owner=ada'],
      [400, 'POST /notes/purge', { 'idempotency-key': ['a', 'b'] }],
      [400, 'POST /notes/purge', { 'idempotency-expires': '1' }],
      [400, 'POST /notes/purge', typed, '[{"$":"number","v":"x"}]'],
      [400, 'POST /notes/purge', typed, '{"args":[],"auth":null}'],
      [400, 'POST /notes/streams/new', typed, '{"client":"a","add":[1],"remove":[]}'],
      [406, 'POST /notes/purge', { accept: 'text/event-stream' }],
      [415, 'POST /notes/purge', { 'content-encoding': 'gzip' }],
    ];
    for (const [expected, line, headers, body] of refused)
      assert.equal(await status(line, { ...bearer(FULL), ...headers }, body), expected, line);
    const consuming = await site.serve(
      (incoming, response) => void incoming.resume().on('end', () => api(incoming, response)),
    );
    assert.equal(await status('POST /notes/purge', bearer(FULL), '["draft-"]', consuming), 500);
    assert.deepEqual(await connect().titles(), ['kept']);
  });

  it('gives each credential its rights', async () => {
    const user = await signed('ada', 600, { teams: ['red'], id: 'bob' });
    assert.deepEqual(await connect({ token: user }).me(), {
      id: 'ada',
      sub: 'ada',
      iss: 'login',
      aud: 'notes',
      teams: ['red'],
    });
    for (const token of [user, READ, SCOPED]) {
      assert.equal(await status('POST /notes/migrate', bearer(token)), 403);
      const other = connect({ token }).withOptions({ auth: { id: 'bob' } });
      await assert.rejects(other.size(), { code: 'COTERIE_E_CALL_FORBIDDEN' });
      await assert.rejects(other.titles.watch().next(), { code: 'COTERIE_E_CALL_FORBIDDEN' });
    }
    assert.equal(await status('GET /notes/size', bearer(SCOPED)), 200);
    assert.equal(await status('GET /notes/events/audit', bearer(user)), 403);
    assert.doesNotMatch(await textOf(await send('GET /openapi.json', bearer(user))), /purge|audit|migrate/);
  });

  it('refuses JWTs that are expired, foreign or signed with the public key', async () => {
    const claims = { sub: 'ada', iss: 'login', aud: 'notes', exp: 2 ** 32 };
    const bad = [
      signed('ada', -1),
      signed('ada', 600, { aud: 'other' }),
      signed('ada', 600, { exp: undefined }),
      signed(''),
    ];
    bad.push(new SignJWT(claims).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(PEM.trim())));
    for (const token of await Promise.all(bad))
      assert.equal(await status('GET /notes/me', bearer(token)), 401);
    for (const key of ['short', PEM.replace(/-.*-|\s/g, ''), '{}', 'http://login.example/keys'])
      assert.throws(() => jwt({ key, ...CLAIMS }), /unusable/);
  });

  it('fetches a key set, and tells an outage from a bad token', async () => {
    let isUp = false;
    const set = JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] });
    const key = await site.serve((_, response) => response.writeHead(isUp ? 200 : 500).end(set));
    const base = await site.serve(
      site.members[0]!.http({ engines: [notes], authenticate: jwt({ key, ...CLAIMS }) }),
    );
    const headers = bearer(await signed('ada'));
    assert.equal(await status('GET /notes/me', headers, '', base), 503);
    isUp = true;
    assert.equal(await status('GET /notes/me', headers, '', base), 200);
  });

  it('ends a stream with its credential, and the client continues with a newer one', async () => {
    const results = connect({ token: await signed('ada', 1.5) }).titles.watch();
    await results.next();
    await assert.rejects(results.next(), { statusCode: 401 });
    let tokens = 0;
    const client = connect({ token: () => signed('ada', 1.5, { teams: [`${++tokens}`] }) });
    for await (const me of client.me.watch()) if (me!.teams![0] !== '1') break;

    for (const notice of [() => api.reauthenticate(), () => undefined]) {
      sessions.add('bob');
      const stream = await send('GET /notes/events/written', { cookie: 'bob' });
      sessions.delete('bob');
      await notice();
      assert.match(await textOf(stream), /^event: error\ndata: .*"status":401/m);
    }
  });

  it('warns of a refused listener, and does not end the program', async () => {
    connect({ token: 'wrong' }).on('written', () => undefined);
    assert.equal(((await once(process, 'warning')) as [{ statusCode: number }])[0].statusCode, 401);
  });

  it('takes cookies only from its own site and from listed ones', async () => {
    const senders: [number, OutgoingHttpHeaders][] = [
      [200, { 'sec-fetch-site': 'same-origin' }],
      [200, { origin: url }],
      [200, { origin: FRIEND, 'sec-fetch-site': 'cross-site' }],
      [403, { origin: 'https://other.example', 'sec-fetch-site': 'same-site' }],
      [403, { origin: 'null', authorization: 'Bearer x' }],
      [403, { 'user-agent': 'Mozilla/5.0' }],
    ];
    for (const [expected, headers] of senders)
      assert.equal(
        await status('GET /notes/me', { cookie: 'ada', ...headers }),
        expected,
        JSON.stringify(headers),
      );
    const allowed = async (origin: string): Promise<unknown> =>
      (await send('OPTIONS /notes/me', { origin, 'access-control-request-method': 'POST' })).resume().headers[
        'access-control-allow-origin'
      ];
    assert.deepEqual([await allowed(FRIEND), await allowed('https://other.example')], [FRIEND, undefined]);
  });

  it('filters events by the code that its node has after a restart', async () => {
    const start = async (engine: typeof open): Promise<Member> =>
      (await join.local(1, { engines: [engine], log: () => undefined }))[0]!;
    let node = await start(open);
    const handler = httpHandler({ ...options, engines: [open] }, { open: (...args) => node.open(...args) });
    await using client = remote<typeof open>({
      engine: 'news',
      urls: [await site.serve(handler)],
      token: await signed('ada'),
    });
    try {
      const events = client.events('shared');
      let resyncs = 0;
      client.onResync(() => resyncs++);
      const heard = events.next();
      let isHeard = false;
      void heard.then(() => (isHeard = true));
      await until(async () => (await node.use(open).share('first'), isHeard));
      const earlier = node;
      node = await start(filtered);
      await earlier.close();
      await until(() => resyncs > 0);
      for (const team of ['bob', 'ada']) await node.use(filtered).share(team);
      for await (const { team } of events) {
        assert.notEqual(team, 'bob');
        if (team === 'ada') break;
      }
    } finally {
      await handler.close();
      await node.close();
    }
  });

  it('tells a user no path of an absent daemon', async () => {
    const absent = httpHandler(options, { path: '/no/such/folder/socket' });
    const base = await site.serve(absent);
    assert.match(await textOf(await send('GET /notes/me', bearer(FULL), '', base)), /no\/such/);
    assert.match(
      await textOf(await send('GET /notes/me', { cookie: 'ada' }, '', base)),
      /"detail":"the node cannot serve the request now"/,
    );
  });

  it('limits the streams and watches of a user, and serves the others', async () => {
    const token = await signed('eve');
    const watches = ((client) => Array.from({ length: 2049 }, () => client.titles.watch().next()))(
      connect({ token }),
    );
    const refused = (await Promise.allSettled(watches)).filter((each) => each.status === 'rejected');
    assert.deepEqual(
      refused.map(({ reason }) => (reason as { statusCode: number }).statusCode),
      [429],
    );
    const headers = bearer(await signed('mallory'));
    const streams = await Promise.all(
      Array.from({ length: 65 }, () => send('GET /notes/events/written', headers)),
    );
    assert.equal(streams.filter(({ statusCode }) => statusCode === 429).length, 1);
    assert.deepEqual(
      (
        await connect({ token: await signed('bob') })
          .titles.watch()
          .next()
      ).value,
      [],
    );
    for (const stream of streams) stream.destroy();
  });

  it('carries a hundred watches on one stream, also if they begin one by one behind a load balancer', async () => {
    const nodes = [api, site.members[0]!.http(options), site.members[0]!.http(options)];
    const urls = [
      await site.serve((incoming, response) => nodes[paths.push(incoming.url!) % 3]!(incoming, response)),
    ];
    const client = connect({ urls });
    for (let n = 0; n < 100; n++)
      assert.equal((await client.greet.watch('x', n).next()).value, 'x'.repeat(n));
    assert.equal(paths.filter((path) => path.endsWith('/new')).length, 1);
  });

  it('ends a subscription with the refusal of a node that does not serve the engine', async () => {
    const urls = [await site.serve((_, response) => response.writeHead(404).end())];
    await assert.rejects(connect({ urls }).greet.watch('x', 2).next(), { statusCode: 404 });
  });

  it('keeps 64 of 3,000 calls in flight, and hardly repeats one', async () => {
    const tally = { requests: 0, open: 0, peak: 0 };
    const counting: typeof fetch = (...args) => {
      tally.requests++;
      tally.peak = Math.max(tally.peak, ++tally.open);
      return fetch(...args).finally(() => tally.open--);
    };
    const client = connect({ token: await signed('busy'), timeout: 300_000, fetch: counting });
    await Promise.all(Array.from({ length: 3000 }, () => client.share({})));
    // A pause of the machine may repeat those that are in flight.
    assert.ok(tally.peak === 64 && tally.requests <= 3000 + 2 * 64, JSON.stringify(tally));
  }).timeout(300_000);

  it('waits longer for a node whose answers have become slow', async () => {
    const delays = [1000, 2500];
    const slow = await site.serve((incoming, response) => {
      paths.push(incoming.url!);
      setTimeout(() => api(incoming, response), delays.shift());
    });
    const client = connect({ urls: [slow] });
    for (const _ of [1, 2]) await client.size();
    assert.equal(paths.length, 2);
  });

  it('follows Retry-After, and backs off without it', async () => {
    const gaps = async (headers: OutgoingHttpHeaders, failures: number): Promise<number[]> => {
      const times: number[] = [];
      const busy = await site.serve((incoming, response) =>
        times.push(performance.now()) > failures
          ? api(incoming, response)
          : response.writeHead(429, headers).end(),
      );
      await connect({ urls: [busy] }).size();
      return times.slice(1).map((time, at) => time - times[at]!);
    };
    const [told, untold] = await Promise.all([gaps({ 'retry-after': '2' }, 1), gaps({}, 4)]);
    assert.ok(told[0]! > 1990 && untold[3]! > 790, `${told.join()}; ${untold.join()}`);
  });

  it("streams behind Express's compression, and keeps the headers of Fastify's CORS", async () => {
    const compressed = await site.serve(express().use(compression()).use(api));
    let first: unknown;
    void connect({ urls: [compressed] })
      .greet.watch('x', 1)
      .next()
      .then(({ value }) => (first = value));
    await until(() => first === 'x');
    const app = fastify();
    await app.register(cors, { origin: 'https://app.example' });
    await app.addHook('onRequest', api.fastify).ready();
    const response = await send('GET /notes/size', bearer(FULL), '', await site.serve(app.routing.bind(app)));
    assert.deepEqual(
      [response.resume().statusCode, response.headers['access-control-allow-origin']],
      [200, 'https://app.example'],
    );
  });

  it('describes a GET as generated clients send it, and the results', async () => {
    const document = (await textOf(await send('GET /openapi.json'))).replaceAll('"', "'");
    assert.match(document, /'name':'args',[^{]*'schema':\{'type':'string'/);
    assert.match(document, /'notes.greet.result':\{'type':'string'\}/);
    interface Paths {
      '/notes/greet': {
        get: {
          parameters: { query: { args: string } };
          responses: { 200: { content: { 'application/json': string } } };
        };
      };
    }
    const client = createClient<Paths>({ baseUrl: url, headers: { authorization: `Bearer ${FULL}` } });
    const { data } = await client.GET('/notes/greet', {
      params: { query: { args: JSON.stringify(['a+ é', 2]) } },
    });
    assert.equal(data, 'a+ éa+ é');
  });
});
