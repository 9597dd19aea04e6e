import assert from 'node:assert/strict';
import type { SimulatedCluster } from '@coterie/testkit';
import { HOUR_MS, running, SMALLEST_HEAP_MIB, tablesOf, times } from './running.js';

const PREFIXES = 14;
const KEYS = 4000;

function gaugeOf(c: SimulatedCluster, name: string): number {
  return Number(c.node(1).executive.database.get(`stats.web.data.${name}`)?.value);
}

describe('A flood of keys through many limiters', function () {
  this.timeout(600_000);

  it('stays within the budget of the rate limits, loses no hit, and leaves room for logins', async () => {
    const [c, one, two] = await running(() => SMALLEST_HEAP_MIB + 2);
    const hit = async (at: number): Promise<number> => {
      const id = `limiter${at % PREFIXES} ${Math.floor(at / PREFIXES)}`;
      return (await (at % 3 ? one : two).reserveHits(id, HOUR_MS, 0)).next;
    };
    await times(KEYS, hit);
    await c.run(1000);
    const budget = gaugeOf(c, 'limit_bytes') / 10;
    const { bytes } = tablesOf(c).budgets.get('hits')!;
    assert.ok(bytes <= budget && bytes > budget * 0.8, `${bytes} of ${budget}`);
    assert.ok(gaugeOf(c, 'bytes') <= budget, `${gaugeOf(c, 'bytes')} of ${budget}`);
    assert.ok(Math.min(...(await times(200, (at) => hit(at * 19)))) >= 2);
    await times(300, (at) => one.saveSession(`user ${at}`, 'x'.repeat(1000), HOUR_MS, false));
    assert.deepEqual(tablesOf(c, 2), tablesOf(c, 1));
  });
});
