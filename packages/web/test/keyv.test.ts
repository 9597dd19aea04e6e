import assert from 'node:assert/strict';
import { KeyvStore } from '../dist/keyv.js';
import { failure, twoReplicas } from './replicas.js';
import { HOUR_MS, tablesOf, times } from './running.js';

const CENTURY_MS = 100 * 365 * 24 * HOUR_MS;

async function entriesOf(store: KeyvStore): Promise<unknown[]> {
  const entries: unknown[] = [];
  for await (const entry of store.iterator()) entries.push(entry);
  return entries;
}

describe('KeyvStore', () => {
  const site = twoReplicas();
  const cacheWith = (options?: object, namespace?: string): KeyvStore =>
    Object.assign(new KeyvStore(site.here.node, options), { namespace });

  it('stores a value, and reports whether delete has found one', async () => {
    const cache = cacheWith();
    assert.deepEqual([await cache.set('a', 'text'), await cache.get('a')], [true, 'text']);
    assert.deepEqual([await cache.delete('a'), await cache.delete('a')], [true, false]);
    assert.equal(await cache.get('a'), undefined);
  });

  it('keeps an entry for its ttl, which may be a string, and not at all if that is negative', async () => {
    const cache = cacheWith();
    const read = (): Promise<unknown[]> => Promise.all(['a', 'b', 'c'].map((key) => cache.get(key)));
    await Promise.all([
      cache.set('a', 'A', 500),
      cache.set('b', 'B', '500' as never),
      cache.set('c', 'C', -1),
    ]);
    await site.pass(400);
    assert.deepEqual(await read(), ['A', 'B', undefined]);
    await site.pass(200);
    assert.deepEqual(await read(), [undefined, undefined, undefined]);
  });

  for (const ttl of [undefined, 0, '0', NaN, Infinity])
    it(`keeps an entry for a century if its ttl is the ${typeof ttl} ${ttl}`, async () => {
      const cache = cacheWith();
      await Promise.all([cache.set('a', 'A', ttl as never), cache.set('b', 'B', HOUR_MS)]);
      const [a, b] = tablesOf(site.cluster).cache.values();
      assert.ok(Math.abs(a!.expires - b!.expires - (CENTURY_MS - HOUR_MS)) < 1000);
    });

  it('refuses a ttl or a maxBytes that is not a number, and unknown options', async () => {
    await assert.rejects(cacheWith().set('a', 'A', '1h' as never), /ttl is a number of milliseconds/);
    for (const maxBytes of [-1, '1mb']) assert.throws(() => cacheWith({ maxBytes }), /number of bytes/);
    assert.throws(() => cacheWith({ ttl: 1 }), /"ttl" is not one of maxBytes/);
  });

  it('refuses a value that exceeds maxBytes, and deletes the old one', async () => {
    for (const maxBytes of [1000, '1000', Infinity]) assert.ok(await cacheWith({ maxBytes }).set('a', 'old'));
    await assert.rejects(cacheWith({ maxBytes: 0 }).set('a', 'new'), { code: 'COTERIE_E_CALL_FULL' });
    assert.equal(await cacheWith().get('a'), undefined);
  });

  it('deletes the old value if the node refuses the new one, but not after a timeout', async () => {
    const cache = cacheWith();
    for (const reason of ['INVALID', 'TOO_LARGE', 'FULL', 'MEMORY', 'TIMEOUT']) {
      const code = `COTERIE_E_CALL_${reason}`;
      site.here.intercept = () => undefined;
      await cache.set('a', 'old');
      site.here.intercept = (name) => name === 'setCached' && failure(code);
      await assert.rejects(cache.set('a', 'new'), { code });
      assert.equal(tablesOf(site.cluster).cache.has(' a'), reason === 'TIMEOUT');
    }
  });

  it('iterates over and clears only the entries with exactly its namespace', async () => {
    const caches = ['pages', 'pages2', undefined].map((namespace) => cacheWith({}, namespace));
    const long = 'x'.repeat(2000);
    for (const cache of caches) await cache.set(long, 'text');
    assert.deepEqual(await entriesOf(caches[0]!), [[long, 'text']]);
    await times(60, (at) => caches[0]!.set(`${at}`, 'text'));
    assert.equal((await entriesOf(caches[0]!)).length, 61);
    await caches[0]!.clear();
    assert.deepEqual(await Promise.all(caches.map(entriesOf)), [[], [[long, 'text']], [[long, 'text']]]);
  });

  it('keeps a long key apart from others, even if its 200th character is half of a surrogate pair', async () => {
    const cache = cacheWith();
    const keys = ['😀', '😁'].map((end) => 'x'.repeat(199) + end);
    for (const key of keys) await cache.set(key, key);
    assert.deepEqual(await Promise.all(keys.map((key) => cache.get(key))), keys);
    assert.equal((await entriesOf(cache)).length, 2);
  });

  it('omits an entry that is deleted during an iteration', async () => {
    const cache = cacheWith();
    await cache.set('a', 'A');
    site.here.intercept = (name) => name === 'cached' && site.here.engine.remove('cache', ' a');
    assert.deepEqual(await entriesOf(cache), []);
  });

  it('declares a dialect for which keyv 5 offers an iterator', () => {
    assert.deepEqual(cacheWith().opts, { dialect: 'redis', url: '' });
  });

  it('renews an entry that is read only if it is in the older half of a nearly full cache', async () => {
    const [writer, reader] = [cacheWith({ maxBytes: 1000 }), cacheWith({ maxBytes: 1000 })];
    const renews = async (key: string): Promise<boolean> => {
      assert.equal(await reader.get(key), 'text');
      await site.pass(50);
      return site.here.takeCalls().includes('renewCached');
    };
    await writer.set('a', 'text');
    assert.equal(await renews('a'), false);
    for (const key of ['b', 'c']) await writer.set(key, 'text');
    assert.deepEqual([await renews('c'), await renews('b'), await renews('a')], [false, false, true]);
    site.here.intercept = (name) => name === 'renewCached' && failure('COTERIE_E_CALL_TIMEOUT');
    assert.deepEqual([await renews('a'), await renews('b')], [false, true]);
  });

  describe('batches', () => {
    const entriesFor = (...keys: string[]) => keys.map((key) => ({ key, value: key.toUpperCase() }));

    it('sets, reads and deletes several entries, each with its own ttl and result', async () => {
      const cache = new KeyvStore(site.here.node);
      const entries = [
        ...entriesFor('a', 'b'),
        { key: 'a', value: 'last' },
        { key: 'c', value: 'C', ttl: 100 },
      ];
      assert.deepEqual(await cache.setMany!(entries), [true, true, true, true]);
      await site.pass(200);
      assert.deepEqual(await cache.getMany(['c', 'b', 'a']), [undefined, 'B', 'last']);
      assert.deepEqual(await cache.hasMany(['c', 'b']), [false, true]);
      assert.deepEqual(await cache.deleteMany(['c', 'b']), [false, true]);
    });

    it('tells keyv 5 only whether deleteMany has found all keys', async () => {
      const cache = cacheWith();
      for (const key of ['a', 'b']) await cache.set(key, 'text');
      assert.deepEqual([await cache.deleteMany(['a']), await cache.deleteMany(['a', 'b'])], [true, false]);
    });

    it('offers keyv 5 no setMany, which some of its versions call with wrong keys or values', () => {
      assert.equal(cacheWith().setMany, undefined);
    });

    it('applies more writes than it has in flight in their order', async () => {
      const cache = cacheWith();
      const text = 'x'.repeat(2 ** 19);
      await Promise.all([
        ...Array.from({ length: 10 }, (_, at) => cache.set(`${at % 2}`, at + text)),
        cache.delete('0'),
      ]);
      assert.deepEqual([await cache.get('0'), (await cache.get('1'))?.[0]], [undefined, '9']);
    });

    it('has no method has, with which keyv 6 would store its entries under other keys', () => {
      assert.equal('has' in cacheWith(), false);
    });

    it('reports a refused entry, and stores the others', async () => {
      const errors: unknown[] = [];
      const cache = new KeyvStore(site.here.node, { maxBytes: 1000 }).on('error', ({ code }) =>
        errors.push(code),
      );
      const entries = [{ key: 'a', value: 'x'.repeat(1000) }, ...entriesFor('b')];
      assert.deepEqual([await cache.setMany!(entries), errors], [[false, true], ['COTERIE_E_CALL_FULL']]);
    });

    it('makes a limited number of concurrent calls, and no more after a timeout', async () => {
      site.here.intercept = () => failure('COTERIE_E_CALL_TIMEOUT');
      for (const [length, calls] of [
        [1, 2048],
        [2 ** 20, 4],
      ] as const) {
        const entries = Array<{ key: string; value: string }>(5000).fill({
          key: 'a',
          value: 'x'.repeat(length),
        });
        await assert.rejects(new KeyvStore(site.here.node).setMany!(entries), /TIMEOUT/);
        assert.equal(site.here.takeCalls().length, calls);
        const cache = cacheWith();
        const results = await Promise.allSettled(entries.map(({ key, value }) => cache.set(key, value)));
        assert.ok(results.every(({ status }) => status === 'rejected'));
        assert.equal(site.here.takeCalls().length, calls);
      }
    });

    it('reports a failed read as an event, because keyv 5 does not catch it', async () => {
      const errors: unknown[] = [];
      const cache = cacheWith().on('error', ({ code }) => errors.push(code));
      site.here.intercept = () => failure('COTERIE_E_CALL_TIMEOUT');
      assert.deepEqual([await cache.getMany(['a']), errors], [[undefined], ['COTERIE_E_CALL_TIMEOUT']]);
    });
  });
});
