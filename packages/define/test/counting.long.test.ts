import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { Prng } from '@coterie/testkit/simulation';
import { ReadSet } from '../dist/handlers/read-set.js';
import { UnsafeKeyGuard } from '../dist/handlers/unsafe-keys.js';
import { writeLine } from '../dist/storage/keyspace.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { WriteSet } from '../dist/storage/write-set.js';
import { database, type Row } from './one-table.js';

describe('The count of a keyspace', () => {
  for (const seed of [1, 2])
    it(`equals that of a sorted map, in a store and under two write sets, seed ${seed}`, () => {
      const random = new Prng(seed);
      // The order of these differs between UTF-8 and UTF-16.
      const key = (): string => `k${random.below(1500)}${['', '\x01', 'é', '\ue000', '😀'][random.below(5)]}`;
      const [store, model] = [new PagedStore(), new Set<string>()];
      const check = (keyspace: Pick<WriteSet, 'count'>): void => {
        const [from, to] = random.below(8) === 0 ? ['', 'l'] : [key(), key()];
        const expected = [...model].filter((name) => name >= from && name < to).length;
        assert.equal(keyspace.count(from, to), expected);
      };
      const change = (writes: WriteSet, deletions: number): void => {
        for (let left = random.below(30); left > 0; left--) {
          const isDeletion = random.below(10) < deletions;
          const name = (isDeletion && random.below(4) > 0 && writes.seek(key(), 'l')?.[0]) || key();
          writes.put(name, isDeletion ? undefined : '€'.repeat(random.below(600)));
          if (isDeletion) model.delete(name);
          else model.add(name);
        }
        check(writes);
      };
      check(store);
      let mostPages = 0;
      for (let round = 0; round < 200; round++) {
        const deletions = round < 120 ? 1 : 9;
        const batch = new WriteSet(store);
        change(batch, deletions);
        const transaction = new WriteSet(batch);
        change(transaction, deletions);
        change(transaction, deletions);
        batch.absorb(transaction);
        check(batch);
        store.apply(batch.lines());
        check(store);
        if (round % 20 === 0) mostPages = Math.max(mostPages, store.pagesWith('k').length);
      }
      assert.ok(mostPages > 128, 'the directory had only one leaf');
    });

  function filled(): PagedStore {
    const store = new PagedStore();
    store.apply(['a', 'c', 'd', 'f'].map((key) => writeLine(key, '')));
    return store;
  }

  it('makes a live query depend on the whole range, and on nothing else', () => {
    const read = new ReadSet(filled());
    assert.deepEqual([new WriteSet(read).count('b', 'f'), read.intervals], [2, [['b', 'f']]]);
  });

  it('waits for an unsafe write within its range, and for no other', () => {
    const count = (unsafe: string): number => new UnsafeKeyGuard(filled(), [unsafe]).count('b', 'f');
    for (const unsafe of ['b', 'c', 'e']) assert.throws(() => count(unsafe), /has to wait/);
    assert.deepEqual(['a', 'f'].map(count), [2, 2]);
  });
});

describe('The count of a table or an index', () => {
  it('equals the number of rows that its range yields, also while the command has changed rows', () => {
    const random = new Prng(1);
    const transact = database<Row>(new PagedStore(), table<Row>({ indexes: [['owner', 'at']] }));
    const part = (): number | string => (random.below(4) === 0 ? `s${random.below(900)}` : random.below(900));
    const owner = (): string => `owner ${random.below(5)}`;
    const bounds = (bound: () => unknown): never =>
      Object.fromEntries(
        ['gt', 'gte', 'lt', 'lte'].filter(() => random.below(3) === 0).map((name) => [name, bound()]),
      ) as never;
    transact((rows) => {
      for (let key = 0; key < 900; key++) rows.set(part(), { owner: owner(), at: part() as number });
    });
    let total = 0;
    for (let round = 0; round < 60; round++)
      transact((rows) => {
        const index = rows.by('owner' as never, 'at' as never);
        for (let step = 0; step < 3; step++) {
          const ofKeys = bounds(part);
          assert.equal(rows.count(ofKeys), [...rows.keys(ofKeys)].length);
          const ofIndex = bounds(() => [owner(), part()].slice(0, 1 + random.below(2)));
          const count = index.count(ofIndex);
          assert.equal(count, [...index.range(ofIndex)].length);
          total += count;
          for (let left = random.below(8); left > 0; left--) {
            rows.delete(part());
            rows.set(part(), { owner: owner(), at: part() as number });
            const changed = rows.get(part());
            if (changed !== undefined) changed.owner = owner();
          }
        }
      });
    assert.ok(total > 10_000);
  });

  it('reads no entry of its range', () => {
    const store = new PagedStore();
    const transact = database<Row>(store);
    transact((rows) => {
      for (let at = 0; at < 2000; at++) rows.set(at, { owner: 'ann', at });
    });
    let seeks = 0;
    const seek = store.seek.bind(store);
    store.seek = (...bounds) => (seeks++, seek(...bounds));
    const counts = transact((rows) => [
      rows.count({ gte: 500 }),
      rows.by('owner' as never, 'at' as never).count({ prefix: ['ann'] } as never),
    ]);
    // Each bound needs one seek to check its type.
    assert.deepEqual([counts, seeks], [[1500, 2000], 2]);
  });
});
