import assert from 'node:assert/strict';
import { clientOf } from '../dist/client.js';
import { RateLimitStore } from '../dist/rate-limit.js';
import { failure, START, twoReplicas, type Replica } from './replicas.js';

const WINDOW_MS = 2000;

function limiterOn({ node }: Replica, limit: unknown, options?: object): RateLimitStore {
  const store = new RateLimitStore(node, options);
  store.init({ windowMs: WINDOW_MS, limit: limit as never });
  return store;
}

/** Makes one request after another, and returns their numbers. */
async function hits(store: RateLimitStore, count: number, key = 'ann'): Promise<number[]> {
  const numbers: number[] = [];
  while (numbers.length < count) numbers.push((await store.increment(key)).totalHits);
  return numbers;
}

describe('RateLimitStore', () => {
  const site = twoReplicas();
  const limiter = (limit: unknown, options?: object) => limiterOn(site.here, limit, options);
  const writes = (): number => site.here.takeCalls().filter((call) => call !== 'counted').length;
  const counted = async (store: RateLimitStore, key = 'ann') => (await store.get(key))?.totalHits;

  describe('far below the limit', () => {
    it('hands out the hits that it has reserved, and then reserves more', async () => {
      const [here, there] = [limiter('201'), limiterOn(site.there, 201)];
      assert.deepEqual([await hits(here, 1), await hits(there, 1)], [[1], [5]]);
      assert.deepEqual([await hits(here, 3), writes()], [[2, 3, 4], 1]);
      assert.deepEqual([await hits(here, 2), writes()], [[8, 9], 1]);
    });

    it('stops using reserved hits 1 % before their window ends', async () => {
      const store = limiter(1000);
      site.here.intercept = () => (site.now += 100);
      await hits(store, 1);
      site.now = WINDOW_MS * 0.99 - 1;
      assert.deepEqual([await hits(store, 1), writes()], [[2], 1]);
      site.now += 1;
      assert.deepEqual([await hits(store, 1), writes()], [[20], 1]);
    });

    it('reserves hits for only one of the concurrent requests of a key', async () => {
      const store = limiter(1000);
      let proceed!: () => void;
      site.here.intercept = () => new Promise<void>((resolve) => (proceed = resolve));
      const first = store.increment('ann');
      site.here.intercept = () => undefined;
      assert.deepEqual([await hits(store, 2), await counted(store)], [[1, 2], 2]);
      proceed();
      await first;
      assert.deepEqual([await hits(store, 1), await counted(store)], [[4], 21]);
    });

    it('reports a failed write, and reserves hits again afterwards', async () => {
      const store = limiter(1000);
      site.here.intercept = () => failure('COTERIE_E_CALL_TIMEOUT');
      for (const call of [() => store.increment('ann'), () => store.resetKey('ann'), () => store.resetAll()])
        await assert.rejects(call, /TIMEOUT/);
      await store.decrement('ann');
      site.here.intercept = () => undefined;
      assert.deepEqual([await hits(store, 1), await counted(store)], [[1], 19]);
    });

    it('reserves nothing if exact is true or "true"', async () => {
      const counts: unknown[] = [];
      for (const exact of [true, 'true', 'false']) {
        const store = limiter(1000, { exact, prefix: typeof exact + exact });
        await hits(store, 1);
        counts.push(await counted(store));
      }
      assert.deepEqual(counts, [1, 1, 19]);
    });

    it('admits requests if the limit is Infinity', async () => {
      assert.deepEqual(await hits(limiter(Infinity), 3), [1, 2, 3]);
    });

    it('counts every hit in the cluster if the limit is a function or 0', async () => {
      for (const [at, limit] of [() => 1, 0].entries())
        assert.deepEqual([await hits(limiter(limit), 3, `${at}`), writes()], [[1, 2, 3], 3]);
    });
  });

  it('fails each request if the limit is not a number, because the library would admit all', async () => {
    for (const limit of [NaN, 'ten']) {
      const store = new RateLimitStore(site.here.node);
      assert.throws(() => store.init({ windowMs: WINDOW_MS, limit } as never), /limit is a number/);
      await assert.rejects(store.increment('ann'), /limit is a number/);
    }
  });

  describe('at the limit', () => {
    it('refuses without a write until the window ends', async () => {
      const store = limiter(2);
      assert.deepEqual(await hits(store, 4), [1, 2, 3, 4]);
      assert.deepEqual(site.here.takeCalls(), ['reserveHits', 'reserveHits', 'counted', 'counted']);
      await site.pass(WINDOW_MS);
      assert.deepEqual([await hits(store, 3), writes()], [[1, 2, 3], 2]);
    });

    it('admits a request as soon as another replica has returned a hit or reset the key', async () => {
      const [here, there] = [limiter(2), limiterOn(site.there, 2)];
      await hits(here, 3);
      await there.decrement('ann');
      await site.pass(50);
      assert.deepEqual([await hits(here, 2), await counted(here)], [[2, 4], 2]);
      await there.resetKey('ann');
      await site.pass(50);
      assert.deepEqual(await hits(here, 1), [1]);
    });

    it('does not carry refused requests into a window that another replica has filled', async () => {
      const [here, there] = [limiter(1), limiterOn(site.there, 1)];
      await hits(here, 5);
      await there.resetKey('ann');
      await hits(there, 1);
      await site.pass(50);
      assert.deepEqual(await hits(here, 2), [2, 3]);
    });

    it('does not return a refused request to the cluster, which has not counted it', async () => {
      const store = limiter(2);
      await hits(store, 3);
      await store.decrement('ann');
      assert.equal(await counted(store), 2);
      await store.decrement('ann');
      assert.equal(await counted(store), 1);
    });

    it('returns an admitted request to the cluster although an earlier window had refusals', async () => {
      const store = limiter(2);
      await hits(store, 3);
      await site.pass(WINDOW_MS);
      await hits(store, 1);
      await store.decrement('ann');
      assert.equal(await counted(store), 0);
    });

    it('remembers at most 20,000 keys, and writes for the requests of further ones', async () => {
      // A simulated node would take seconds for so many writes.
      const reserveHits = () => Promise.resolve({ next: 1, last: 1, ttl: WINDOW_MS, expires: 1 });
      Object.assign(clientOf(site.here.node), { reserveHits });
      const store = limiter(1);
      for (let key = 1; key <= 20_001; key++) await store.increment(`${key}`);
      await store.increment('20001');
      assert.deepEqual(site.here.takeCalls(), []);
      await store.increment('20000');
      assert.deepEqual(site.here.takeCalls(), ['counted']);
    });

    it('forgets a key 1 % after its window has ended, and looks for such keys once in a window', async () => {
      const [early, late] = [limiter(1, { prefix: 'early' }), limiter(1, { prefix: 'late' })];
      const remembers = async (store: RateLimitStore, at: number): Promise<boolean> => {
        site.now = at;
        await hits(store, 1, `other ${at}`);
        site.here.takeCalls();
        await hits(store, 1);
        return writes() === 0;
      };
      for (const store of [early, late]) await hits(store, 1);
      assert.equal(await remembers(late, WINDOW_MS * 1.01), false);
      const sweep = WINDOW_MS * 1.01 - 1;
      assert.equal(await remembers(early, sweep), true);
      assert.equal(await remembers(early, sweep + WINDOW_MS - 1), true);
      assert.equal(await remembers(early, sweep + WINDOW_MS), false);
    });
  });

  describe('with a second limiter', () => {
    const MINUTES_15 = 900_000;
    const storeWith = (windowMs: unknown, limit: unknown, options?: object, { node } = site.here) => {
      const store = new RateLimitStore(node, options);
      store.init({ windowMs, limit } as never);
      return store;
    };
    /** Each of 20 logins passes both limiters, more than a second after the previous login. */
    async function admittedLogins(general: RateLimitStore, login: RateLimitStore): Promise<number> {
      let admitted = 0;
      for (let attempt = 0; attempt < 20; attempt++) {
        await general.increment('ann');
        if ((await login.increment('ann')).totalHits <= 5) admitted++;
        await site.pass(1100);
      }
      return admitted;
    }

    it('admits exactly its limit although the other limiter has a shorter window', async () => {
      assert.equal(await admittedLogins(storeWith(1000, 100), storeWith(MINUTES_15, 5)), 5);
    });

    it('keeps its own counts if the window, the limit or the function for the limit differs', async () => {
      const limits = [5, 50, 0, () => 5, () => 50];
      for (const windowMs of [1000, 10_000])
        for (const limit of limits) assert.deepEqual(await hits(storeWith(windowMs, limit), 1), [1]);
      assert.deepEqual(await hits(storeWith(100, 5, { prefix: undefined }), 1), [1]);
    });

    it('shares the counts of an equal limiter on another replica', async () => {
      const limitOfUser = () => () => 5;
      for (const [here, there] of [
        [5, '5'],
        [limitOfUser(), limitOfUser()],
      ]) {
        const stores = [storeWith(1000, here), storeWith('1000', there, {}, site.there)];
        assert.deepEqual([await hits(stores[0]!, 1), await hits(stores[1]!, 1)], [[1], [2]]);
      }
    });

    describe('from the same factory', () => {
      const limitOf = (limit: number) => () => limit;

      it('demands a prefix at the start and for each request, and leaves the first limiter alone', async () => {
        const [pages, logins] = [storeWith(1000, limitOf(100)), new RateLimitStore(site.here.node)];
        assert.throws(() => logins.init({ windowMs: 1000, limit: limitOf(5) }), /Give each store a prefix/);
        await assert.rejects(logins.increment('ann'), /Give each store a prefix/);
        assert.deepEqual(await hits(pages, 1), [1]);
      });

      it('also demands it if one store has the member, and the other has the promise of join', async () => {
        storeWith(1000, limitOf(100));
        const logins = new RateLimitStore(Promise.resolve(site.here.node));
        logins.init({ windowMs: 1000, limit: limitOf(5) });
        await site.pass(1);
        await assert.rejects(logins.increment('ann'), /Give each store a prefix/);
      });

      it('needs none if either has a prefix, if the windows differ, or if both have the same function', async () => {
        const limit = limitOf(100);
        const stores = [
          storeWith(1000, limitOf(5), { prefix: 'before' }),
          storeWith(1000, limit),
          storeWith(1000, limitOf(5), { prefix: 'after' }),
          storeWith(2000, limitOf(5)),
          storeWith(1000, limit),
        ];
        const numbers: number[] = [];
        for (const store of stores) numbers.push(...(await hits(store, 1)));
        assert.deepEqual(numbers, [1, 1, 1, 1, 2]);
      });
    });

    it('keeps the counts of a given prefix when the limit changes, also if that prefix is empty', async () => {
      for (const prefix of ['login', '']) {
        const [before, after] = [storeWith(1000, 5, { prefix }), storeWith(1000, 6, { prefix })];
        assert.deepEqual([await hits(before, 1), await hits(after, 1), after.prefix], [[1], [2], prefix]);
      }
    });

    it('admits no more than its limit if both limiters were given the same store', async () => {
      const [general, login] = [
        { windowMs: 1000, limit: 1000 },
        { windowMs: MINUTES_15, limit: 5 },
      ];
      for (const order of [
        [general, login],
        [login, general],
      ]) {
        const store = new RateLimitStore(site.here.node);
        for (const options of order) store.init(options);
        // Each login is two hits.
        assert.equal(await admittedLogins(store, store), 2);
      }
    });
  });

  it('reports the end of the window for reserved, counted and refused requests', async () => {
    const [large, small] = [limiter(1000), limiter(1, { prefix: 'small' })];
    for (const store of [large, large, small, small])
      for (const info of [await store.increment('ann'), await store.get('ann')]) {
        const early = START + WINDOW_MS - info!.resetTime!.getTime();
        assert.ok(early >= 0 && early < 500, `${early} ms early`);
      }
  });

  it('resets one key or all keys of exactly its prefix, including its reserved hits', async () => {
    const [own, other] = [limiter(1000, { prefix: 'a' }), limiter(1000, { prefix: 'ab' })];
    const next = async (): Promise<number[]> => [
      ...(await hits(own, 1)),
      ...(await hits(own, 1, 'anna')),
      ...(await hits(other, 1)),
    ];
    await next();
    await own.resetKey('ann');
    assert.deepEqual(await next(), [1, 2, 2]);
    await own.resetAll();
    assert.deepEqual([await counted(own), await counted(other)], [undefined, 19]);
    assert.deepEqual(await next(), [1, 1, 3]);
  });

  it('also resets the counts that a full limiter keeps for its prefix', async () => {
    const prefixes: unknown[] = [];
    site.here.intercept = (_, [, prefix]) => prefixes.push(prefix);
    await limiter(10, { prefix: 'a' }).resetAll();
    assert.deepEqual(prefixes, ['a ', 'a#']);
  });

  it('counts a key that is not a string under its text', async () => {
    const store = limiter(10);
    for (const key of [7, '7', undefined]) await store.increment(key as never);
    assert.deepEqual([await counted(store, '7'), await counted(store, '')], [2, undefined]);
  });

  it('fails at the start and for each request if windowMs or limit is invalid', async () => {
    const invalid = [
      ...[-1, '1m', 2 ** 53, undefined].map((windowMs) => [{ windowMs, limit: 1 }, /windowMs is a/] as const),
      ...['ten', {}].map((limit) => [{ windowMs: 1, limit }, /limit is a number or a function/] as const),
    ];
    for (const [options, message] of invalid) {
      const store = new RateLimitStore(site.here.node);
      assert.throws(() => store.init(options as never), message);
      await assert.rejects(store.increment('ann'), message);
    }
    for (const windowMs of [0, '1000', Number.MAX_SAFE_INTEGER])
      for (const limit of ['10', null, undefined, Promise.resolve(1)])
        new RateLimitStore(site.here.node).init({ windowMs, limit } as never);
    assert.throws(() => limiter(1, { windowMs: 1 }), /"windowMs" is not one of prefix, exact/);
  });
});
