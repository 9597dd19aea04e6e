import assert from 'node:assert/strict';
import { promisify } from 'node:util';
import type { SessionData } from 'express-session';
import { SessionStore, type SessionOptions } from '../dist/session.js';
import { failure, START, twoReplicas } from './replicas.js';
import { times } from './running.js';

const DAY_MS = 86_400_000;
const CENTURY_MS = 100 * 365 * DAY_MS;

const dataOf = (cookie: object = {}): SessionData => ({ cookie, user: 'ann' }) as never;
const expiringIn = (ms: number): SessionData => dataOf({ expires: new Date(START + ms) });
/** Reads a session as a request does. */
const load = async (store: SessionStore, sid = 'a'): Promise<SessionData> =>
  (await promisify(store.load.bind(store))(sid))!;

describe('SessionStore', () => {
  const site = twoReplicas();
  const storeWith = (options: object = {}): SessionStore => new SessionStore(site.here.node, options);
  const row = (id = ' a') => site.here.engine.withOptions({ linearizable: true }).session(id);
  const writes = (): string[] => site.here.takeCalls().filter((call) => call.endsWith('Session'));

  /** Checks that the session lasts 1 % longer than `ms`, less the time that the calls have taken. */
  async function assertLasts(ms: number, id?: string): Promise<void> {
    const elapsed = ms * 1.01 - (await row(id))!.ttl;
    assert.ok(elapsed > -2 && elapsed < 500, `${ms} ms are off by ${elapsed} ms`);
  }

  describe('lifetimes', () => {
    const ofRequest = (cookie: object): SessionData => Object.assign(dataOf(cookie), { req: {} });
    const expires = new Date(START + 200_000);
    const cases: [title: string, options: object, data: SessionData, ms: number][] = [
      ['for one day by default', {}, dataOf(), DAY_MS],
      ['for one day if ttl is 0', { ttl: 0 }, dataOf(), DAY_MS],
      ['for one day if ttl is the NaN of an unset variable', { ttl: NaN }, dataOf(), DAY_MS],
      ['for ttl seconds, also if ttl is a string', { ttl: '100' }, dataOf(), 100_000],
      ['for ttl seconds if it has no cookie', { ttl: 100 }, {} as never, 100_000],
      ['for ttl seconds if its expiry is null', { ttl: 100 }, dataOf({ expires: null }), 100_000],
      ['for ttl seconds if its expiry is not a date', { ttl: 100 }, dataOf({ expires: 'soon' }), 100_000],
      ['until its cookie expires', { ttl: 100 }, dataOf({ expires, originalMaxAge: 300_000 }), 200_000],
      ['for the whole maxAge in a request', {}, ofRequest({ expires, originalMaxAge: 300_000 }), 300_000],
      ['until its cookie expires in a request without maxAge', {}, ofRequest({ expires }), 200_000],
      ['for as long as a ttl function says', { ttl: () => 100 }, dataOf({ expires }), 100_000],
      ['for a century at most', { ttl: () => Infinity }, dataOf(), CENTURY_MS],
      ['for a century with disableTTL', { disableTTL: true }, dataOf({ expires }), CENTURY_MS],
      ['for the usual time if disableTTL is "false"', { disableTTL: 'false' }, dataOf(), DAY_MS],
    ];
    for (const [title, options, data, ms] of cases)
      it(`keeps a session ${title}`, async () => {
        await storeWith(options).set('a', data);
        await assertLasts(ms);
      });

    for (const method of ['set', 'touch'] as const)
      it(`removes a session if ${method} is called without any remaining lifetime`, async () => {
        for (const options of [{}, { disableTTL: true }, { ttl: () => NaN }]) {
          await storeWith().set('a', dataOf());
          site.here.takeCalls();
          await storeWith(options)[method]('a', expiringIn(0));
          assert.deepEqual([site.here.takeCalls(), await row()], [['remove'], undefined]);
        }
      });

    it('refuses a ttl that is not a positive and finite number of seconds', () => {
      for (const ttl of [-1, '0', Infinity, '1h', true])
        assert.throws(() => storeWith({ ttl }), /ttl is a number of seconds/);
      assert.throws(() => storeWith({ maxAge: 1 }), /"maxAge" is not one of prefix, ttl/);
    });
  });

  describe('touch', () => {
    it('writes only when less than the whole lifetime remains', async () => {
      const store = storeWith({ ttl: 100 });
      const data = Object.assign(dataOf(), { req: {} });
      await store.set('a', data);
      site.now += 1000;
      await store.touch('a', data);
      assert.deepEqual(writes(), ['saveSession']);
      site.now += 1;
      await store.touch('a', data);
      assert.deepEqual(writes(), ['extendSession']);
    });

    it('does not write for a request that has read a fresh session', async () => {
      const store = storeWith({ ttl: 100 });
      site.now = 500_000;
      await store.set('a', dataOf());
      const data = await load(store);
      site.here.takeCalls();
      await store.touch('a', data);
      assert.deepEqual(writes(), []);
    });

    it('shortens a session only if it would last over 2 % too long', async () => {
      let ttl = 102;
      const store = storeWith({ ttl: () => ttl });
      const data = Object.assign(dataOf(), { req: {} });
      await store.set('a', data);
      ttl = 101;
      await store.touch('a', data);
      await assertLasts(102_000);
      ttl = 100;
      await store.touch('a', data);
      await assertLasts(100_000);
    });

    it('sets the lifetime of a session that the caller has not read, and keeps its data', async () => {
      const store = storeWith();
      await store.set('a', dataOf());
      await store.set('b', expiringIn(100_000));
      await store.touch('a', expiringIn(100_000));
      await assertLasts(100_000);
      assert.deepEqual(await store.get('a'), dataOf());
      await store.set('a', dataOf());
      await store.touch('a', (await store.get('b'))!);
      await assertLasts(100_000);
    });

    it('does nothing with disableTouch', async () => {
      await storeWith({ disableTouch: true }).touch('a', dataOf());
      assert.deepEqual(site.here.takeCalls(), []);
    });
  });

  describe('logouts', () => {
    const logOut = (): Promise<void> => new SessionStore(site.there.node).destroy('a');
    const origins: Record<string, (store: SessionStore) => Promise<SessionData>> = {
      'a request has loaded': load,
      'get has returned': async (store) => (await store.get('a'))!,
      'another store has read for a request': async (store) =>
        store.createSession({ sessionID: 'a' } as never, dataOf()),
      'a request has created and saved': async (store) => {
        const data = Object.assign(dataOf(), { req: {} });
        await store.set('a', data);
        return data;
      },
    };
    for (const [title, read] of Object.entries(origins))
      it(`does not bring back a session that ${title}, but saves it under a new id`, async () => {
        const store = storeWith();
        await store.set('a', dataOf());
        const data = await read(store);
        await logOut();
        await store.set('a', data);
        await store.touch('a', data);
        assert.equal(await row(), undefined);
        await store.set('ab', data);
        assert.ok(await row(' ab'));
      });

    it('saves the same plain object again after a logout', async () => {
      const [store, data] = [storeWith(), dataOf()];
      await store.set('a', data);
      await logOut();
      await store.set('a', data);
      assert.ok(await row());
    });

    it('reads a session with an ordinary query, also after a long time without calls', async () => {
      const store = storeWith();
      site.now += 60_000;
      assert.equal(await store.get('a'), null);
      assert.deepEqual(site.here.takeCalls(), ['session']);
    });

    it('reports a failed call', async () => {
      const store = storeWith();
      site.here.intercept = () => failure('COTERIE_E_CALL_TIMEOUT');
      const [live, expired] = [dataOf(), expiringIn(0)];
      const calls = [store.get('a'), store.destroy('a'), store.clear(), store.length(), store.all()];
      for (const data of [live, expired]) calls.push(store.set('a', data), store.touch('a', data));
      await Promise.all(calls.map((call) => assert.rejects(call, /TIMEOUT/)));
    });
  });

  describe('requests that outlast their session', () => {
    /** Returns a store, and the session of a request that has changed it and is still running after its expiry. */
    async function outlasting(meanwhile?: () => Promise<void>): Promise<[SessionStore, SessionData]> {
      const store = storeWith({ ttl: 1 });
      await store.set('a', dataOf());
      const data = Object.assign(await load(store), { user: 'bob' });
      await meanwhile?.();
      await site.pass(2000);
      return [store, data];
    }
    const other = (): SessionStore => new SessionStore(site.there.node);

    it('saves the session, which no other call has found in between', async () => {
      const [store, data] = await outlasting();
      await store.touch('a', data);
      assert.deepEqual([await store.get('a'), await store.ids(), await store.all()], [null, [], []]);
      await store.set('a', data);
      assert.match((await row())!.json, /bob/);
      await assertLasts(1000);
    });

    for (const [name, end] of Object.entries({
      logout: () => other().destroy('a'),
      clear: () => other().clear(),
    }))
      for (const time of ['before', 'after'])
        it(`fails after a ${name} ${time} the expiry, which it cannot tell from a lost session`, async () => {
          const [store, data] = await outlasting(time === 'before' ? end : undefined);
          if (time === 'after') await end();
          await assert.rejects(store.set('a', data), /was not saved/);
          assert.equal(await row(), undefined);
        });

    for (const origin of ['read', 'saved'])
      it(`takes a refused save for a logout only until the expiry of the session that it has ${origin}`, async () => {
        const saveAfter = async (ms: number): Promise<void> => {
          const store = storeWith({ ttl: 1 });
          await store.set('a', dataOf());
          const data = await load(store);
          // A slow answer must not postpone the expiry that the store assumes.
          site.here.intercept = () => (site.now += 500);
          if (origin === 'saved') await store.set('a', data);
          else site.now += 500;
          site.here.intercept = () => undefined;
          await other().destroy('a');
          site.now += ms - 500;
          await store.set('a', data);
        };
        await saveAfter(800);
        await assert.rejects(saveAfter(1020), /was not saved/);
      });
  });

  describe('the expiry in the cookie', () => {
    const cookie = { expires: new Date(START + 2000), originalMaxAge: 2000 };
    const expiryOf = (data: SessionData | null): number => new Date(data!.cookie.expires!).getTime() - START;

    async function extendedAfter(ms: number, options?: object): Promise<SessionStore> {
      const store = storeWith(options);
      await store.set('a', dataOf(cookie));
      await site.pass(ms);
      await store.touch('a', await load(store));
      return store;
    }

    for (const options of [{}, { disableTTL: true }])
      it(`lets set keep a rolling session that all or get has returned, with ${JSON.stringify(options)}`, async () => {
        const store = await extendedAfter(1500, options);
        await site.pass(1000);
        for (const data of [(await store.all())[0]!, (await store.get('a'))!, await load(store)]) {
          assert.ok(expiryOf(data) > site.now);
          await store.set('a', { ...data });
          assert.ok(await row());
        }
      });

    it("follows an extension, except in a request that the browser's first cookie may have sent", async () => {
      const store = await extendedAfter(1000);
      assert.ok(Math.abs(expiryOf(await store.get('a')) - 3000) < 100);
      assert.equal(expiryOf(await load(store)), 2000);
    });

    it('stays as it is without an extension, or if a function determines the lifetime', async () => {
      for (const options of [{}, { ttl: () => 100 }, { disableTTL: true }]) {
        await storeWith(options).set('a', expiringIn(100_000_000));
        assert.equal(expiryOf(await storeWith(options).get('a')), 100_000_000);
      }
    });
  });

  describe('records of use', () => {
    it('protects a session from eviction when it is first read, without changing its lifetime', async () => {
      const store = storeWith();
      await store.set('a', dataOf());
      await store.all();
      assert.equal((await row())!.isUnused, true);
      await store.get('a');
      await site.pass(1100);
      await store.get('a');
      assert.deepEqual([writes(), (await row())!.isUnused], [['saveSession', 'extendSession'], false]);
    });

    it('records a use at most once a second with evictIdle', async () => {
      const store = storeWith({ evictIdle: 'true' });
      await store.set('a', dataOf());
      const counts: number[] = [];
      for (const ms of [0, 900, 200, 100]) {
        await site.pass(ms);
        site.here.takeCalls();
        await store.get('a');
        counts.push(writes().length);
      }
      assert.deepEqual(counts, [1, 0, 1, 0]);
    });

    it('returns a session even if its use cannot be recorded', async () => {
      const store = storeWith();
      await store.set('a', dataOf());
      site.here.intercept = (name) => name === 'extendSession' && failure('COTERIE_E_CALL_TIMEOUT');
      assert.deepEqual(await store.get('a'), dataOf());
    });
  });

  describe('other methods', () => {
    it('lists, counts and clears only the sessions with exactly its prefix', async () => {
      const own = storeWith({ prefix: 'shop' });
      const others = ['', 'shop2', 'shop a', 'Shop'].map((prefix) => storeWith({ prefix }));
      for (const store of [own, ...others]) await store.set('a', dataOf());
      site.here.takeCalls();
      assert.deepEqual([await own.ids(), await own.length()], [['a'], 1]);
      assert.deepEqual(new Set(site.here.takeCalls()), new Set(['sessionIds']));
      assert.deepEqual(await own.all(), [{ ...dataOf(), id: 'a' }]);
      await times(60, (at) => own.set(`${at}`, dataOf()));
      await own.clear();
      assert.deepEqual(await Promise.all([own, ...others].map((store) => store.length())), [0, 1, 1, 1, 1]);
    });

    it('lists a session with a long id under an abbreviation of that id', async () => {
      const [store, sid] = [storeWith(), 'x'.repeat(2000)];
      await store.set(sid, dataOf());
      assert.deepEqual(await store.all(), [{ ...dataOf(), id: (await store.ids())[0] }]);
    });

    it('omits a session that ends while all is running', async () => {
      const store = storeWith();
      await store.set('a', dataOf());
      site.here.intercept = (name) => name === 'session' && site.here.engine.remove('sessions', ' a');
      assert.deepEqual(await store.all(), []);
    });

    it('uses the given serializer, and waits for its parser', async () => {
      const serializer: SessionOptions['serializer'] = {
        stringify: () => 'ann',
        parse: (user) => Promise.resolve({ user } as never),
      };
      const store = storeWith({ serializer });
      await store.set('a', dataOf());
      assert.deepEqual(
        [await store.get('a'), await store.all()],
        [{ user: 'ann' }, [{ user: 'ann', id: 'a' }]],
      );
    });

    it('passes the result or the error to a callback, and then returns no promise', async () => {
      const outcome = (): Promise<unknown[]> =>
        new Promise((resolve) =>
          assert.equal(
            storeWith().length((...args) => resolve(args)),
            undefined,
          ),
        );
      assert.deepEqual(await outcome(), [null, 0]);
      site.here.intercept = () => failure('COTERIE_E_CALL_TIMEOUT');
      assert.match(String(await outcome()), /TIMEOUT/);
    });
  });
});
