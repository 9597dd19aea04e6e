import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, createPrivateKey, type KeyObject } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { jwt, type Authenticate, type HttpHandler } from '@coterie/http';
import { remote, type RemoteOptions } from '@coterie/http/client';
import type { EngineClient } from '@coterie/sdk/define';
import { PROBLEM_KEYS } from '@coterie/sdk/host';
import { describeWith, program, until } from '@coterie/test-support';
import { SignJWT } from 'jose';
import { lobby } from './lobby.js';
import { notes } from './notes.js';
import { FULL, Site, counter } from './site.js';

const SECRET = 'a-secret-that-only-this-test-knows';
const CLAIMS = { issuer: 'login', audience: 'notes' };
const CHANGED = { code: 'COTERIE_E_HTTP_USER_CHANGED' };

function signed(
  sub: string,
  key: KeyObject | Buffer = Buffer.from(SECRET),
  header = { alg: 'HS256' } as object,
): Promise<string> {
  return new SignJWT({ sub, iss: 'login', aud: 'notes', exp: 2 ** 32, jti: `${Math.random()}` })
    .setProtectedHeader(header as { alg: string })
    .sign(key);
}

describe('end users over HTTP', function () {
  this.timeout(90_000);
  const verify = jwt({ secret: SECRET, ...CLAIMS });
  /** An opaque token or a cookie is `USER-NUMBER`. */
  const authenticate: Authenticate = (request) => {
    const [, id] =
      /^(?:Bearer )?([a-z]+)-\d+$/.exec(request.headers.cookie ?? request.headers.authorization ?? '') ?? [];
    return id === undefined ? verify(request) : { id };
  };
  const clients: { close(): Promise<void> }[] = [];
  let site: Site;
  let apis: HttpHandler[];
  let urls: string[];
  let titles = 0;

  function connect(more: Partial<RemoteOptions>): EngineClient<typeof notes> {
    clients.push(remote<typeof notes>({ engine: 'notes', urls: [urls[0]!], ...more }));
    return clients.at(-1) as EngineClient<typeof notes>;
  }
  const local = (id: string) => site.members[0]!.use(notes).withOptions({ auth: { id } });
  const serving = (own: Authenticate): Promise<string> =>
    site.serve(site.members[0]!.http({ engines: [notes], authenticate: own }));

  before(async () => {
    site = await Site.start(2, [counter, notes, lobby]);
    apis = site.members.map((member) =>
      member.http({ engines: [notes, counter, lobby], authenticate, tokens: { full: FULL } }),
    );
    urls = await Promise.all(apis.map((api) => site.serve(api)));
  });
  afterEach(async () => {
    mock.restoreAll();
    await Promise.all(clients.splice(0).map((client) => client.close()));
  });
  after(() => site.close());

  for (const thread of ["the ring's thread", 'a query thread'])
    describe(`who watch the same query in ${thread}`, () => {
      let own: Site | undefined;
      let url: string;
      before(async () => {
        if (thread === 'a query thread') own = await Site.start(1, [lobby], { thread: 'worker' });
        url =
          own === undefined
            ? urls[0]!
            : await own.serve(own.members[0]!.http({ engines: [lobby], authenticate }));
      });
      after(() => own?.close());

      const USERS = Array.from({ length: 60 }, (_, at) => `user${'x'.repeat(at)}`);

      /** Returns the text of the result that each user receives after a change. Every other user asks for typed JSON. */
      async function resultsOf(query: string, topic: string): Promise<string[]> {
        const leaving = new AbortController();
        try {
          const streams = await Promise.all(
            USERS.map((user, at) => {
              const accept = `text/event-stream${at % 2 === 0 ? '' : ', application/vnd.coterie+json'}`;
              const headers = { authorization: `Bearer ${user}-1`, accept };
              return fetch(`${url}/lobby/${query}`, { headers, signal: leaving.signal });
            }),
          );
          await (own ?? site).members[0]!.use(lobby).put(topic);
          return await Promise.all(
            streams.map(async ({ body }) => {
              let text = '';
              for await (const part of body!.pipeThrough(new TextDecoderStream())) {
                const [, result] = new RegExp(`data: (.*${topic}.*)\n`).exec((text += part)) ?? [];
                if (result !== undefined) return result;
              }
              return assert.fail(text);
            }),
          );
        } finally {
          leaving.abort();
        }
      }

      it('share the runs of a slow query, whose results are parsed and serialised once for each notation', async () => {
        const [parse, stringify] = [mock.method(JSON, 'parse'), mock.method(JSON, 'stringify')];
        const results = await resultsOf('topic', 'shared-topic');
        const runs = new Set(results.map((text) => /"run":"(.*?)"/.exec(text)![1])).size;
        // A batch of the query thread begins with two queries, and doubles.
        assert.ok(runs <= 8, `${runs} runs`);
        const countOf = (texts: unknown[]): number =>
          texts.filter((text) => /shared-topic.*"run"|"run".*shared-topic/.test(String(text))).length;
        const parsed = countOf(parse.mock.calls.map((call) => call.arguments[0]));
        const serialised = countOf(stringify.mock.calls.map((call) => call.result));
        assert.ok(parsed > 0 && parsed <= runs, `parsed ${parsed} times`);
        // The run itself serialises its result too, and may do so in this thread.
        assert.ok(serialised > 0 && serialised <= 3 * runs, `serialised ${serialised} times`);
        results.forEach((text, at) => assert.match(text, at % 2 === 0 ? /1970-01-01/ : /"\$":"Date"/));
      });

      it('get their own results if the query reads `auth`', async () => {
        const results = await resultsOf('greeting', 'own-topic');
        assert.deepEqual(
          results.map((text) => JSON.parse(text) as unknown),
          USERS.map((user) => ({ topic: 'own-topic', user })),
        );
      });
    });

  it('see the command that another node has just answered, also if they rely on the lease', async () => {
    const reader = remote<typeof lobby>({ engine: 'lobby', urls: [urls[0]!], token: 'ann-1' });
    const writer = site.members[1]!.use(lobby);
    clients.push(reader, writer);
    for (let round = 0; round < 20; round++) {
      await writer.put(`${round}`);
      assert.equal((await reader.withOptions({ linearizable: false }).greeting()).topic, `${round}`);
    }
  });

  for (const kind of ['JWTs', 'opaque tokens', 'cookies'])
    describe(`with ${kind}`, () => {
      let credential: string;
      let losing: (() => Promise<void>) | undefined;
      const logIn = async (id: string): Promise<void> =>
        void (credential = kind === 'JWTs' ? await signed(id) : `${id}-${Math.floor(1e9 * Math.random())}`);
      /** With `losing`, the next answer is lost. */
      const send: typeof fetch = async (url, init) => {
        const response = await fetch(url, {
          ...init,
          headers: { ...init!.headers, ...(kind === 'cookies' && { cookie: credential }) },
        });
        const lose = losing;
        losing = undefined;
        if (lose === undefined) return response;
        await lose();
        throw new TypeError('fetch failed');
      };
      const page = () =>
        connect({
          fetch: send,
          ...(kind === 'cookies' ? { credentials: 'same-origin' } : { token: () => credential }),
        });

      it('get no results of the former user, and keep them after a renewal', async () => {
        await logIn('ann');
        const client = page();
        const results = client.titles.watch();
        await results.next();
        await logIn('ann');
        await local('ann').write(`renewed ${titles++}`);
        assert.match((await results.next()).value!.join(), /renewed/);
        await logIn('bob');
        // A script cannot read the cookie, so its next request has to show the change.
        if (kind === 'cookies') assert.equal((await client.me())!.id, 'bob');
        const next = client.me.watch();
        await local('ann').write(`secret ${titles++}`);
        await assert.rejects(results.next(), CHANGED);
        assert.equal((await next.next()).value!.id, 'bob');
      });

      it("never repeat the former user's command, but their own after a renewal", async () => {
        await logIn('cy');
        const client = page();
        await client.me();
        losing = () => logIn('cy');
        await client.write(`once ${titles++}`);
        losing = () => logIn('di');
        await assert.rejects(client.share({}), { ...CHANGED, mayHaveTakenEffect: true });
        assert.equal((await client.me())!.id, 'di');
      });
    });

  it('lose their streams on all nodes when a program ends them', async () => {
    const open = async (url: string, id: string) => {
      const response = await fetch(`${url}/notes/me`, {
        headers: { cookie: `${id}-1`, accept: 'text/event-stream' },
      });
      return { text: response.text().catch(() => 'broken') };
    };
    const [here, there, other] = await Promise.all([
      open(urls[0]!, 'ann'),
      open(urls[1]!, 'ann'),
      open(urls[1]!, 'bob'),
    ]);
    await apis[0]!.endStreams('ann');
    for (const { text } of [here, there]) assert.match(await text, /event: error\n.*401.*streams were ended/);
    const end = (authorization: string) =>
      fetch(`${urls[0]}/notes/users/bob/streams`, { method: 'DELETE', headers: { authorization } });
    assert.equal((await end('Bearer eve-1')).status, 403);
    await assert.rejects(local('eve').call('$endStreams', 'bob'), { code: 'COTERIE_E_CALL_FORBIDDEN' });
    assert.equal(
      await Promise.race([
        other.text,
        local('bob')
          .me()
          .then(() => 'open'),
      ]),
      'open',
    );
    assert.equal((await end(`Bearer ${FULL}`)).status, 200);
    assert.match(await other.text, /streams were ended/);
  });

  it('keep a watch while their token function throws, and never spin', async () => {
    let asked = 0;
    const failsUntil = performance.now() + 1500;
    const token = (): string => (asked++, performance.now() < failsUntil ? assert.fail('offline') : 'ann-1');
    assert.equal((await connect({ token }).me.watch().next()).value!.id, 'ann');
    assert.ok(asked < 15, `${asked} tries`);
  });

  it('back off from a node that accepts a credential and revokes it at once', async () => {
    let requests = 0;
    const api = site.members[0]!.http({
      engines: [notes],
      authenticate: () => ({ id: 'ann', count: requests++ }),
    });
    const arrivals: number[] = [];
    const url = await site.serve((request, response) => {
      arrivals.push(performance.now());
      api(request, response);
      const revoking = setInterval(() => void (response.headersSent && api.reauthenticate()), 10);
      response.once('close', () => clearInterval(revoking));
    });
    void connect({ urls: [url], token: 'ann-1' })
      .me.watch()
      .next();
    await until(() => arrivals.length >= 6, 'six requests');
    assert.ok(arrivals[5]! - arrivals[0]! > 700);
  });

  it('get a large result over a slow link, from a watch and from a call', async () => {
    const slow: typeof fetch = async (url, init) => {
      const response = await fetch(url, init);
      // The server would close an idle connection while its answer is still unread.
      const isStream = response.headers.get('content-type') === 'text/event-stream';
      const chunks = isStream
        ? (response.body as AsyncIterable<Uint8Array>)
        : [new Uint8Array(await response.arrayBuffer())];
      async function* trickle(): AsyncGenerator<Uint8Array, void> {
        for await (const chunk of chunks)
          for (let at = 0; at < chunk.length; at += 5000)
            yield (await sleep(100), chunk.subarray(at, at + 5000));
      }
      return new Response(trickle() as never, response);
    };
    await using client = remote<typeof counter>({
      engine: 'counter',
      urls: [...urls, ...urls],
      token: FULL,
      fetch: slow,
      timeout: 20_000,
    });
    const [{ value }, answer] = await Promise.all([client.padded.watch('x').next(), client.padded('x')]);
    assert.deepEqual([value!.length, answer.length], [500_000, 500_000]);
  });

  describeWith([program('openssl')], 'of an issuer with a key set', () => {
    const pairOf = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const [first, second] = [pairOf(), pairOf()];
    const setOf = (...pairs: (typeof first)[]) => ({
      keys: pairs.map(({ publicKey }, kid) => ({ ...publicKey.export({ format: 'jwk' }), kid: `${kid}` })),
    });
    let published: object | undefined;
    let fetches: number;
    let status: (key: KeyObject, kid: string) => Promise<number>;

    beforeEach(async () => {
      fetches = 0;
      const key = await site.serve(
        (_: IncomingMessage, response) => (
          fetches++,
          response.writeHead(published ? 200 : 500).end(JSON.stringify(published))
        ),
      );
      const url = await serving(jwt({ key, ...CLAIMS }));
      status = async (privateKey, kid) => {
        const authorization = `Bearer ${await signed('ann', privateKey, { alg: 'ES256', kid })}`;
        return (await fetch(`${url}/notes/me`, { headers: { authorization } })).status;
      };
    });

    it('log in with a key that is newer than the last fetch, and cause few fetches with unknown ones', async () => {
      published = setOf(first);
      assert.equal(await status(first.privateKey, '0'), 200);
      published = setOf(first, second);
      assert.equal(await status(second.privateKey, '1'), 200);
      const unknown = await Promise.all(
        Array.from({ length: 50 }, (_, kid) => status(first.privateKey, `x${kid}`)),
      );
      assert.deepEqual([...new Set(unknown)], [401]);
      assert.ok(fetches <= 4, `${fetches} fetches`);
    });

    it('log in with certificates by id, as Firebase publishes them', async () => {
      const command =
        'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=login -keyout -';
      const pem = execFileSync('openssl', command.split(' '), { encoding: 'utf8', stdio: 'pipe' });
      published = { one: pem.slice(pem.indexOf('-----BEGIN CERT')) };
      assert.equal(await status(createPrivateKey(pem), 'one'), 200);
    });

    it('stay logged in for a day while it is down, which the status shows', async () => {
      await using database = await ConfdbClient.connect(site.members[0]!);
      const problem = async (): Promise<string> =>
        String((await database.get(`${PROBLEM_KEYS}http.keys`))?.value);
      const now = performance.now.bind(performance);
      let skipped = 0;
      // Only one mock, because `restoreAll` leaves the first of several in place.
      mock.method(performance, 'now', () => now() + skipped * 3_600_000);
      const skip = (hours: number): void => void (skipped = hours);
      published = setOf(first);
      assert.equal(await status(first.privateKey, '0'), 200);
      published = undefined;
      skip(1);
      for (let count = 0; count < 30; count++) assert.equal(await status(first.privateKey, '0'), 200);
      assert.ok(fetches <= 4, `${fetches} fetches`);
      await until(async () => /cannot be fetched.*500/.test(await problem()), 'the problem');
      assert.equal(await status(second.privateKey, '1'), 503);
      skip(25);
      assert.equal(await status(first.privateKey, '0'), 503);
      published = setOf(first);
      skip(26);
      assert.equal(await status(first.privateKey, '0'), 200);
      await until(async () => (await problem()) === 'undefined', 'the end of the problem');
    });
  });
});
