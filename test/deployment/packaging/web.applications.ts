/** The programs of web.applications.test.ts. */

/** Each worker broadcasts numbered ticks from its start. The primary forks a further worker for each line of its input. */
export const CHAT = `
const cluster = require('node:cluster');
const { createServer } = require('node:http');
const { setupMaster, setupWorker } = require('@socket.io/sticky');
const { MEMBERS, KEY, PORT } = process.env;
if (cluster.isPrimary) {
  cluster.setupPrimary({ serialization: 'advanced' });
  const server = createServer();
  setupMaster(server, { loadBalancingMethod: 'round-robin' });
  server.listen(PORT, '127.0.0.1');
  for (let count = 0; count < 4; count++) cluster.fork();
  process.stdin.on('data', () => cluster.fork());
  cluster.on('exit', (worker) => console.log('ended', worker.process.pid));
} else {
  const { join } = require('coterie');
  const { createAdapter } = require('coterie/web/socket.io');
  const { Server } = require('socket.io');
  // A pause of a busy machine must not partition the ring.
  const settings = { totem: { token: 5000 } };
  const joining = join({ cluster: 'chat', members: MEMBERS.split(' '), key: KEY, settings });
  const io = new Server(createServer(), { adapter: createAdapter(joining) });
  setupWorker(io);
  io.on('connection', (socket) => socket.emit('worker', process.pid));
  let [ticks, member] = [0, undefined];
  void joining.then((joined) => (member = joined));
  setInterval(() => io.emit('tick', process.pid, ++ticks, member?.nodeId), 20);
  console.log('listening');
}`;

export const FASTIFY = `
import cookie from '@fastify/cookie';
import session from '@fastify/session';
import Fastify from 'fastify';
import { fastifySessions, sessionStore } from './fastify-sessions.js';
import { joinSite } from './replica.js';

declare module 'fastify' {
  interface Session { visits?: number }
}

const member = await joinSite([fastifySessions]);
await member.ready;
const app = Fastify();
await app.register(cookie);
await app.register(session, { secret: 's'.repeat(32), store: sessionStore(member), cookie: { secure: false, maxAge: 600_000 } });
app.get('/', async ({ session }) => ({ visits: (session.visits = (session.visits ?? 0) + 1) }));
app.get('/regenerate', async (request) => (await request.session.regenerate(['visits']), {}));
app.get('/logout', async ({ session }) => (await session.destroy(), {}));
app.get('/slow', async ({ session }) => {
  console.log('waits');
  await new Promise((resolve) => process.stdin.once('data', resolve));
  return { visits: (session.visits = 100) };
});
await app.listen({ port: Number(process.env.PORT), host: '127.0.0.1' });
console.log('ready');`;

const NEST_APP = `
import { CACHE_MANAGER, CacheModule, type Cache } from '@nestjs/cache-manager';
import { Controller, Get, Inject, Module, Session, type DynamicModule, type MiddlewareConsumer } from '@nestjs/common';
import { APP_GUARD } from '@nestjs/core';
import { Throttle, ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler';
import { Member } from 'coterie';
import { KeyvStore } from 'coterie/web/keyv';
import { SessionStore } from 'coterie/web/session';
import session = require('express-session');
import { throttler } from './throttler';

@Controller()
class Pages {
  constructor(@Inject(CACHE_MANAGER) private readonly cache: Cache) {}
  @Get() async visit(@Session() session: { visits?: number }) {
    return { visits: (session.visits = (session.visits ?? 0) + 1), since: await this.cache.wrap('since', Date.now) };
  }
  @Get('limited') @Throttle({ default: { limit: 3 } }) limited() {}
  @Get('brief') @Throttle({ default: { limit: 1, blockDuration: 2000 } }) brief() {}
}

@Module({ controllers: [Pages], providers: [{ provide: APP_GUARD, useClass: ThrottlerGuard }] })
export class App {
  constructor(private readonly member: Member) {}
  static of(join: () => Promise<Member>): DynamicModule {
    const throttlers = [{ ttl: 600_000, limit: 1000 }];
    return {
      module: App,
      global: true,
      providers: [{ provide: Member, useFactory: join }],
      exports: [Member],
      imports: [
        ThrottlerModule.forRootAsync({ imports: [], inject: [Member], useFactory: (member: Member) => ({ throttlers, storage: member.use(throttler) }) }),
        CacheModule.registerAsync({ inject: [Member], useFactory: (member: Member) => ({ stores: [new KeyvStore(member)] }) }),
      ],
    };
  }
  configure(consumer: MiddlewareConsumer) {
    const store = new SessionStore(this.member);
    consumer.apply(session({ store, secret: 'secret', resave: false, saveUninitialized: false })).forRoutes(Pages);
  }
  onApplicationBootstrap() { return this.member.ready; }
  onApplicationShutdown() { return this.member.close(); }
}`;

