import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { web } from '@coterie/web';
import { KeyvStore } from '@coterie/web/keyv';
import { RateLimitStore } from '@coterie/web/rate-limit';
import { SessionStore } from '@coterie/web/session';
import { CpgClient } from '@coterie/engine-cpg/client';
import { join, type Member } from '@coterie/member';
import { temporaryFolder, until } from '@coterie/test-support';
import { use } from 'coterie';
import { createAdapter } from 'coterie/web/socket.io';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import type { SessionData } from 'express-session';
import { Keyv } from 'keyv';
import { Server } from 'socket.io';
import { io as connect } from 'socket.io-client';

const DATA = { cookie: { originalMaxAge: null }, user: 'ann', items: 0 } as SessionData;

function sessionsOf(member: Member, prefix = ''): SessionStore {
  return new SessionStore(member, { prefix });
}

/** Reads a session as a request does. */
async function load(store: SessionStore, sid: string): Promise<SessionData> {
  return (await promisify(store.load.bind(store))(sid))!;
}

describe('The web adapters', function () {
  this.timeout(120_000);
  let one: Member;
  let two: Member;

  beforeEach(async () => {
    const settings = { quorum: { handover_timeout: 0 }, totem: { token: 3000 } };
    [one, two] = (await join.local(2, { engines: [web], settings, log: () => undefined })) as [
      Member,
      Member,
    ];
    await Promise.all([one.ready, two.ready]);
  });
  afterEach(() => Promise.all([one.close(), two.close()]));

  function limitersOf(limit: number): [RateLimitStore, RateLimitStore] {
    const stores: [RateLimitStore, RateLimitStore] = [new RateLimitStore(one), new RateLimitStore(two)];
    for (const store of stores) store.init({ windowMs: 600_000, limit });
    return stores;
  }

  it('keep a logout, although an earlier request saves its session afterwards', async () => {
    const [here, there] = [sessionsOf(one), sessionsOf(two)];
    await here.set('id', DATA);
    const loaded = await load(there, 'id');
    await here.destroy('id');
    await there.set('id', loaded);
    await there.touch('id', loaded);
    assert.equal(await here.get('id'), null);
  });

  it('extend a session without overwriting it, and clear only their prefix', async () => {
    const [own, other] = [sessionsOf(one, 'a'), sessionsOf(two, 'a b')];
    await Promise.all([own.set('id', DATA), other.set('id', DATA)]);
    await own.touch('id', { cookie: { expires: new Date('2200-01-01') } } as SessionData);
    assert.ok(((await two.use(web).call('session', 'a id')) as { ttl: number }).ttl > 1e12);
    assert.deepEqual(await own.get('id'), DATA);
    await own.clear();
    assert.deepEqual([await own.get('id'), await other.get('id')], [null, DATA]);
  });

  it('admit exactly the limit from concurrent requests on all replicas', async () => {
    const stores = limitersOf(2000);
    let admitted = 0;
    const hit = async (store: RateLimitStore): Promise<void> => {
      while ((await store.increment('ann')).totalHits <= 2000) admitted++;
    };
    await Promise.all([...stores, ...stores, ...stores].map(hit));
    assert.equal(admitted, 2000);
    await stores[0].resetKey('ann');
    assert.equal((await stores[1].increment('ann')).totalHits, 1);
    const { totalHits } = (await stores[0].get('ann'))!;
    await stores[0].decrement('ann');
    assert.equal((await stores[1].get('ann'))?.totalHits, totalHits - 1);
  });

  it('admit all of a limit of 100, also if a replica gets only one request', async () => {
    const [rare, busy] = limitersOf(100);
    assert.equal((await rare.increment('ann')).totalHits, 1);
    let admitted = 1;
    while ((await busy.increment('ann')).totalHits <= 100) admitted++;
    assert.equal(admitted, 100);
  });

  it('demand a prefix for the second limiter of a factory, and then keep the counts apart', async () => {
    const statusesWith = async (windowMs: number, options: object): Promise<number[]> => {
      const limiter = (limit: number, given?: object) =>
        rateLimit({ store: new RateLimitStore(one, given), windowMs, limit: () => limit, validate: false });
      const server = express()
        .set('env', 'test')
        .get('/page', limiter(100), (_, response) => response.sendStatus(200))
        .get('/login', limiter(5, options), (_, response) => response.sendStatus(200))
        .listen(0, '127.0.0.1');
      try {
        await once(server, 'listening');
        const { port } = server.address() as AddressInfo;
        const statuses: number[] = [];
        for (const path of [...Array<string>(10).fill('page'), 'login'])
          statuses.push((await fetch(`http://127.0.0.1:${port}/${path}`)).status);
        return statuses.slice(-2);
      } finally {
        server.close();
      }
    };
    assert.deepEqual(await statusesWith(800_000, {}), [200, 500]);
    assert.deepEqual(await statusesWith(700_000, { prefix: 'login' }), [200, 200]);
  });

  it('admit 5 of 20 logins on two replicas, although a limiter with a short window runs first', async () => {
    const servers = [one, two].map((member) =>
      express()
        .use(rateLimit({ store: new RateLimitStore(member), windowMs: 10, limit: 100 }))
        .use(rateLimit({ store: new RateLimitStore(member), windowMs: 900_000, limit: 5 }))
        .post('/login', (_, response) => response.sendStatus(200))
        .listen(0, '127.0.0.1'),
    );
    try {
      await Promise.all(servers.map((server) => once(server, 'listening')));
      const statuses: number[] = [];
      for (let attempt = 0; attempt < 20; attempt++) {
        const { port } = servers[attempt % 2]!.address() as AddressInfo;
        const response = await fetch(`http://127.0.0.1:${port}/login`, { method: 'POST' });
        await response.text();
        statuses.push(response.status);
        await sleep(20);
      }
      assert.deepEqual(statuses, [...Array<number>(5).fill(200), ...Array<number>(15).fill(429)]);
    } finally {
      for (const server of servers) server.close().closeAllConnections();
    }
  });

  it('refuse without a write, and admit again as soon as another replica resets the key', async () => {
    const [here, there] = limitersOf(3);
    for (let hits = 1; hits <= 50; hits++) assert.equal((await here.increment('ann')).totalHits, hits);
    assert.equal((await there.get('ann'))?.totalHits, 3);
    await there.resetKey('ann');
    assert.equal((await here.increment('ann')).totalHits, 1);
    await here.decrement('ann');
    assert.equal((await there.get('ann'))?.totalHits, 0);
  });

  it('write once for a changed session, and not for an unchanged one', async () => {
    const store = new SessionStore(one);
    const row = async () => (await two.use(web).call('session', ' id')) as { ttl: number; isUnused: boolean };
    await store.set('id', DATA);
    await store.all();
    assert.equal((await row()).isUnused, true);
    await load(store, 'id');
    await until(async () => !(await row()).isUnused, 'the first use');
    const commands: string[] = [];
    const { client } = store as unknown as { client: Record<string, (...args: unknown[]) => unknown> };
    for (const name of web.commands) {
      const call = client[name]!;
      client[name] = (...args) => (commands.push(name), call(...args));
    }
    await store.touch('id', await load(store, 'id'));
    const changed = Object.assign(await load(store, 'id'), { items: 1 });
    await store.set('id', changed);
    await store.touch('id', changed);
    assert.deepEqual(commands, ['saveSession']);
  });

  it('evict the entries of a full cache that nobody reads', async () => {
    const cache = new Keyv<string>({ store: new KeyvStore(one, { maxBytes: 30_000 }) });
    await cache.set('popular', 'page');
    for (let at = 0; at < 100; at++) {
      assert.equal(await cache.set(`${at}`, 'x'.repeat(1000)), true);
      assert.equal(await cache.get('popular'), 'page');
    }
    assert.deepEqual([await cache.has('0'), await cache.has('99')], [false, true]);
  });

  it('cache long keys, and clear more than a page', async () => {
    const [here, there] = [one, two].map((member) => new Keyv({ store: new KeyvStore(member) })) as [
      Keyv,
      Keyv,
    ];
    const keys = Array.from({ length: 120 }, (_, at) => `${'x'.repeat(2000)}${at}`);
    await Promise.all(keys.map((key, at) => here.set(key, at)));
    assert.deepEqual(await there.get(keys), [...keys.keys()]);
    await there.clear();
    assert.deepEqual(new Set(await here.get(keys)), new Set([undefined]));
  });

  it('name the mistakes in their arguments', async () => {
    await using bare = (await join.local(1))[0]!;
    assert.throws(() => new SessionStore(bare), /add it to "engines"/);
    for (const first of [{ prefix: 'a' }, { sendCommand: 0 }, 'redis://localhost'])
      assert.throws(() => new SessionStore(first as never), /second argument/);
    assert.throws(() => new SessionStore(one, { expires: 1 } as never), /not one of prefix, ttl/);
    assert.throws(() => new KeyvStore(one, { maxBytes: '1mb' as never }), /number of bytes/);
    await assert.rejects(createAdapter({} as CpgClient), /CpgClient.connect/);
  });

  it('refuse a limit that is not a number, and accept the limits that the library understands', () => {
    const init = (limit: unknown): void =>
      new RateLimitStore(one).init({ windowMs: 1000, limit: limit as never });
    for (const limit of ['ten', '10/min', {}, NaN])
      assert.throws(() => init(limit), /limit is a number or a function/);
    for (const limit of [10, '10', ' 10 ', '', 0, Infinity, 'Infinity', undefined, null, () => 10])
      init(limit);
  });

  it('open no connection before their member is ready, unless a call needs one', async () => {
    let becomeReady!: () => void;
    const ready = new Promise<void>((resolve) => (becomeReady = resolve));
    const [idle, busy] = [mock.fn(one.open), mock.fn(one.open)];
    // Like a member, the fake passes its fields with `open`.
    const memberWith = (open: typeof idle) =>
      ({ open: Object.assign(open, { member: { ready } }), ready }) as never;
    new SessionStore(memberWith(idle));
    assert.equal(await new SessionStore(memberWith(busy)).get('id'), null);
    assert.equal(idle.mock.callCount(), 0);
    becomeReady();
    await until(() => idle.mock.callCount() > 0, 'a connection');
  });

  it('add no argument to an event with connectionStateRecovery', async () => {
    const http = createServer().listen(0, '127.0.0.1');
    await once(http, 'listening');
    const sender = new Server(createServer(), { adapter: createAdapter(one), connectionStateRecovery: {} });
    const receiver = new Server(http, { adapter: createAdapter(two), connectionStateRecovery: {} });
    const client = connect(`http://127.0.0.1:${(http.address() as AddressInfo).port}`);
    const heard: unknown[][] = [];
    client.on('note', (...args: unknown[]) => heard.push(args));
    try {
      await until(async () => (await sender.fetchSockets()).length === 1, 'the client');
      sender.emit('note', 'text');
      await until(() => heard.length === 1, 'the broadcast');
      assert.deepEqual(heard, [['text']]);
    } finally {
      client.close();
      await Promise.all([sender.close(), receiver.close()]);
    }
  });

  it('fail a request to all servers in time while joining the group keeps failing', async () => {
    let code = 'COTERIE_E_CLIENT_LOST';
    const groups = { join: () => Promise.reject(Object.assign(new Error('no node'), { code })) };
    const io = new Server(createServer(), { adapter: createAdapter(Promise.resolve(groups)) });
    try {
      await Promise.all([
        assert.rejects(io.timeout(100).fetchSockets(), /not in its process group/),
        assert.rejects(io.serverSideEmitWithAck('note'), /not in its process group/),
        assert.rejects(io.timeout(100).emitWithAck('note'), /timed out/),
      ]);
    } finally {
      code = 'COTERIE_E_CLIENT_CLOSED';
      await io.close();
    }
  });

  it('take the string "false" of an environment variable as false', async () => {
    const ttlWith = async (disableTTL: string): Promise<number> => {
      const store = new SessionStore(one, { prefix: disableTTL, ttl: 60, disableTTL: disableTTL as never });
      await store.set('a', { cookie: {} } as SessionData);
      return ((await one.use(web).call('session', `${disableTTL} a`)) as { ttl: number }).ttl;
    };
    assert.ok((await ttlWith('false')) < 120_000 && (await ttlWith('true')) > 120_000);
  });

  it('advise member.use to a program that has left out its member', async () => {
    const runDir = temporaryFolder('coterie-no-daemon-');
    const before = process.env;
    process.env = { ...before, COTERIE_RUN_DIR: runDir };
    try {
      await assert.rejects(use(web).call('session', 'a'), /call member\.use\(engine\)/);
      await assert.rejects(
        CpgClient.connect(Promise.resolve(one) as never),
        /got a promise \(is an "await" missing\?\)/,
      );
      await assert.rejects(use(web, { runDir }).call('session', 'a'), /start coteried/);
    } finally {
      process.env = before;
    }
  });

  it('are made before their member has joined, serve local sockets at once, and let other calls wait', async () => {
    let joined!: (member: Member) => void;
    const joining = new Promise<Member>((resolve) => (joined = resolve));
    const [sessions, cache] = [new SessionStore(joining), new KeyvStore(joining)];
    const calls = [
      sessions.set('id', DATA),
      cache.set('a', 'b'),
      new RateLimitStore(joining).increment('ann').then(({ totalHits }) => totalHits),
    ];
    const http = createServer().listen(0, '127.0.0.1');
    await once(http, 'listening');
    const early = new Server(http, { adapter: createAdapter(joining) });
    const other = new Server(createServer(), { adapter: createAdapter(two) });
    const client = connect(`http://127.0.0.1:${(http.address() as AddressInfo).port}`, {
      reconnection: false,
    });
    const heard: unknown[] = [];
    client.on('note', (note: string) => heard.push(note));
    other.on(
      'note',
      (note: string, answer?: (text: string) => void) => (heard.push(note), answer?.('answer')),
    );
    try {
      await other.fetchSockets();
      await until(() => client.connected, 'the client');
      early.emit('note', 'local');
      early.serverSideEmit('note', 'waited');
      const answers = early.serverSideEmitWithAck('note', 'asked');
      await until(() => heard.length === 1, 'the local broadcast');
      joined(one);
      assert.deepEqual([await answers, ...(await Promise.all(calls))], [['answer'], undefined, true, 1]);
      other.emit('note', 'remote');
      await until(() => heard.length === 4, 'the remote broadcast');
      assert.deepEqual(heard, ['local', 'waited', 'asked', 'remote']);
      assert.deepEqual(
        [await sessionsOf(two).get('id'), await sessions.get('id'), await cache.get('a')],
        [DATA, DATA, 'b'],
      );
    } finally {
      client.close();
      await Promise.all([early.close(), other.close()]);
    }
  });

  it('fail with the error of join', async () => {
    const joining = join({ cluster: 'site', members: [] });
    const warned = once(process, 'warning');
    const io = new Server(createServer(), { adapter: createAdapter(joining) });
    const calls = [
      new SessionStore(joining).get('id'),
      new RateLimitStore(joining).increment('ann'),
      new KeyvStore(joining).set('a', 'b'),
      io.fetchSockets(),
      io.serverSideEmitWithAck('note'),
    ];
    await Promise.all(calls.map((call) => assert.rejects(call, { code: 'COTERIE_E_MEMBER_OPTIONS' })));
    assert.match(String(await warned), /broadcasts stay on this replica/);
    assert.deepEqual([io.emit('note'), await io.local.fetchSockets()], [true, []]);
    await io.close();
  });

  it('record the use of a session only with evictIdle', async () => {
    const idleMs = async () => ((await two.use(web).call('session', ' id')) as { idleMs: number }).idleMs;
    await sessionsOf(one).set('id', DATA);
    await sessionsOf(one).get('id');
    assert.ok((await idleMs()) > 1e12);
    await new SessionStore(one, { evictIdle: true }).get('id');
    await until(async () => (await idleMs()) < 60_000, 'the use');
  });

  it('fail without quorum, and never report a session as missing', async () => {
    await sessionsOf(one).set('id', DATA);
    await two.close();
    await until(async () => (await one.health()).reason.includes('quorum'), 'the loss of quorum');
    const calls = [
      sessionsOf(one).get('id'),
      new RateLimitStore(one).increment('ann'),
      new KeyvStore(one).get('a'),
    ];
    await Promise.all(calls.map((call) => assert.rejects(call, /no quorum/)));
  });

  it('relay again after a malformed message, and after a lost connection', async () => {
    const streams: ReturnType<Member['open']>[] = [];
    const open: Member['open'] = () => streams[streams.push(two.open()) - 1]!;
    const [here, there] = [await CpgClient.connect(one), await CpgClient.connect({ open })];
    const sender = new Server(createServer(), { adapter: await createAdapter(here) });
    const receiver = new Server(createServer(), { adapter: await createAdapter(there) });
    const heard = new Set<string>();
    receiver.on('note', (text: string) => heard.add(text));
    const relays = (text: string): Promise<void> =>
      until(() => (sender.serverSideEmit('note', text), heard.has(text)), text);
    try {
      const warned = once(process, 'warning', { signal: AbortSignal.timeout(30_000) });
      await (await here.join('socket.io')).send(Buffer.from('{"nsp":"/","type":3}'));
      assert.match(String(await warned), /a message of node 1/);
      await relays('after the message');
      for (const stream of streams.splice(0)) stream.destroy();
      await relays('after the loss');
    } finally {
      await Promise.all([sender.close(), receiver.close()]);
    }
  });

  it('stop the timers of Socket.IO with their client, because older servers do not', async () => {
    const cpg = await CpgClient.connect(one);
    const { adapter } = new Server(createServer(), { adapter: await createAdapter(cpg) }).of('/');
    const close = mock.method(adapter, 'close');
    await cpg.close();
    await until(() => close.mock.callCount() === 1, 'a closed adapter');
  });

  it('give the clients of all servers the same data, and forget a server that is gone', async () => {
    const servers: Server[] = [];
    const clients = [];
    try {
      for (const member of [one, two]) {
        const http = createServer().listen(0, '127.0.0.1');
        await once(http, 'listening');
        servers.push(new Server(http, { adapter: await createAdapter(await CpgClient.connect(member)) }));
        servers.at(-1)!.of('/chat');
        const client = connect(`http://127.0.0.1:${(http.address() as AddressInfo).port}/chat`);
        clients.push(client.on('echo', (data: unknown, answer: (data: unknown) => void) => answer(data)));
      }
      const chat = servers[0]!.of('/chat');
      await until(async () => (await chat.fetchSockets()).length === 2, 'both clients');
      chat.socketsJoin('room');
      await until(async () => (await chat.in('room').fetchSockets()).length === 2, 'both in the room');
      const sent = [{ toJSON: () => 'text' }, new Date(0), Buffer.from('bytes'), '\0'];
      const received = ['text', '1970-01-01T00:00:00.000Z', Buffer.from('bytes'), '\0'];
      for (const [at, data] of sent.entries())
        assert.deepEqual(await chat.to('room').timeout(10_000).emitWithAck('echo', data), [
          received[at],
          received[at],
        ]);
      await two.close();
      assert.equal((await chat.fetchSockets()).length, 1);
    } finally {
      for (const client of clients) client.close();
      await Promise.all(servers.map((server) => server.close()));
    }
  });
});
