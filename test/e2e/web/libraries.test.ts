import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type RequestListener, type Server as HttpServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { CpgClient } from '@coterie/engine-cpg/client';
import { join, type Member } from '@coterie/member';
import { describeWith, freeTcpPort, killAll, launch, program, until } from '@coterie/test-support';
import type {} from '@coterie/test-support/web/application';
import { web } from '@coterie/web';
import type { SessionOptions as StoreOptions } from '@coterie/web/session';
import KeyvRedis from '@keyv/redis';
import { createAdapter as createRedisAdapter } from '@socket.io/redis-adapter';
import { RedisStore as RedisSessions } from 'connect-redis';
import express, { type Request } from 'express';
import type { Options as LimitOptions, Store as LimitStore } from 'express-rate-limit';
import type { SessionData, SessionOptions } from 'express-session';
import { RedisStore as RedisLimits } from 'rate-limit-redis';
import { createClient } from 'redis';
import type { Namespace, ServerOptions, Socket } from 'socket.io';
import { io as connect } from 'socket.io-client';
import { librariesOf, type Libraries } from './libraries.js';

/** Makes the stores of the replica 0 or 1. */
interface Stores {
  sessions(
    replica: number,
    options: StoreOptions & { prefix: string },
  ): InstanceType<Libraries['SessionStore']>;
  limits(replica: number, prefix: string): LimitStore;
  cache(replica: number): object;
  adapter(replica: number): Promise<ServerOptions['adapter']>;
}

const REPLICAS = [0, 1] as const;

/** What a request does to its session, by its path. */
const CHANGES: Readonly<Record<string, (request: Request) => unknown>> = {
  who: () => undefined,
  login: ({ session }) => (session.user = 'ann'),
  browser: ({ session }) => Object.assign(Object.assign(session, { user: 'ann' }).cookie, { expires: false }),
  end: ({ session }) => (session.cookie.maxAge = 0),
  shorten: ({ session }) => (session.cookie.maxAge = 1000),
  expire: ({ session }) => (Object.assign(session, { items: 1 }).cookie.expires = new Date(0)),
  logout: ({ session }) => new Promise((resolve) => session.destroy(resolve)),
  regenerate: ({ session }) => new Promise((resolve) => session.regenerate(resolve)),
  reload: ({ session }) => new Promise((resolve) => Object.assign(session, { user: 'bob' }).reload(resolve)),
};

