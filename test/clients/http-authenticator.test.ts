/* The daemon's HTTP plugin with its real thread, in a simulated node on which another plugin authenticates end users. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { join as joinCluster } from '@coterie/member';
import {
  Authenticator,
  definePlugin,
  inject,
  LocalSocket,
  type Plugin,
  provide,
  ServiceEngine,
  type Timer,
  Timers,
} from '@coterie/sdk';
import { SOCKET_NAME } from '@coterie/sdk/client';
import { defineEngine, type EngineDefinition, table } from '@coterie/sdk/define';
import { freeTcpPort, ROOT, type StreamServer, temporaryFolder, until } from '@coterie/test-support';
import { listingsOf } from '@coterie/test-support/manual/manual';
import { cluster, pluginIn, type SimulatedCluster, type SimulatedPlugin } from '@coterie/testkit';
import { SignJWT } from 'jose';
import { transformSync } from 'rolldown/utils';
import { runDuring, serve } from './simulated-node.js';

const TOKEN = 'made-up-full-token-1';
const SECRET = 'made-up-secret-0123456789-0123456789';
const http = await pluginIn(`${ROOT}/packages/http`);
const lobby = defineEngine({
  name: 'lobby',
  tables: { rows: table<true>() },
  expose: { calls: ['whoami'] },
  commands: {},
  queries: { whoami: ({ auth }) => auth ?? 'operator', secret: () => 'secret' },
});

@ServiceEngine({ name: 'fragile', service: 2000, onFailure: 'disable' })
class Fragile {
  readonly failure: Timer;

  constructor(@inject(Timers) timers: Timers) {
    this.failure = timers.timer(() => assert.fail('a bug'));
  }
}

const bearer = (token: string): Record<string, string> => ({ authorization: `Bearer ${token}` });
const jwtOf = (secret: string): Promise<string> =>
  new SignJWT({ sub: 'ada', iss: 'login', aud: 'lobby', exp: 2 ** 32 })
    .setProtectedHeader({ alg: 'HS256' })
    .sign(Buffer.from(secret));

describe("A plugin's Authenticator", () => {
  let folder: string;
  let c: SimulatedCluster;
  let server: StreamServer;
  let url: string;
  let decide: (request: Parameters<Authenticator>[0]) => unknown;
  const provides = [provide(Authenticator, { useValue: (request) => decide(request) as undefined })];
  const logged = (): string => c.node(1).log.join('\n');

  async function start(nodes: number, plugins: SimulatedPlugin[], settings: object): Promise<void> {
    const listen = `127.0.0.1:${await freeTcpPort()}`;
    url = `http://${listen}`;
    const useFactory = (): LocalSocket => ({ path: join(server.runDir, SOCKET_NAME) });
    const socket = {
      name: 'socket',
      plugin: definePlugin({ provides: [provide(LocalSocket, { useFactory })] }),
    };
    c = cluster({
      nodes,
      plugins: (node) => [...plugins, ...(node === 1 ? [http, socket] : [])],
      config: { http: { engines: 'lobby', listen, ...settings } },
    });
    server = await serve(c);
    c.start();
    await c.settled();
    await until(() => /authenticates end users/.test(logged()), logged);
  }

  async function stop(): Promise<void> {
    c.leave(1);
    await c.runUntil(() => !c.alive(1));
    await until(
      () =>
        fetch(url).then(
          () => false,
          () => true,
        ),
      'the end of the server',
    );
    await server[Symbol.asyncDispose]();
  }

  /** Returns the result, or else the status. */
  const get = (headers: Record<string, string> = {}, path = '/lobby/whoami'): Promise<unknown> =>
    fetch(url + path, { headers }).then(async (response) => {
      const body: unknown = await response.json();
      return response.ok ? body : response.status;
    });
  const call = (...args: Parameters<typeof get>): Promise<unknown> => runDuring(c, () => get(...args));

  before(() => {
    folder = temporaryFolder('coterie-authenticator-');
    writeFileSync(join(folder, 'token'), TOKEN, { mode: 0o600 });
    writeFileSync(join(folder, 'secret'), SECRET, { mode: 0o600 });
  });
  after(() => rmSync(folder, { recursive: true }));

  describe('in a daemon that also has tokens and keys for JWTs', () => {
    before(() =>
      start(1, [lobby, { name: 'keys', plugin: definePlugin({ engines: [Fragile], provides }) }], {
        token_file: join(folder, 'token'),
        jwt_secret_file: join(folder, 'secret'),
        jwt_issuer: 'login',
        jwt_audience: 'lobby',
      }),
    );
    after(stop);

    it('receives the request, and identifies a user who reaches only what is exposed', async () => {
      decide = ({ method, url: path, headers }) => ({
        id: headers['x-key'],
        method,
        path,
        big: 1n,
        expires: 2 ** 50,
      });
      const user = { id: 'lamp', method: 'GET', path: '/lobby/whoami?args=[]', big: '1' };
      assert.deepEqual(await call({ 'x-key': 'lamp' }, user.path), user);
      assert.equal(await call({ 'x-key': 'lamp' }, '/lobby/secret'), 403);
    });

    it("is asked about neither an operator's token, nor a JWT, nor a forged request", async () => {
      decide = () => ({ id: 'anybody' });
      assert.equal(await call(bearer(TOKEN)), 'operator');
      assert.equal(((await call(bearer(await jwtOf(SECRET)))) as { id: string }).id, 'ada');
      assert.equal(await call(bearer(await jwtOf(`another-${SECRET}`))), 401);
      assert.equal(await call({ cookie: 'session=1', origin: 'https://other.example' }), 403);
      for (const headers of [bearer('key'), bearer('key.with.dots'), { cookie: 'session=1' }])
        assert.deepEqual(await call(headers), { id: 'anybody' });
    });

    const failures: readonly (readonly [what: string, status: number, decide: () => unknown])[] = [
      ['returns undefined', 401, () => undefined],
      ['returns null', 401, () => null],
      ['returns an expired identity', 401, () => ({ id: 'ada', expires: 1 })],
      [
        'rejects with the status 401',
        401,
        () => Promise.reject(Object.assign(new Error('no'), { statusCode: 401 })),
      ],
      ['throws', 503, () => assert.fail('no database')],
      ['rejects with nothing', 503, () => Promise.reject(undefined)],
      ['rejects with a value that has no text', 503, () => Promise.reject(Object.create(null))],
      ['returns true', 500, () => true],
      ['returns only an id', 500, () => 'ada'],
      ['returns an id that is a number', 500, () => ({ id: 1 })],
      ['returns a claim that is a function', 500, () => ({ id: 'ada', may: () => true })],
      ['returns a claim that is an instance', 500, () => ({ id: 'ada', home: new URL('https://a.example') })],
      ['returns too long an identity', 500, () => ({ id: 'ada', name: 'a'.repeat(40_000) })],
    ];
    for (const [what, status, behaviour] of failures)
      it(`causes the status ${status} if it ${what}`, async () => {
        decide = behaviour;
        assert.equal(await call(), status);
      });

    it('causes one warning for many failures', async () => {
      decide = () => assert.fail('no database');
      const warnings = (): number => logged().split('no database').length;
      const earlier = warnings();
      for (let i = 0; i < 5; i++) assert.equal(await call(), 503);
      await until(() => /COTERIE_W_HTTP_AUTHENTICATE: .*no database/.test(logged()), logged);
      assert.ok(warnings() <= earlier + 1, logged());
    });

    it('has at most 16 requests of a flood at a time, while operators are served', async () => {
      const held: (() => void)[] = [];
      decide = ({ headers }) => new Promise((resolve) => held.push(() => resolve({ id: headers['x-key'] })));
      const ids = Array.from({ length: 40 }, (_, i) => `device-${i}`);
      const flood = Promise.all(ids.map((id) => get({ 'x-key': id })));
      await until(() => held.length >= 16, 'a full window');
      assert.equal(await call(bearer(TOKEN)), 'operator');
      assert.equal(held.length, 16);
      decide = ({ headers }) => ({ id: headers['x-key'] });
      for (const answer of held.reverse()) answer();
      assert.deepEqual(
        await runDuring(c, () => flood),
        ids.map((id) => ({ id })),
      );
    });

    it('is no longer asked once an engine of its plugin is suspended', async () => {
      decide = () => ({ id: 'ada' });
      assert.deepEqual(await call(), { id: 'ada' });
      c.node(1).engine(Fragile).failure.start(0);
      await c.run(5000);
      assert.equal(await call(), 503);
      assert.equal(await call(bearer(TOKEN)), 'operator');
    });
  });

  describe('of the manual, in a daemon without tokens', () => {
    const digest = hash('sha256', 'key-of-the-lamp');
    const whoami = (): Promise<unknown> => call(bearer('key-of-the-lamp'), '/devices/whoami');
    let devices: EngineDefinition;

    before(async () => {
      const { code } = listingsOf('docs/building/http.md').find(({ file }) => file === 'src/devices.ts')!;
      const file = join(folder, 'devices.mjs');
      symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
      writeFileSync(file, transformSync('devices.ts', code).code);
      const listing = (await import(pathToFileURL(file).href)) as {
        devices: EngineDefinition;
        plugin: Plugin;
      };
      devices = listing.devices;
      const other = { name: 'other', plugin: definePlugin({ engines: [Fragile] }) };
      await start(3, [{ name: 'devices', plugin: listing.plugin }, other], { engines: 'devices' });
    });
    beforeEach(() => c.use(devices, 2).call('admit', digest, 'lamp'));
    after(stop);

    it('accepts a key from when another node has admitted it until it is revoked', async () => {
      assert.equal(await whoami(), 'lamp');
      for (const headers of [{}, bearer('a-guess'), bearer(digest)])
        assert.equal(await call(headers, '/devices/whoami'), 401);
      assert.equal(await call(bearer('key-of-the-lamp'), `/devices/find?args=["${digest}"]`), 403);
      await c.use(devices, 2).call('revoke', digest);
      assert.equal(await whoami(), 401);
    });

    it('does not accept a key that was revoked while its node was cut off', async () => {
      c.partition([1], [2, 3]);
      await c.use(devices, 2).call('revoke', digest);
      // The description needs no quorum, so only the lookup of the key can refuse it.
      assert.equal(await call(bearer('key-of-the-lamp'), '/openapi.json'), 503);
      c.heal();
      await c.settled();
      assert.equal(await whoami(), 401);
    });

    it('keeps working when a node crashes, and when the engine of another plugin is suspended', async () => {
      c.crash(3);
      c.node(1).engine(Fragile).failure.start(0);
      await c.run(5000);
      assert.equal(await whoami(), 'lamp');
    });
  });

  it('keeps its node from starting if it is not a function', () => {
    const useValue = { authenticate: () => undefined } as never;
    const plugin = definePlugin({ provides: [provide(Authenticator, { useValue })] });
    assert.throws(
      () => cluster({ nodes: 1, plugins: [{ name: 'keys', plugin }] }).start(),
      /plugin keys .* provides an Authenticator that is not a function/,
    );
  });

  it('is not asked by a member, where only the option authenticate admits users', async () => {
    decide = () => ({ id: 'of the plugin' });
    const engines = [lobby, definePlugin({ name: 'keys', provides })];
    const [member] = await joinCluster.local(1, { engines, log: () => undefined });
    const own = createServer().listen(0, '127.0.0.1');
    try {
      await Promise.all([once(own, 'listening'), member!.ready]);
      url = `http://127.0.0.1:${(own.address() as AddressInfo).port}`;
      own.once('request', member!.http({ engines: [lobby], authenticate: () => ({ id: 'of the option' }) }));
      assert.deepEqual(await get(), { id: 'of the option' });
      own.once('request', member!.http({ engines: [lobby], tokens: { full: TOKEN } }));
      assert.equal(await get(), 401);
    } finally {
      own.close().closeAllConnections();
      await member!.close();
    }
  });
});
