import assert from 'node:assert/strict';
import { reserveHits } from '../dist/engine/hits.js';
import { BUDGET, fill, flood, hit, used, WINDOW_MS } from './limiter.js';
import { scratchTables, type Scratch } from './scratch-tables.js';

const bytes = (s: Scratch): number => s.budgets.get('hits')!.bytes;

describe('The compact counts in a large flood', function () {
  this.timeout(120_000);
  const test = scratchTables();

  it(
    'keep the counts of a prefix exact while 13 others are flooded',
    test((s) => {
      fill(s);
      hit(s, 'login ann');
      for (let prefix = 0; prefix < 13; prefix++) flood(s, `p${prefix}`, 200);
      assert.deepEqual([hit(s, 'login ann'), hit(s, 'login bob'), used(s, 'login eve')], [2, 1, 0]);
      assert.ok(used(s, 'p0 eve') > 0);
    }),
  );

  for (const prefixes of [1, 14, 100])
    it(
      `stay within the budget and are never too low in a lasting flood through ${prefixes} prefixes`,
      test((s) => {
        fill(s, 2 * BUDGET);
        const windows = new Map<string, { hits: number; end: number }>();
        let seed = prefixes;
        const below = (bound: number): number => (seed = (seed * 48_271) % 2_147_483_647) % bound;
        for (let at = 0; at < 1500; at++) {
          s.now += below(6);
          const id = `p${below(prefixes)} ${below(3) ? `flood ${at}` : below(3)}`;
          const { next, expires } = reserveHits(s, id, WINDOW_MS, 0);
          // A key's window may end late, but never before a whole window has passed since its first hit.
          if ((windows.get(id)?.end ?? 0) <= s.now) windows.set(id, { hits: 0, end: s.now + WINDOW_MS });
          const window = windows.get(id)!;
          assert.ok(next >= ++window.hits, `${id} has ${next} of ${window.hits} hits until ${expires}`);
          assert.ok(bytes(s) <= 2 * BUDGET, `${bytes(s)} bytes`);
        }
        assert.ok(bytes(s) > 1.5 * BUDGET, `${bytes(s)} bytes`);
      }),
    );
});