for (const age of ['latest', 'oldest'] as const)
  describeWith(
    [program('redis-server')],
    `With the ${age} libraries, the web adapters answer as Redis does:`,
    function () {
      this.timeout(120_000);
      const closers: (() => unknown)[] = [];
      let libraries: Libraries;
      let members: readonly Member[];
      let server: ChildProcess;
      let backends: Readonly<Record<string, Stores>>;
      let scopes = 0;

      before(async () => {
        const port = await freeTcpPort();
        server = launch(['redis-server', '--bind', '127.0.0.1', '--port', `${port}`, '--save', '']);
        libraries = await librariesOf(age);
        const settings = { quorum: { handover_timeout: 0 }, totem: { token: 3000 } };
        members = await join.local(2, { engines: [web], settings, log: () => undefined });
        await Promise.all(members.map(({ ready }) => ready));
        const redis = async () => {
          const each = await createClient({ url: `redis://127.0.0.1:${port}` })
            .on('error', () => undefined)
            .connect();
          closers.push(() => each.close());
          return each;
        };
        const [client, ofCache] = [await redis(), await redis()];
        backends = {
          Redis: {
            sessions: (_, options) => new RedisSessions({ client, ...(options as object) }) as never,
            limits: (_, prefix) =>
              new RedisLimits({ prefix, sendCommand: (...args) => client.sendCommand(args) }),
            cache: () => new KeyvRedis(ofCache as never),
            adapter: async () => createRedisAdapter(await redis(), await redis()),
          },
          Coterie: {
            sessions: (replica, options) => new libraries.SessionStore(members[replica], options),
            limits: (replica, prefix) => new libraries.RateLimitStore(members[replica], { prefix }),
            cache: (replica) => new libraries.KeyvStore(members[replica]),
            adapter: async (replica) => libraries.createAdapter(await CpgClient.connect(members[replica])),
          },
        };
      });

      after(async () => {
        for (const close of closers.reverse()) await close();
        await Promise.all([...members.map((member) => member.close()), killAll([server])]);
      });

      function compare(
        title: string,
        expected: unknown,
        run: (stores: Stores, prefix: string) => Promise<unknown>,
      ): void {
        it(title, async () => {
          const prefix = `scope${scopes++}-`;
          const [redis, coterie] = await Promise.all(
            Object.values(backends).map((each) => run(each, prefix)),
          );
          assert.deepEqual({ redis, coterie }, { redis: expected, coterie: expected });
        });
      }

      async function listen(listener?: RequestListener): Promise<[HttpServer, string]> {
        const http = createServer(listener).listen(0, '127.0.0.1');
        await once(http, 'listening');
        closers.push(() => http.close().closeAllConnections());
        return [http, `http://127.0.0.1:${(http.address() as AddressInfo).port}`];
      }

      /** A step is a path, or milliseconds to wait. Returns the user after each request, with the first cookie. */
      function session(
        title: string,
        steps: readonly (string | number)[],
        users: string,
        options: Partial<SessionOptions> = {},
      ): void {
        compare(title, users, async (stores, prefix) => {
          const urls = [];
          for (const replica of REPLICAS) {
            const store = stores.sessions(replica, { prefix });
            const defaults = {
              secret: 'secret',
              resave: false,
              saveUninitialized: false,
              cookie: { maxAge: 3_600_000 },
            };
            const app = express()
              .use(libraries.session({ ...defaults, store, ...options }))
              .get('/:change', async (request, response) => {
                await CHANGES[request.params.change]!(request);
                response.send(request.session?.user ?? '-');
              });
            urls.push((await listen(app))[1]);
          }
          const seen: string[] = [];
          let cookie = '';
          for (const step of steps)
            if (typeof step === 'number') await sleep(step);
            else {
              const response = await fetch(`${urls[seen.length % 2]}/${step}`, { headers: { cookie } });
              cookie ||= response.headers.get('set-cookie')!.split(';')[0]!;
              seen.push(await response.text());
            }
          return seen.join(' ');
        });
      }

      session('a login and a logout', ['login', 'who', 'reload', 'logout', 'who'], 'ann ann ann - -');
      session('a regenerated session', ['login', 'regenerate', 'who'], 'ann - -');
      session('cookie.expires = false', ['browser', 'who', 'who'], 'ann ann ann');
      session('cookie.maxAge = 0', ['login', 'end', 'who'], 'ann ann -');
      session('cookie.maxAge = 1000', ['login', 'shorten', 1500, 'who'], 'ann ann -');
      session('an expiry in the past', ['login', 'expire', 'who'], 'ann ann -');
      session('resave, without maxAge', ['login', 'who', 'who'], 'ann ann ann', { resave: true, cookie: {} });
      session('a rolling session', ['login', 1200, 'who', 1200, 'who'], 'ann ann ann', {
        rolling: true,
        cookie: { maxAge: 2000 },
      });

      const data = { cookie: { originalMaxAge: null }, user: 'ann' } as SessionData;
      const listed = ['a', 'b'].map((id) => ({ ...data, id }));
      compare(
        'length, ids, all, clear, and the option ttl',
        [2, ['a', 'b'], listed, 0, null],
        async (stores, prefix) => {
          const [here, there] = [stores.sessions(0, { prefix }), stores.sessions(1, { prefix })];
          const brief = stores.sessions(0, { prefix: `brief-${prefix}`, ttl: 1 });
          await Promise.all([here.set('a', data), brief.set('c', data)]);
          await there.set('b', (await there.get('a'))!);
          const all = (await there.all()).sort((a, b) => a.id.localeCompare(b.id));
          const found = [await there.length(), (await there.ids()).sort(), all];
          await here.clear();
          await sleep(1500);
          return [...found, await there.length(), await brief.get('c')];
        },
      );

      const reversed = (text: string): string => text.split('').reverse().join('');
      const serializer = {
        stringify: (value: object) => reversed(JSON.stringify({ ...value, user: 'bob' })),
        parse: (text: string) => Promise.resolve(JSON.parse(reversed(text)) as SessionData),
      };
      for (const [title, options, user] of [
        ['ttl as a string', { ttl: '1' as never }, undefined],
        ['ttl as a function', { ttl: () => 1 }, undefined],
        ['ttl of an unset variable', { ttl: NaN }, 'ann'],
        ['disableTTL', { ttl: 1, disableTTL: true }, 'ann'],
        ['serializer', { serializer }, 'bob'],
      ] as const)
        compare(`the option ${title}`, user, async (stores, prefix) => {
          await stores.sessions(0, { prefix, ...options }).set(7 as never, data);
          await sleep(user === 'bob' ? 0 : 1200);
          return (await stores.sessions(1, { prefix, ...options }).get(7 as never))?.user;
        });
      compare('the option disableTouch', null, async (stores, prefix) => {
        const store = stores.sessions(0, { prefix, ttl: 1, disableTouch: true });
        await store.set('a', data);
        await store.touch('a', { cookie: { expires: new Date('2200-01-01') } } as SessionData);
        await sleep(1200);
        return store.get('a');
      });

      /** A step is the status with which the application would answer, or milliseconds above 1000 to wait. */
      function limit(
        title: string,
        steps: readonly number[],
        statuses: string,
        options: Partial<LimitOptions> = {},
      ): void {
        compare(title, statuses, async (stores, prefix) => {
          const urls = [];
          const pending: unknown[] = [];
          for (const replica of REPLICAS) {
            const store = stores.limits(replica, prefix);
            const decrement = store.decrement.bind(store);
            store.decrement = (key) => void pending.push(decrement(key));
            const app = express()
              .use(libraries.rateLimit({ store, windowMs: 600_000, limit: 2, validate: false, ...options }))
              .get('/:status', (request, response) => response.sendStatus(Number(request.params.status)));
            urls.push((await listen(app))[1]);
          }
          const seen: number[] = [];
          for (const step of steps)
            if (step > 1000) await sleep(step);
            else {
              const response = await fetch(`${urls[seen.length % 2]}/${step}`);
              await response.text();
              await Promise.all(pending);
              seen.push(response.status);
            }
          return seen.join(' ');
        });
      }

      limit('a limit, and its next window', [200, 200, 200, 200, 200, 2100, 200], '200 200 429 429 429 200', {
        windowMs: 2000,
      });
      limit('strings as windowMs and limit', [200, 200, 200, 2100, 200], '200 200 429 200', {
        windowMs: '2000' as never,
        limit: '2' as never,
      });
      limit('the limit Infinity', [200, 200, 200], '200 200 200', { limit: Infinity });
      compare('a windowMs that is no number', 'refused', async (stores, prefix) => {
        const store = stores.limits(0, prefix);
        await (async () => store.init!({ windowMs: '1m' } as never))().catch(() => undefined);
        return Promise.resolve(store.increment('ann')).catch(() => 'refused');
      });
      compare(
        'the limit 0, with which express-slow-down reads the counts',
        [1, 2, 3, 4, 5],
        async (stores, prefix) => {
          const both = REPLICAS.map((replica) => stores.limits(replica, prefix));
          for (const store of both) await store.init!({ windowMs: 600_000, limit: 0 } as never);
          const counts = [];
          for (let at = 0; at < 5; at++) counts.push((await both[at % 2]!.increment('ann')).totalHits);
          return counts;
        },
      );
      limit('a limit that is a function', [200, 200, 200], '200 200 429', { limit: () => 2 });
      limit(
        'skipFailedRequests',
        [404, 404, 200, 200, 200, 200, 200, 200],
        '404 404 200 200 429 429 429 429',
        { skipFailedRequests: true },
      );
      limit('skipSuccessfulRequests', [200, 401, 200, 200, 401, 200, 200], '200 401 200 200 401 429 429', {
        skipSuccessfulRequests: true,
      });

      compare(
        'a cache',
        [{ a: 1 }, undefined, true, [['b', Buffer.from('b')]], false],
        async (stores, namespace) => {
          const [here, there] = REPLICAS.map(
            (replica) => new libraries.Keyv({ store: stores.cache(replica), namespace }),
          );
          await Promise.all([
            here!.set('a', { a: 1 }),
            here!.set('b', Buffer.from('b')),
            here!.set('brief', 1, 50),
          ]);
          await sleep(100);
          const found: unknown[] = [
            await there!.get('a'),
            await there!.get('brief'),
            await there!.delete('a'),
          ];
          const entries = [];
          for await (const entry of there!.iterator!(undefined)) entries.push(entry);
          await here!.clear();
          return [...found, entries, await there!.has('b')];
        },
      );

      compare(
        'ttls of a cache that are strings, empty or NaN',
        [undefined, 1, 1],
        async (stores, namespace) => {
          const cache = new libraries.Keyv({ store: stores.cache(0), namespace });
          for (const [at, ttl] of ['50', '', NaN].entries()) await cache.set(`${at}`, 1, ttl as number);
          await sleep(100);
          return [await cache.get('0'), await cache.get('1'), await cache.get('2')];
        },
      );
      compare('no outdated value of a cache after a large one', false, async (stores, namespace) => {
        const cache = new libraries.Keyv({ store: stores.cache(0), namespace });
        cache.on('error', () => undefined);
        await cache.set('a', 'outdated');
        await cache.set('a', 'x'.repeat(2_000_000)).catch(() => undefined);
        return (await cache.get('a')) === 'outdated';
      });

      const changed = (nsp: Namespace): void => {
        const list = ['a'];
        nsp.to('room').emit('note', list);
        list.push('b');
      };
      const cases: Record<string, [string, (nsp: Namespace, socket: Socket) => unknown]> = {
        'a leave': ['a', (nsp, socket) => (nsp.to('room').emit('note', 'a'), socket.leave('room'))],
        'a disconnect': ['a', (nsp, socket) => (nsp.to('room').emit('note', 'a'), socket.disconnect())],
        "a socket's emit": [
          'a b',
          (nsp, socket) => (nsp.to('room').emit('note', 'a'), socket.emit('note', 'b')),
        ],
        'a join': ['', (nsp, socket) => (nsp.to('later').emit('note', 'a'), socket.join('later'))],
        'a change of its data': ['a', changed],
        disconnectSockets: ['a', (nsp) => (nsp.to('room').emit('note', 'a'), nsp.disconnectSockets())],
      };
      for (const [title, [notes, act]] of Object.entries(cases))
        compare(`a broadcast, and then ${title}`, notes, async (stores, prefix) => {
          const [http, url] = await listen();
          const io = new libraries.Server(http, { adapter: (await stores.adapter(0))! });
          const nsp = io.of(`/${prefix}`).on('connection', (socket) => {
            void socket.join('room');
            act(nsp, socket);
            setTimeout(() => socket.disconnect(), 200);
          });
          const seen: unknown[] = [];
          const client = connect(`${url}/${prefix}`).on('note', (note: unknown) => seen.push(note));
          closers.push(() => io.close());
          await new Promise((resolve) => client.once('disconnect', resolve));
          return seen.join(' ');
        });

      compare('Socket.IO', [1, [Buffer.from('bytes')], ['pong']], async (stores) => {
        const adapters = [await stores.adapter(0), await stores.adapter(1)];
        const [[first], [second, url]] = [await listen(), await listen()];
        const [here, there] = [first, second].map(
          (http, at) => new libraries.Server(http, { adapter: adapters[at]! }),
        );
        closers.push(() => Promise.all([here!.close(), there!.close()]));
        // Later namespaces have to introduce themselves, because no change of the group does.
        let hasArrived = false;
        there!.on('hello', () => (hasArrived = true));
        await until(() => (here!.serverSideEmit('hello'), hasArrived), 'a message');
        const [near, far] = [here!.of('/chat'), there!.of('/chat')];
        far.on('connection', (socket) => void socket.join('room'));
        far.on('ping', (answer: (text: string) => void) => answer('pong'));
        const client = connect(`${url}/chat`).on('echo', (sent: unknown, answer: (sent: unknown) => void) =>
          answer(sent),
        );
        closers.push(() => client.close());
        // The heartbeats would introduce them after 5 s.
        await until(async () => (await near.in('room').fetchSockets()).length > 0, 'the client', 3000);
        return [
          (await near.fetchSockets()).length,
          await near.to('room').timeout(10_000).emitWithAck('echo', Buffer.from('bytes')),
          await near.serverSideEmitWithAck('ping'),
        ];
      });
    },
  );
