import assert from 'node:assert/strict';
import { addCompactHit } from '../dist/engine/compact-counts.js';
import { counted, removeRow, removeRows, reserveHits, returnHit } from '../dist/engine/hits.js';
import { expire } from '../dist/engine/rows.js';
import type { Entry } from '../dist/engine/tables.js';
import { bytesOf } from '../dist/engine/usage.js';
import { BUDGET, fill, flood, hit, used, WINDOW_MS } from './limiter.js';
import { scratchTables } from './scratch-tables.js';
import { ANN, storeSharedRows } from './shared-rows.js';

describe('The compact counts of a full limiter', function () {
  this.timeout(120_000);
  const test = scratchTables();

  it(
    'begin when the next ordinary count would take more than half of the budget',
    test((s) => {
      s.limit = 10 * 4 * bytesOf(' a', 1);
      for (const id of [' a', ' b', ' c']) hit(s, id);
      assert.deepEqual([...s.hits.keys()], [' a', ' b', '@0']);
    }),
  );

  it(
    'take at most 4 MiB of a large budget',
    test((s) => {
      addCompactHit(s, ' a', WINDOW_MS);
      assert.equal(s.compact.get('layout')!.buckets, 1024);
    }),
  );

  it(
    "keep a key's exact count and window while its bucket has room",
    test((s) => {
      fill(s);
      assert.deepEqual(reserveHits(s, 'a ann', WINDOW_MS, 1e6), {
        next: 1,
        last: 1,
        ttl: 1000,
        expires: 11_000,
      });
      s.now = 10_999;
      flood(s, 'a', 100);
      assert.deepEqual(reserveHits(s, 'a ann', WINDOW_MS, 1e6), {
        next: 2,
        last: 2,
        ttl: 1,
        expires: 11_000,
      });
      assert.deepEqual([used(s, 'a bob'), used(s, 'b ann')], [0, 0]);
      s.now = 11_000;
      assert.deepEqual([used(s, 'a ann'), used(s, 'a key 0')], [0, 1]);
    }),
  );

  it(
    'count the hits of a full bucket for all keys of the prefix, for two windows',
    test((s) => {
      fill(s);
      for (let hits = 0; hits < 3; hits++) hit(s, 'a ann');
      flood(s, 'a', 200);
      assert.deepEqual([used(s, 'a ann'), used(s, 'a key 0'), used(s, 'a bob')], [3, 1, 1]);
      assert.deepEqual(
        [11_999, 12_000].map((now) => used({ ...s, now }, 'a bob')),
        [1, 0],
      );
    }),
  );

  it(
    'stay exact for a prefix with few keys while two others are flooded, each with its own base count',
    test((s) => {
      fill(s, 2048);
      hit(s, 'login ann');
      for (const prefix of ['a', 'b']) flood(s, prefix, 40);
      assert.deepEqual([hit(s, 'login ann'), used(s, 'login eve')], [2, 0]);
      for (const prefix of ['a', 'b'])
        for (let at = 0; at < 40; at++) assert.ok(used(s, `${prefix} key ${at}`) >= 1);
    }),
  );

  it(
    'stay within a budget that is smaller than a bucket, and add to a base count that lasts long enough',
    test((s) => {
      fill(s, 2048);
      const bases = (): unknown[] =>
        (s.hits.get('@0')!.value as Entry[]).filter(([, key]) => key === 0).map(([, , , expires]) => expires);
      for (const [now, expected] of [
        [10_000, [12_000]],
        [11_000, [12_000]],
        [11_001, [12_000, 13_001]],
      ] as const) {
        s.now = now;
        flood(s, 'a', 80);
        assert.deepEqual(bases(), expected);
        assert.ok(bytesOf('@0', s.hits.get('@0')!.value) <= 1024);
      }
    }),
  );

  it(
    'keep a hit in the base count until its window ends, even if the other windows in its bucket end sooner',
    test((s) => {
      fill(s, 2048);
      hit(s, 'a bob');
      s.now = 10_999;
      hit(s, 'a ann');
      flood(s, 'a', 40);
      s.now = 11_998;
      assert.equal(used(s, 'a ann'), 1);
    }),
  );

  it(
    'still count a hit if the budget has no room for a single slot',
    test((s) => {
      s.limit = 100;
      assert.deepEqual([hit(s, 'a ann'), hit(s, 'a ann')], [1, 2]);
    }),
  );

  it(
    "report the end of the key's own window, and begin a new window for a key that has only a base count",
    test((s) => {
      fill(s, 2048);
      flood(s, 'a', 40);
      assert.equal(reserveHits(s, 'a ann', WINDOW_MS, 0).expires, 11_000);
      assert.equal(counted(s, 'a bob')!.expires, 12_000);
      [s.limit, s.now] = [2 ** 30, 10_010];
      assert.equal(reserveHits(s, 'a bob', WINDOW_MS, 0).expires, 11_010);
    }),
  );

  it(
    'ignore a reset or a returned hit for which they hold no count, and remove a bucket that is empty',
    test((s) => {
      removeRows(s, 'hits', 'a#', null);
      returnHit(s, 'a ann');
      fill(s);
      hit(s, 'a ann');
      removeRows(s, 'hits', 'b#', null);
      assert.deepEqual([counted(s, 'a bob'), s.compact.get('layout')!.lanes], [undefined, { 'a#': 1 }]);
      returnHit(s, 'a ann');
      assert.ok(!s.hits.has('@0'));
    }),
  );

  it(
    'outlast a later hit with a shorter window',
    test((s) => {
      fill(s, 4 * BUDGET);
      addCompactHit(s, 'a ann', 10 * WINDOW_MS);
      flood(s, 'b', 10);
      addCompactHit(s, 'b last', WINDOW_MS);
      s.now += 9 * WINDOW_MS;
      assert.equal(used(s, 'a ann'), 1);
    }),
  );

  it(
    'keep 32 prefixes apart, and let further ones share their base count',
    test((s) => {
      fill(s);
      for (let prefix = 1; prefix <= 32; prefix++) hit(s, `p${prefix} ann`);
      flood(s, 'p33', 150);
      assert.deepEqual([used(s, 'p32 bob'), used(s, 'p34 bob')], [0, 1]);
    }),
  );

  it(
    "take back a key's own hits, and reset a key or a prefix",
    test((s) => {
      fill(s);
      for (const id of ['a ann', 'a ann', 'a bob', 'b ann', 'b bob']) hit(s, id);
      returnHit(s, 'a ann');
      removeRow(s, 'hits', 'a bob');
      assert.deepEqual([used(s, 'a ann'), used(s, 'a bob')], [1, 0]);
      flood(s, 'a', 200);
      removeRows(s, 'sessions', 'b#', null);
      removeRows(s, 'hits', 'a#', null);
      assert.deepEqual([used(s, 'a ann'), used(s, 'b ann'), hit(s, 'a bob')], [0, 1, 1]);
      assert.equal((s.hits.get('@0')!.value as unknown[]).length, 3);
    }),
  );

  it(
    'move to an ordinary row when there is room again',
    test((s) => {
      fill(s);
      hit(s, 'a ann');
      [s.limit, s.now] = [2 ** 30, 10_010];
      assert.deepEqual(reserveHits(s, 'a ann', WINDOW_MS, 0), {
        next: 2,
        last: 2,
        ttl: 990,
        expires: 11_000,
      });
      assert.ok(s.hits.has('a ann'));
    }),
  );

  it(
    'keep their buckets when the budget changes, until all have expired',
    test((s) => {
      fill(s);
      hit(s, 'a ann');
      s.limit *= 4;
      addCompactHit(s, 'a ann', WINDOW_MS);
      assert.deepEqual([used(s, 'a ann'), s.compact.get('layout')!.buckets], [2, 1]);
      s.now += 2 * WINDOW_MS;
      expire(s, 'hits', '@0');
      assert.ok(!s.hits.has('@0'));
      addCompactHit(s, 'a ann', WINDOW_MS);
      assert.deepEqual([used(s, 'a ann'), s.compact.get('layout')!.buckets], [1, 4]);
    }),
  );

  it(
    'add to the stored shared counters',
    test((s) => {
      fill(s);
      storeSharedRows(s);
      assert.deepEqual([hit(s, ANN), s.compact.size], [4, 1]);
      for (const expected of [3, 2]) {
        returnHit(s, ANN);
        assert.equal(used(s, ANN), expected);
      }
      hit(s, ANN);
      removeRow(s, 'hits', ANN);
      assert.equal(used(s, ANN), 0);
    }),
  );

  it(
    'last until the later window ends if a key has hits in both formats',
    test((s) => {
      fill(s);
      storeSharedRows(s);
      s.now = 10_100;
      assert.equal(reserveHits(s, ANN, WINDOW_MS, 0).expires, 11_100);
      [s.limit, s.now] = [2 ** 30, 10_200];
      assert.deepEqual(reserveHits(s, ANN, WINDOW_MS, 0), { next: 5, last: 5, ttl: 900, expires: 11_100 });
    }),
  );
});
