import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { web } from '@acme/web';
import { KeyvStore } from '@acme/web/keyv';
import { RateLimitStore } from '@acme/web/rate-limit';
import { SessionStore } from '@acme/web/session';
import { createAdapter } from '@acme/web/socket.io';
import { CpgClient } from '@coterie/engine-cpg/client';
import { join, type Member } from '@coterie/member';
import { until } from '@coterie/test-support';
import type { SessionData } from 'express-session';
import { Keyv } from 'keyv';
import { Server } from 'socket.io';
import { io as connect } from 'socket.io-client';

const DATA = { cookie: { originalMaxAge: 3_600_000 }, user: 'ann', items: 0 } as SessionData;

function sessionsOf(member: Member, prefix = '') {
  const store = new SessionStore(member, { prefix });
  return {
    get: promisify(store.get.bind(store)),
    load: promisify(store.load.bind(store)),
    set: promisify<string, SessionData>(store.set.bind(store)),
    touch: promisify<string, SessionData>(store.touch.bind(store)),
    destroy: promisify<string>(store.destroy.bind(store)),
    clear: promisify(store.clear.bind(store)),
  };
}

describe('The adapters of the example web', function () {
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

  it('keep a logout, although an earlier request saves its session afterwards', async () => {
    const [here, there] = [sessionsOf(one), sessionsOf(two)];
    await here.set('id', DATA);
    const loaded = (await there.load('id'))!;
    await here.destroy('id');
    await there.set('id', loaded);
    await there.touch('id', loaded);
    assert.equal(await here.get('id'), null);
  });

  it('extend a session without overwriting it, and clear only their prefix', async () => {
    const [own, other] = [sessionsOf(one, 'a'), sessionsOf(two, 'a b')];
    await Promise.all([own.set('id', DATA), other.set('id', DATA)]);
    await own.touch('id', { cookie: { originalMaxAge: 7_200_000 } } as SessionData);
    assert.ok((await two.use(web).session('a id'))!.ttl > 7_000_000);
    assert.deepEqual(await own.get('id'), DATA);
    await own.clear();
    assert.deepEqual([await own.get('id'), await other.get('id')], [null, DATA]);
  });

  it('admit exactly the limit from concurrent requests on all replicas', async () => {
    const stores = [one, two].map((member) => new RateLimitStore(member));
    for (const store of stores) store.init({ windowMs: 600_000, limit: 2000 });
    let admitted = 0;
    const hit = async (store: RateLimitStore): Promise<void> => {
      while ((await store.increment('ann')).totalHits <= 2000) admitted++;
    };
    await Promise.all([...stores, ...stores, ...stores].map(hit));
    assert.equal(admitted, 2000);
    await stores[0]!.resetKey('ann');
    assert.equal((await stores[1]!.increment('ann')).totalHits, 1);
    const { totalHits } = (await stores[0]!.get('ann'))!;
    await stores[0]!.decrement('ann');
    assert.equal((await stores[1]!.get('ann'))?.totalHits, totalHits - 1);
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
    assert.throws(() => new SessionStore({ prefix: 'a' } as never), /second argument/);
    assert.throws(() => new KeyvStore(one, { maxBytes: '1mb' as never }), /number of bytes/);
    await assert.rejects(createAdapter(one as never), /CpgClient.connect/);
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
