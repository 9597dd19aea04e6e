import assert from 'node:assert/strict';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo } from 'node:net';
import { mock } from 'node:test';
import timers from 'node:timers/promises';
import { RemoteKeys, onKeyOutage, remoteKeys } from '../dist/access/remote-keys.js';

const MINUTE = 60_000;
const JWK = generateKeyPairSync('ed25519').publicKey.export({ format: 'jwk' });
const setOf = (...ids: string[]): string => JSON.stringify({ keys: ids.map((kid) => ({ ...JWK, kid })) });

describe("The key set at an issuer's URL", () => {
  const issuer = createServer(({ url }, response) =>
    response.writeHead(url === '/moved' ? 200 : 302, { location: '/moved' }).end(setOf('old')),
  );
  let url: URL;
  let keys: RemoteKeys;
  let now: number;
  /** The time at which each fetch began. */
  let fetches: number[];
  /** What the issuer answers, or undefined while it is down. */
  let published: string | undefined;
  /** The issuer's answers wait for this. */
  let delay: Promise<void> | undefined;

  const has = async (id: string, set = keys): Promise<boolean> =>
    (await set.find(({ kid }) => kid === id)).length > 0;
  const pauses = (): number[] => fetches.slice(1).map((time, at) => time - fetches[at]!);

  /** Lets a fetch in the background finish. */
  async function settle(): Promise<void> {
    for (let turn = 0; turn < 3; turn++) await timers.setImmediate();
  }

  function holdAnswers(): () => void {
    let release!: () => void;
    delay = new Promise((resolve) => (release = resolve));
    return release;
  }

  before(() => once(issuer.listen(0, '127.0.0.1'), 'listening'));
  after(() => issuer.close().closeAllConnections());
  beforeEach(async () => {
    [now, fetches, published, delay] = [5 * MINUTE, [], setOf('old'), undefined];
    mock.method(performance, 'now', () => now);
    mock.method(timers, 'setTimeout', (milliseconds: number) => Promise.resolve(void (now += milliseconds)));
    syncBuiltinESMExports();
    mock.method(globalThis, 'fetch', async () => {
      const text = published;
      fetches.push(now);
      await delay;
      if (text === undefined) throw new TypeError('fetch failed', { cause: new Error('it is down') });
      return new Response(text);
    });
    url = new URL(`http://127.0.0.1:${(issuer.address() as AddressInfo).port}/${randomUUID()}?secret=1`);
    keys = new RemoteKeys(url);
    assert.equal(await has('old'), true);
  });
  afterEach(() => {
    mock.reset();
    syncBuiltinESMExports();
  });

  it('is fetched again after 9 minutes, once, and without making a request wait', async () => {
    published = setOf('new');
    now += 9 * MINUTE;
    assert.equal(await has('old'), true);
    await settle();
    assert.equal(fetches.length, 1);
    const release = holdAnswers();
    for (const step of [1, MINUTE - 1]) {
      now += step;
      assert.equal(await has('old'), true);
      await settle();
      assert.equal(fetches.length, 2);
    }
    release();
    await settle();
    assert.equal(await has('new'), true);
    assert.equal(fetches.length, 2);
  });

  it('is not used after 10 minutes until one fetch has confirmed it', async () => {
    published = setOf('new');
    now += 10 * MINUTE + 1;
    const release = holdAnswers();
    const first = has('old');
    await settle();
    const second = has('old');
    release();
    assert.deepEqual([await first, await second, fetches.length], [false, false, 2]);
  });

  it('is fetched once for all requests with a new key', async () => {
    published = setOf('old', 'new');
    const release = holdAnswers();
    const early = [has('new'), has('new')];
    await settle();
    const late = has('new');
    release();
    assert.deepEqual(await Promise.all([...early, late]), [true, true, true]);
    assert.equal(fetches.length, 2);
  });

  it('lacks a key only according to a fetch that began after the request', async () => {
    const release = holdAnswers();
    const early = has('new');
    await settle();
    published = setOf('old', 'new');
    const late = has('new');
    release();
    assert.deepEqual([await early, await late], [false, true]);
  });

  it('is fetched for unknown keys after pauses that grow to 4 s, until it changes', async () => {
    for (let round = 0; round < 4; round++)
      assert.deepEqual(await Promise.all([has('unknown'), has('absent')]), [false, false]);
    published = setOf('new');
    for (let round = 0; round < 2; round++) await has('unknown');
    assert.deepEqual(pauses(), [1000, 2000, 4000, 4000, 4000, 1000]);
  });

  it('is fetched after pauses that grow to a minute while the issuer is down', async () => {
    published = undefined;
    while (fetches.length < 10 && now < 10 * MINUTE) {
      await assert.rejects(has('new'), {
        message: `the keys for JWTs cannot be fetched from ${url.origin}${url.pathname}: it is down`,
      });
      if (fetches.length > 2) now += 1000;
    }
    assert.deepEqual(
      pauses().map((pause) => pause / 1000),
      [1, 1, 2, 4, 8, 16, 32, 60, 60],
    );
  });

  it('makes a request wait for at most a second while the issuer is down', async () => {
    published = undefined;
    for (let round = 0; round < 3; round++) await assert.rejects(has('new'));
    now += 999;
    await assert.rejects(has('new'));
    assert.equal(fetches.length, 3);
    now += 1;
    published = setOf('old');
    assert.deepEqual([await has('new'), await has('new')], [false, false]);
    assert.deepEqual(pauses(), [1000, 1000, 2000, 1000]);
  });

  it('stays valid for 24 hours while the issuer is down', async () => {
    published = undefined;
    now += 24 * 60 * MINUTE - 1;
    assert.equal(await has('old'), true);
    now += 1;
    await assert.rejects(has('old'), /cannot be fetched/);
  });

  it('is used without waiting for 90 s after a fetch has failed', async () => {
    published = undefined;
    now += 60 * MINUTE;
    assert.equal(await has('old'), true);
    now += 90_000;
    const release = holdAnswers();
    assert.equal(await has('old'), true);
    release();
    await settle();
    published = setOf('new');
    now += 90_001;
    assert.equal(await has('old'), false);
  });

  it('may be empty, but is not replaced by an answer that is no key set or is over 1 MiB', async () => {
    for (const [answer, cause] of [
      ['<html>', /JSON/],
      ['{"error":"maintenance"}', /has a list "keys"/],
      [setOf('new').padEnd(1024 * 1024 + 1), /over 1 MiB/],
    ] as const) {
      [published, now] = [answer, now + MINUTE];
      await assert.rejects(has('new'), cause);
      assert.equal(await has('old'), true);
    }
    [published, now] = [setOf().padEnd(1024 * 1024), now + MINUTE];
    assert.deepEqual([await has('new'), await has('old')], [false, false]);
  });

  it('is not taken from the target of a redirect', async () => {
    mock.reset();
    await assert.rejects(has('old', new RemoteKeys(url)), /it has answered 302/);
  });

  it('is shared by all users of the URL, and reports an outage until all issuers are back', async () => {
    const sets = [url, new URL('/second', url)].map(remoteKeys);
    assert.equal(remoteKeys(new URL(url)), sets[0]);
    const reports: unknown[] = [];
    const stop = onKeyOutage((outage) => reports.push(outage?.includes('/second')));
    const ask = async (answer: string | undefined, ...asked: RemoteKeys[]): Promise<void> => {
      [published, now] = [answer, now + MINUTE];
      for (const set of asked) await has('new', set).catch(() => undefined);
    };
    await ask(undefined, ...sets, ...sets);
    await ask(setOf(), ...sets);
    stop();
    await ask(undefined, keys);
    assert.deepEqual(reports, [false, true, true, undefined]);
  });
});