const NEST_MAIN = `
import { NestFactory } from '@nestjs/core';
import { web } from 'coterie/web';
import { App } from './app';
import { joinSite } from './replica';
import { throttler } from './throttler';

void NestFactory.create(App.of(() => joinSite([web, throttler])), { logger: ['error'] })
  .then((app) => app.enableShutdownHooks().listen(process.env.PORT!, '127.0.0.1'))
  .then(() => console.log('ready'));`;

const NEST_TEST = `
import { Test } from '@nestjs/testing';
import { defineEngine, join, table } from 'coterie';
import { cluster } from 'coterie/testkit';
import { web } from 'coterie/web';
import { App } from './app';
import { throttler } from './throttler';

jest.setTimeout(120_000);

test('serves and throttles', async () => {
  const start = async () => (await join.local(1, { engines: [web, throttler] }))[0];
  const app = (await Test.createTestingModule({ imports: [App.of(start)] }).compile()).createNestApplication();
  await app.listen(0, '127.0.0.1');
  const url = await app.getUrl();
  expect(await (await fetch(url)).json()).toMatchObject({ visits: 1 });
  for (const status of [200, 200, 200, 429]) expect((await fetch(url + '/limited')).status).toBe(status);
  await app.close();
});

const data = () => ({ list: [1], map: new Map([[1, new Set([2])]]), date: new Date(0), bytes: Buffer.from('a') });
const shelf = defineEngine({
  name: 'shelf',
  tables: { rows: table<object>() },
  commands: {
    put: ({ rows }, given: object) => void rows.set('a', { given, own: data() }),
    fail() { throw Object.assign(new Error('no'), { code: 'NO' }); },
  },
  queries: { row: ({ rows }) => rows.get('a') },
});

test("takes the objects of Jest's context as plain data", async () => {
  const members = await join.local(2, { engines: [shelf] });
  await members[0].use(shelf).put(data());
  const { given, own } = (await members[1].use(shelf).row()) as any;
  for (const { list, map, date, bytes } of [given, own])
    expect([list, [...map.get(1)], date.getTime(), String(bytes)]).toEqual([[1], [2], 0, 'a']);
  await expect(members[0].use(shelf).fail()).rejects.toMatchObject({ cause: { message: 'no', code: 'NO' } });
  await expect(members[0].use(shelf).put(new (class Own {})())).rejects.toThrow(/plain data/);
  // @ts-expect-error
  void (() => members[0].use(shelf).put(1));
  await Promise.all(members.map((member) => member.close()));
});

test('simulates a cluster, and transfers its rows', async () => {
  const tags = defineEngine({
    name: 'tags',
    durable: false,
    tables: { all: table<Set<number>>() },
    commands: { add: ({ all }, tag: string) => void all.set(tag, new Set([1])) },
    queries: { of: ({ all }, tag: string) => [...all.get(tag)!] },
  });
  const c = cluster({ nodes: 3, plugins: [tags] });
  c.start();
  await c.settled();
  c.crash(3);
  await c.use(tags, 1).add('a');
  c.restart(3);
  await c.settled();
  expect(await c.use(tags, 3).of('a')).toEqual([1]);
});`;

/** With the compiler's options of NestJS's starter. */
export const NEST = {
  'package.json': JSON.stringify({ jest: { rootDir: 'src', transform: { '^.+\\.(t|j)s$': 'ts-jest' } } }),
  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      ...{ module: 'commonjs', target: 'es2023', outDir: 'dist', strict: true, skipLibCheck: true },
      ...{ declaration: true, emitDecoratorMetadata: true, experimentalDecorators: true },
    },
  }),
  'src/app.ts': NEST_APP,
  'src/main.ts': NEST_MAIN,
  'src/app.spec.ts': NEST_TEST,
};
